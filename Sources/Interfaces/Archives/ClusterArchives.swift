package import Configuration
internal import ControlCore
internal import Platform
internal import Primitives
internal import Records

/// The archives of several swarms: in one flat directory, or in a node's subdirectories `NAME-ID`.
package struct ClusterArchives {
  /// The levels of directories that are searched for those of nodes.
  private static let depthMax = 2

  package let catalog: ArchiveCatalog
  private let paths: [String]
  private let options: ArchiveSet.Options

  /// Reads the headers in files and directories.
  package init(_ paths: [String], _ options: ArchiveSet.Options) throws {
    self.paths = paths
    self.options = options
    catalog = try ArchiveCatalog(paths.flatMap { Self.locations(in: $0, depth: Self.depthMax) })
  }

  /// Returns a path with its swarms' subdirectories. A directory without either kind of content
  /// stands for its subdirectories, such as one for each node.
  private static func locations(in path: String, depth: Int) -> [String] {
    let names = Files.namesIfReadable(in: path)
    let directories = names.map { Files.resolve($0, in: path) }.filter(Files.isDirectory)
    let swarms = directories.filter {
      $0.dropLast(12).last == "-" && $0.suffix(12).allSatisfy(\.isHexDigit)
    }
    let hasArchives = names.contains { $0.lowercased().contains(ArchiveFormat.suffix) }
    guard swarms.isEmpty, !hasArchives, depth > 0 else { return [path] + swarms }
    // An unreadable directory, such as lost+found, lists nothing.
    let populated = directories.filter { !Files.namesIfReadable(in: $0).isEmpty }
    return [path] + populated.flatMap { locations(in: $0, depth: depth - 1) }
  }

  /// The names of the swarms that have archives, `main` first.
  package var names: [String] {
    Set(catalog.archives.map(\.header.swarmName)).sorted {
      ($0 == Genesis.swarmName ? 0 : 1, $0) < ($1 == Genesis.swarmName ? 0 : 1, $1)
    }
  }

  /// The names of the swarms whose archives were all made after the requested time.
  package var laterNames: [String] {
    let inTime = Set(catalog.archives.map(\.header).filter(options.isInTime).map(\.swarmName))
    return names.filter { !inTime.contains($0) }
  }

  /// Returns the newest header of every other swarm that had the name of this set's, and of which
  /// that one is not a restored form.
  package func namesakes(of set: ArchiveSet) throws -> [ArchiveHeader] {
    guard let own = try set.genesis().swarm else { return [] }
    var others: [ArchiveSummary] = []
    for archive in catalog.archives.reversed() where archive.header.swarmName == own.name {
      if !others.contains(where: { $0.header.chain == archive.header.chain }) {
        others.append(archive)
      }
    }
    // An archive that cannot be read does not show that it is related.
    let documents = others.compactMap { try? set.genesis(of: $0).swarm }
    // A restore keeps half of an unsigned swarm's nonce. A signed swarm only names its base.
    var lineage = documents.filter { $0.nonce.high == own.nonce.high }
    while let base = documents.first(where: { other in
      !lineage.contains(other) && lineage.contains { $0.base?.chain == other.chain }
    }) {
      lineage.append(base)
    }
    return others.map(\.header).filter { header in !lineage.contains { $0.chain == header.chain } }
  }

  /// Returns the archives of the trusted genesis's swarm, or else of the newest swarm with a name.
  /// If only one swarm has archives, its name does not matter.
  package func set(of name: String, trust: Genesis? = nil) throws -> ArchiveSet {
    if let chain = trust?.chain, catalog.archives.contains(where: { $0.header.chain == chain }) {
      return try set(ofChains: [chain])
    }
    let hasOneSwarm = names.count == 1
    let matches = catalog.archives.filter { hasOneSwarm || $0.header.swarmName == name }
    guard let newest = newestGeneration(of: matches) else {
      if let error = catalog.errors.first { throw error }
      guard !catalog.archives.isEmpty else { return try ArchiveSet(paths) }
      throw ArchiveError(
        path: paths.joined(separator: ", "),
        reason: "no backups of \(name), only of \(names.joined(separator: ", "))")
    }
    // `ArchiveSet` refuses to choose between clusters.
    let foreign = matches.map(\.header).filter {
      $0.cluster != newest.cluster && options.isInTime($0)
    }
    return try set(ofChains: Set(foreign.map(\.chain) + [newest.chain]))
  }

  /// Returns the cluster's other swarms by name, each with its archives or `nil` if it has none by
  /// the requested time. They are those that `main` lists, and those that it cannot know to be
  /// terminated.
  package func swarms(besides main: ArchiveSet) throws -> [(
    name: String, archives: Result<ArchiveSet, any Error>?
  )] {
    let header = main.controlSource.header
    let stored = try main.control()
    let state = stored ?? ControlState(protocolVersion: ProtocolVersion.latest)
    let terminated = Set(state.tombstones.map { ChainID(cluster: header.cluster, swarm: $0) })
    let hasInventory = stored != nil && (state.supportsRecovery || !state.swarms.isEmpty)
    let current = catalog.archives.filter { archive in
      let other = archive.header
      guard other.cluster == header.cluster, other.chain != header.chain,
        !terminated.contains(other.chain), options.isInTime(other)
      else { return false }
      if state.swarm(named: other.name)?.chain == other.chain { return true }
      return !hasInventory || other.createdMilliseconds >= header.createdMilliseconds
        || ControlCandidate(archive).revision > state.revision
    }
    return Set(state.swarms.map(\.name) + current.map(\.header.name)).sorted().map { name in
      let newest = newestGeneration(of: current.filter { $0.header.name == name })
      return (name, newest.map { header in Result { try set(ofChains: [header.chain]) } })
    }
  }

  /// Returns a header of the swarm that had a name at the requested time, or else of the first.
  private func newestGeneration(of archives: [ArchiveSummary]) -> ArchiveHeader? {
    let inTime = archives.filter { options.isInTime($0.header) }
    guard Set(inTime.map(\.header.chain)).count > 1 else {
      return (inTime + archives).first?.header
    }
    return ControlCandidate.newest(of: inTime.map(ControlCandidate.init)).last?.header
  }

  private func set(ofChains chains: Set<ChainID>) throws -> ArchiveSet {
    let own = catalog.archives.filter { chains.contains($0.header.chain) }
    let ownNames = Set(own.map(\.header.name))
    let allNames = Set(catalog.archives.map(\.header.name))
    let directories = Set(own.map { Files.parent(of: $0.path) })
    let files = catalog.filter {
      chains.contains($0.chain)
    } orHeadless: { damaged in
      let path = damaged.error.path
      // It may be this swarm's newest, unless it is elsewhere or named after another.
      let owners = allNames.filter { Files.name(of: path).contains("\($0)-2") }
      let isBeside = directories.contains(Files.parent(of: path)) || paths.contains(path)
      return isBeside && (owners.isEmpty || !owners.isDisjoint(with: ownNames))
    }
    var set = try ArchiveSet(files, at: paths, options)
    set.namesakeArchiveCount = catalog.archives.map(\.header).count {
      $0.swarmName == set.last.header.swarmName && !chains.contains($0.chain)
        && !options.isInTime($0)
    }
    return set
  }
}
