package import Configuration
internal import Primitives
internal import Records

/// The choice of archives for a restore. It takes the newest of everything, and fails rather than
/// lose something that only an unusable archive has.
extension ArchiveSet {
  /// The options of a selection.
  package struct Options {
    /// The secret key, if the archives are encrypted.
    package var secret: ArchiveSecret?
    /// Whether to ignore the bundles beyond the final cut.
    package var isFinalOnly = false
    /// The Unix time in milliseconds after which backups are left out.
    package var untilMilliseconds: UInt64?
    /// Whether to verify the checksums of the chosen archives, and replace those that are corrupt.
    package var scrubs = true

    package init(secret: ArchiveSecret? = nil) { self.secret = secret }

    /// Whether a backup was started by `untilMilliseconds`, if that is set.
    package func isInTime(_ header: ArchiveHeader) -> Bool {
      guard let untilMilliseconds else { return true }
      return header.createdMilliseconds <= untilMilliseconds
    }

    func mayBeInTime(_ headless: DamagedArchive) -> Bool {
      guard let untilMilliseconds, let time = headless.timeInName else { return true }
      return time <= ArchiveHeader.timeInName(untilMilliseconds)
    }
  }

  /// Selects among the archives of one chain.
  ///
  /// - Parameters:
  ///   - paths: files, and directories to search for `.soar` files.
  ///   - secret: the secret key, if the archives are encrypted.
  /// - Throws: `ArchiveError`, which names the file, or an I/O error.
  package init(_ paths: [String], secret: ArchiveSecret? = nil) throws {
    try self.init(ArchiveCatalog(paths), at: paths, Options(secret: secret))
  }

  init(_ all: ArchiveCatalog, at paths: [String], _ options: Options) throws {
    try Self.checkOneChain(all, at: paths)
    var catalog = all.filter(options.isInTime, orHeadless: options.mayBeInTime)
    var chain = catalog.bestChain
    var intact = Set<String>()
    while options.scrubs, let archive = chain.first(where: { !intact.contains($0.path) }) {
      do {
        try archive.scrub { false }
        intact.insert(archive.path)
      } catch let error as ArchiveError {
        catalog = catalog.marking(archive, asDamagedBy: error)
        chain = catalog.bestChain
      }
    }
    if let lost = catalog.damaged.first(where: {
      !$0.isReplaced(by: chain, among: catalog.archives)
    }) {
      throw Self.irreplaceableError(lost, after: chain.last)
    }
    let later = all.archives.filter { !options.isInTime($0.header) }
    if chain.isEmpty, let earliest = later.first(where: \.isFull) {
      throw Self.tooEarlyError(earliest)
    }
    var orphan = catalog.orphan(after: chain, needsPending: !options.isFinalOnly)
    if orphan == nil, chain.isEmpty { orphan = later.last }
    if let orphan {
      if let cause = catalog.damaged.last(where: { $0.height == orphan.header.previous?.height }) {
        throw Self.irreplaceableError(cause, after: chain.last)
      }
      throw Self.missingArchiveError(before: orphan, in: all, after: chain.last)
    }
    let chainPaths = Set(chain.map(\.path))
    let others = catalog.archives.filter { !chainPaths.contains($0.path) }.reversed()
    let candidates =
      (chain.reversed() + others).map(ControlCandidate.init)
      + catalog.damaged.compactMap(ControlCandidate.init)
    self.init(
      chain: chain, otherArchives: others + catalog.damaged.compactMap(\.summary),
      laterArchives: later, damaged: catalog.damaged,
      controlSources: ControlCandidate.newest(of: candidates), options: options)
  }

  /// Returns the error that a swarm's first backup is later than the requested time.
  static func tooEarlyError(_ earliest: ArchiveSummary) -> ArchiveError {
    ArchiveError(
      path: earliest.path,
      reason: "no backup of \(earliest.header.swarmName) was made by that time; this is the "
        + "earliest, of \(CalendarTime.text(milliseconds: earliest.createdMilliseconds))")
  }

  private static func checkOneChain(_ catalog: ArchiveCatalog, at paths: [String]) throws {
    guard let first = catalog.archives.first else {
      throw catalog.errors.first
        ?? ArchiveError(
          path: paths.joined(separator: ", "),
          reason: "no backups found; backup file names end in \(ArchiveFormat.suffix), "
            + "and subdirectories are not searched unless a node made them for a swarm")
    }
    guard let other = catalog.archives.first(where: { $0.header.chain != first.header.chain })
    else { return }
    guard other.header.cluster != first.header.cluster else {
      throw ArchiveError(
        path: other.path,
        reason: "it belongs to another swarm than \(first.path); specify files of one swarm")
    }
    throw ArchiveError(
      path: other.path,
      reason: "it belongs to cluster \(other.header.title), but \(first.path) belongs to "
        + "\(first.header.title); specify files of one cluster")
  }

  /// Returns the error that a damaged archive may have had more than the intact ones.
  static func irreplaceableError(_ damaged: DamagedArchive, after end: ArchiveSummary?)
    -> ArchiveError
  {
    guard let end else { return damaged.error }
    return ArchiveError(
      path: damaged.error.path,
      reason: "\(damaged.error.reason); it may hold more than the intact backups, which reach "
        + "height \(end.link.height): copy it again, or remove it to accept the loss")
  }

  /// Returns an error that identifies the missing predecessor.
  private static func missingArchiveError(
    before last: ArchiveSummary, in catalog: ArchiveCatalog, after end: ArchiveSummary?
  ) -> ArchiveError {
    var first = last
    // Bounded, because forged links could form a cycle.
    for _ in catalog.archives {
      guard let archive = catalog.archives.first(where: { $0.link == first.header.previous }) else {
        break
      }
      first = archive
    }
    let height = first.header.previous?.height ?? 0
    let advice =
      end.map { "; to skip the newer backups, specify the files up to \($0.path)" }
      ?? "; start with a full backup"
    return ArchiveError(
      path: first.path,
      reason: "it follows a missing backup that ends at height \(height)\(advice)")
  }
}
