internal import Journal
package import Archives
package import Configuration
internal import ExecutionCore
internal import LedgerStorage
internal import Platform
internal import SnapshotCore
package import Telemetry
internal import Wire

/// Why there is no archive: the data does not have what one needs.
package struct ArchiveLack: Error, CustomStringConvertible {
  /// What is missing, and what helps.
  package let description: String

  init(_ description: String) { self.description = description }

  /// The node cannot tell whether it has to encrypt.
  static let recipientsUnknown = ArchiveLack(
    "this node's copy of the setting backupRecipients may be out of date, and no leader is "
      + "reachable to confirm it; retry when one is")
}

/// Makes archives of what is final in a node's data directory, whether the node runs or not.
///
/// ```
/// full       genesis  control  newest snapshot        the blocks above it, with their bundles
/// increment  genesis  control  the blocks above the archive before, with their bundles
/// ```
///
/// An encrypted archive also gets the texts and keys that its records name, from a
/// `MemoryCollector`.
///
/// It reads with connections of its own and holds no moment for longer than it takes to read a page
/// of blocks or one bundle, so that the node's write-ahead logs can begin anew all the while. What
/// was deleted meanwhile makes the archive a full one: history goes up to the oldest snapshot.
package struct ArchiveMaker {
  /// Where an archive goes and who can open it.
  package struct Target {
    /// The directory, which exists.
    package var directory: String
    /// Who can open it; everybody when there are none.
    package var recipients: [ArchiveRecipient]
    /// Where texts and keys come from; `nil` leaves them out.
    package var memories: (any MemorySource)?

    package init(
      directory: String, recipients: [ArchiveRecipient], memories: (any MemorySource)? = nil
    ) {
      self.directory = directory
      self.recipients = recipients
      self.memories = memories
    }
  }

  /// The control state that goes into an archive.
  package struct Control {
    /// As `ControlState.snapshotBytes` writes it; `nil` when there is none.
    let bytes: [UInt8]?
    let revision: UInt64
    /// Whether no archive has it yet.
    let isNew: Bool
  }

  /// Nobody wants the archive any more.
  struct GivenUp: Error {}

  /// Adds a record to the archive that is being written.
  private typealias Append = (ArchiveRecord) throws -> Void

  /// How often a full archive is begun anew.
  private static let triesMax = 3
  /// What an archive leaves free of its disk: a node on the same one goes on.
  private static let bytesLeftMin: UInt64 = 256 << 20

  private let configuration: NodeConfiguration
  private let target: Target
  private let madeMilliseconds: UInt64
  private let logger: Logger
  private let isGivenUp: () -> Bool

  /// Prepares an archive of a node's data that bears a time, in milliseconds since 1970. On the way
  /// it asks whether it `isGivenUp`.
  package init(
    of configuration: NodeConfiguration, for target: Target, at madeMilliseconds: UInt64,
    logger: Logger = .silent, unless isGivenUp: @escaping () -> Bool = { false }
  ) {
    self.configuration = configuration
    self.target = target
    self.madeMilliseconds = madeMilliseconds
    self.logger = logger
    self.isGivenUp = isGivenUp
  }

  /// Makes an archive that follows another one, or a full one.
  ///
  /// - Parameters:
  ///   - previous: the archive that it follows if it can; `nil` for a full one.
  ///   - known: the height that other archives have: without a higher one there is none to make.
  ///   - control: the control state.
  /// - Returns: the archive; `nil` when neither blocks nor the control state are new, and no gap
  ///   could be filled.
  /// - Throws: `BackupUnavailable` when the data has not what a full one needs; otherwise what the
  ///   disk says. No part of an archive is left.
  package func make(
    after previous: ArchiveSummary? = nil, beyond known: UInt64 = 0, control: Control
  ) throws -> ArchiveSummary? {
    let source = try ArchiveSource(configuration)
    if let previous {
      do {
        let height = previous.link.height
        let end = try source.finalHeight(above: height) ?? height
        guard end > height || control.isNew || previous.inventory?.incompleteSpaces ?? 0 > 0 else {
          return nil
        }
        return try write(control, after: previous, through: end) { writer in
          try append(above: height, through: end, of: source, to: writer)
        }
      } catch let gap as ArchiveSource.Gap {
        logger.log(
          .info, "the next backup will be full: history since the last one was pruned",
          ["missing": "\(gap)"])
      }
    }
    var gap: ArchiveSource.Gap?
    for _ in 0..<ArchiveMaker.triesMax {
      do {
        return try makeFull(control, beyond: control.isNew ? 0 : known, of: source)
      } catch let found as ArchiveSource.Gap {
        // Newer snapshots may have come meanwhile, and history before them gone.
        gap = found
      }
    }
    throw ArchiveLack(
      "history after this node's latest snapshot is missing, \(gap?.description ?? ""); "
        + "wait for the next snapshot, or raise historySeconds in \(NodeSettings.fileName)")
  }

  // MARK: Full archives

  private func makeFull(
    _ control: Control, beyond known: UInt64, of source: ArchiveSource
  ) throws -> ArchiveSummary? {
    let paths = SwarmPaths(data: configuration.swarmDirectory)
    for height in paths.heightsServed.reversed() {
      do {
        let snapshot = try open(paths.served(height))
        let end = try source.finalHeight(above: height) ?? height
        guard end > known else { return nil }
        return try write(control, after: nil, through: end) { writer in
          try append(snapshot, to: writer)
          try append(above: height, through: end, of: source, to: writer)
        }
      } catch let error as SnapshotError {
        logger.log(
          .warning, "skipping a snapshot that is unusable for a backup",
          ["height": "\(height)", "reason": "\(error)"])
      }
    }
    guard try source.hasBeginning() else {
      throw ArchiveLack(
        "this node has neither a complete snapshot nor the full history; it writes a "
          + "snapshot after about \(configuration.settings.limits.snapshotBlocks) blocks, so "
          + "back up another node until then")
    }
    guard let end = try source.finalHeight(above: 0), end > known else { return nil }
    return try write(control, after: nil, through: end) { writer in
      try append(above: 0, through: end, of: source, to: writer)
    }
  }

  /// Opens a snapshot of this node's and checks that validators vouch for it.
  private func open(_ directory: String) throws -> StoredSnapshot {
    do {
      let stored = try StoredSnapshot(directory)
      let fault = stored.manifest.check(
        chain: SwarmSetup(configuration).chain,
        genesis: try SwarmSetup(configuration).founders())
      if let fault { throw SnapshotError("its manifest is not certified: \(fault)") }
      return stored
    } catch {
      // A running node removes old ones.
      throw error as? SnapshotError ?? SnapshotError("it cannot be read: \(error)")
    }
  }

  private func append(
    _ snapshot: StoredSnapshot, to writer: Append
  ) throws {
    try writer(.manifest(snapshot.manifest))
    for index in snapshot.indexes {
      if isGivenUp() { throw GivenUp() }
      try writer(.part(index: index, rows: snapshot.part(index)))
    }
  }

  // MARK: Blocks

  /// Appends the blocks above a height with the bundles that they take.
  private func append(
    above height: UInt64, through end: UInt64, of source: ArchiveSource, to writer: Append
  ) throws {
    try source.forEachBlock(above: height, through: end) { news in
      if isGivenUp() { throw GivenUp() }
      switch news {
      case .handover(let handover): try writer(.handover(handover))
      case .block(let block, let bundles): try writer(.block(block, bundles))
      }
    }
  }

  // MARK: The file

  private func write(
    _ control: Control, after previous: ArchiveSummary?, through end: UInt64,
    _ body: (Append) throws -> Void
  ) throws -> ArchiveSummary? {
    let heading = ArchiveHeader(
      genesis: configuration.genesis, createdMilliseconds: madeMilliseconds, previous: previous?.link)
    let writer = try ArchiveWriter(
      directory: target.directory, header: heading, recipients: target.recipients,
      hasMemories: target.memories != nil, afterSync: checkRoom)
    // What is finished stays.
    defer { writer.abandon() }
    try checkRoom()
    let genesis = Files.resolve(configuration.settings.genesisFile, in: configuration.directory)
    try writer.append(
      .genesis(
        configuration.genesis.swarm == nil ? try Files.read(genesis) : configuration.genesis.json))
    if let bytes = control.bytes { try writer.append(.control(bytes)) }
    let collector = target.memories.map {
      MemoryCollector(from: $0, at: madeMilliseconds, append: writer.append)
    }
    try body { record in
      try writer.append(record)
      try collector?.collect(record)
    }
    let gaps = try previous?.gaps() ?? MemoryGaps()
    var trailer = try collector?.finish(filling: gaps)
    trailer?.controlRevision = control.revision
    let isNews = trailer.map { $0.inventory.texts + $0.inventory.keys > 0 || $0.gaps != gaps }
    guard end != previous?.link.height || control.isNew || isNews == true else { return nil }
    return try writer.finish(trailer)
  }

  private func checkRoom() throws {
    guard DiskSpace(of: target.directory).bytes < ArchiveMaker.bytesLeftMin else { return }
    throw ArchiveLack(
      "it would leave less than \(ArchiveMaker.bytesLeftMin >> 20) MiB free in "
        + target.directory)
  }
}
