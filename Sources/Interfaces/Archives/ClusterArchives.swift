package import Configuration
internal import ControlCore
internal import Platform
internal import Primitives
internal import Records

/// The archives of several swarms: in one flat directory, or in a node's subdirectories `NAME-ID`.
package struct ClusterArchives {
  /// The files of one chain.
  private struct Group {
    /// The header of its newest archive.
    let header: ArchiveHeader
    let paths: [String]
  }

  package let catalog: ArchiveCatalog
  /// Whether the returned sets ignore the bundles beyond the final cut.
  package var isFinalOnly = false
  private let paths: [String]
  private let secret: ArchiveSecret?
  /// Newest first.
  private let groups: [Group]

  /// Reads the headers in files and directories.
  package init(_ paths: [String], secret: ArchiveSecret? = nil) throws {
    (self.paths, self.secret) = (paths, secret)
    let subdirectories = paths.flatMap { path in
      Files.namesIfReadable(in: path).filter {
        $0.dropLast(12).last == "-" && $0.suffix(12).allSatisfy(\.isHexDigit)
      }.map { Files.resolve($0, in: path) }
    }
    catalog = try ArchiveCatalog(paths + subdirectories.filter(Files.isDirectory))
    groups = Dictionary(grouping: catalog.archives, by: \.header.chain).values.map {
      Group(header: $0[$0.count - 1].header, paths: $0.map(\.path))
    }.sorted { $0.header.createdMilliseconds > $1.header.createdMilliseconds }
  }

  /// The names of the swarms that have archives, `main` first.
  package var names: [String] {
    Set(groups.map(\.header.swarmName)).sorted {
      ($0 == Genesis.swarmName ? 0 : 1, $0) < ($1 == Genesis.swarmName ? 0 : 1, $1)
    }
  }

  /// Returns the number of chains that had a name.
  package func chainCount(of name: String) -> Int { groups.count { $0.header.swarmName == name } }

  /// Returns the archives of the trusted genesis's swarm, or else of the newest swarm with a name.
  /// If only one swarm has archives, its name does not matter.
  package func set(of name: String, trust: Genesis? = nil) throws -> ArchiveSet {
    if let group = groups.first(where: { $0.header.chain == trust?.chain }) {
      return try set(group)
    }
    let matches = names.count == 1 ? groups : groups.filter { $0.header.swarmName == name }
    guard let newest = matches.first else {
      if let error = catalog.errors.first { throw error }
      guard !groups.isEmpty else { return try ArchiveSet(paths) }
      throw ArchiveError(
        path: paths.joined(separator: ", "),
        reason: "no backups of \(name), only of \(names.joined(separator: ", "))")
    }
    // `ArchiveSet` refuses to choose between clusters.
    let foreign = matches.filter { $0.header.cluster != newest.header.cluster }
    return try set(Group(header: newest.header, paths: newest.paths + foreign.flatMap(\.paths)))
  }

  /// Returns the cluster's other swarms by name, each with its archives or `nil` if it has none.
  /// They are those that `main` lists, and those that it cannot know to be terminated.
  package func swarms(besides main: ArchiveSet) throws -> [(
    name: String, archives: Result<ArchiveSet, any Error>?
  )] {
    let (header, state) = (main.last.header, try main.control() ?? ControlState())
    let terminated = Set(state.tombstones.map { ChainID(cluster: header.cluster, swarm: $0) })
    let hasInventory = state.supportsRecovery || !state.swarms.isEmpty
    let current = groups.filter { group in
      let other = group.header
      guard other.cluster == header.cluster, other.chain != header.chain,
        !terminated.contains(other.chain)
      else { return false }
      return !hasInventory || other.createdMilliseconds >= header.createdMilliseconds
        || state.swarm(named: other.name)?.chain == other.chain
    }
    return Set(state.swarms.map(\.name) + current.map(\.header.name)).sorted().map { name in
      (name, current.first { $0.header.name == name }.map { group in Result { try set(group) } })
    }
  }

  private func set(_ group: Group) throws -> ArchiveSet {
    // An unreadable file may be this swarm's newest, unless it is elsewhere or named after another.
    let directories = Set(group.paths.map(Files.parent(of:)))
    for error in catalog.errors where directories.contains(Files.parent(of: error.path)) {
      let owners = groups.map(\.header.name).filter {
        Files.name(of: error.path).contains("\($0)-2")
      }
      if owners.isEmpty || owners.contains(group.header.name) { throw error }
    }
    var set = try ArchiveSet(group.paths, secret: secret)
    set.isFinalOnly = isFinalOnly
    return set
  }
}
