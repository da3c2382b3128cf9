internal import Records
internal import NodeCore
internal import Journal
package import Archives
package import Configuration
internal import ExecutionCore
internal import LedgerStorage
internal import Platform
internal import SnapshotCore
package import Telemetry
internal import Wire

/// The error that a prerequisite for a backup is missing.
package struct BackupUnavailable: Error, CustomStringConvertible {
  /// The problem and its remedy.
  package let description: String

  init(_ description: String) { self.description = description }

  /// The node cannot tell whether it has to encrypt.
  static let recipientsUnknown = BackupUnavailable(
    "this node's copy of the setting backupRecipients may be out of date, and no leader is "
      + "reachable to confirm it; retry when one is")
}

/// Builds archives of a swarm in a node's data directory, whether the node runs or not.
///
/// ```
/// full       genesis  control  newest snapshot        the blocks above it, with their bundles
/// increment  genesis  control  the blocks above the archive before, with their bundles
/// ```
///
/// Both end with the bundles beyond the final cut. An encrypted archive also gets the node's hidden
/// answers, and from a `MemoryCollector` the memory contents and keys that its records reference.
///
/// It uses its own connections and holds each read transaction for only one page of blocks or one
/// bundle, so that the node can keep resetting its write-ahead logs. If needed history was pruned,
/// it falls back to a full archive: pruning stops at the oldest snapshot.
package struct ArchiveBuilder {
  /// The destination and recipients of an archive.
  package struct Target {
    /// An existing directory.
    package var directory: String
    /// The archive is unencrypted if this is empty.
    package var recipients: [ArchiveRecipient]
    /// The source of memory contents and keys; `nil` omits them.
    package var memories: (any MemorySource)?
    /// Called with each block, part and bundle; an error abandons the archive.
    var check: (ArchiveRecord) throws -> Void = { _ in }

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
    let position: ControlPosition
    /// Whether no archive has it yet.
    let isNew: Bool
  }

  /// The error that the backup was cancelled.
  struct Cancelled: Error {}

  /// Adds a record to the archive that is being written.
  private typealias Append = (ArchiveRecord) throws -> Void

  /// The limit on attempts at a full archive.
  private static let attemptsMax = 3
  /// The disk space that must stay free, so that a node on the same disk keeps running.
  private static let freeBytesMin: UInt64 = 256 << 20

  private let configuration: NodeConfiguration
  private let target: Target
  private let createdMilliseconds: UInt64
  private let logger: Logger
  private let isCancelled: () -> Bool

  /// Prepares an archive of a node's data, with a timestamp in Unix milliseconds. `isCancelled` is
  /// polled while it is written.
  package init(
    of configuration: NodeConfiguration, for target: Target, at createdMilliseconds: UInt64,
    logger: Logger = .silent, unless isCancelled: @escaping () -> Bool = { false }
  ) {
    self.configuration = configuration
    self.target = target
    self.createdMilliseconds = createdMilliseconds
    self.logger = logger
    self.isCancelled = isCancelled
  }

  /// Writes an incremental or a full archive.
  ///
  /// - Parameters:
  ///   - previous: the archive to continue if possible; `nil` for a full one.
  ///   - archivedHeight: the height that existing archives cover; only higher blocks count as new.
  ///   - control: the control state.
  /// - Returns: the archive; `nil` when no block, bundle or control state is new, and no gap
  ///   could be filled.
  /// - Throws: `BackupUnavailable` if the data is insufficient for a full archive, or an I/O error.
  ///   No partial archive is left.
  package func make(
    after previous: ArchiveSummary? = nil, beyond archivedHeight: UInt64 = 0, control: Control
  ) throws -> ArchiveSummary? {
    let source = try ArchiveSource(configuration)
    if let previous {
      do {
        let height = previous.link.height
        let end = try source.finalHeight(above: height) ?? height
        let hasBundles = try !source.pending(above: end, archived: previous.header.pending).ranges
          .isEmpty
        let incompleteSpaces = previous.inventory?.incompleteSpaces ?? 0
        guard end > height || hasBundles || control.isNew || incompleteSpaces > 0 else {
          return nil
        }
        return try write(control, after: previous, through: end, of: source) { writer in
          try append(above: height, through: end, of: source, to: writer)
        }
      } catch let gap as ArchiveSource.Gap {
        logger.log(
          .info, "the next backup will be full: history since the last one was pruned",
          ["missing": "\(gap)"])
      }
    }
    var gap: ArchiveSource.Gap?
    for _ in 0..<ArchiveBuilder.attemptsMax {
      do {
        return try makeFull(control, beyond: control.isNew ? 0 : archivedHeight, of: source)
      } catch let error as ArchiveSource.Gap {
        // A newer snapshot may have been written meanwhile, and the history before it pruned.
        gap = error
      }
    }
    throw BackupUnavailable(
      "history after this node's latest snapshot is missing, \(gap?.description ?? ""); "
        + "wait for the next snapshot, or raise historySeconds in \(NodeSettings.fileName)")
  }

  // MARK: Full archives

  private func makeFull(
    _ control: Control, beyond archivedHeight: UInt64, of source: ArchiveSource
  ) throws -> ArchiveSummary? {
    let paths = SwarmPaths(data: configuration.swarmDirectory)
    let hasInitialState = InitialState(paths).exists
    func hasNewData(through end: UInt64) throws -> Bool {
      if end > archivedHeight { return true }
      if control.isNew, configuration.genesis.swarm != nil || hasInitialState { return true }
      return try !source.pending(above: end, archived: Frontier()).ranges.isEmpty
    }
    for height in paths.heightsServed.reversed() {
      do {
        let snapshot = try open(paths.served(height))
        let end = try source.finalHeight(above: height) ?? height
        guard try hasNewData(through: end) else { return nil }
        return try write(control, after: nil, through: end, of: source) { writer in
          try append(snapshot, to: writer)
          try append(above: height, through: end, of: source, to: writer)
        }
      } catch let error as SnapshotError {
        logger.log(
          .warning, "skipping a snapshot that is unusable for a backup",
          ["height": "\(height)", "reason": "\(error)"])
      }
    }
    guard try hasInitialState || source.hasFullHistory() else {
      throw BackupUnavailable(
        "this node has neither a complete snapshot nor the full history; it writes a "
          + "snapshot after about \(configuration.settings.limits.snapshotBlocks) blocks, so "
          + "back up another node until then")
    }
    let end = try source.finalHeight(above: 0) ?? 0
    guard try hasNewData(through: end) else { return nil }
    return try write(control, after: nil, through: end, of: source) { writer in
      if hasInitialState { try append(InitialState(paths), to: writer) }
      try append(above: 0, through: end, of: source, to: writer)
    }
  }

  /// Opens a local snapshot and verifies its certificate.
  private func open(_ directory: String) throws -> StoredSnapshot {
    do {
      let snapshot = try StoredSnapshot(directory)
      let fault = snapshot.manifest.check(
        chain: SwarmSetup(configuration).chain,
        genesis: try SwarmSetup(configuration).genesisValidators())
      if let fault { throw SnapshotError("its manifest is not certified: \(fault)") }
      return snapshot
    } catch {
      // A running node may remove an old snapshot while it is being read.
      throw error as? SnapshotError ?? SnapshotError("it cannot be read: \(error)")
    }
  }

  private func append(
    _ snapshot: StoredSnapshot, to writer: Append
  ) throws {
    try writer(.manifest(snapshot.manifest))
    for index in snapshot.indexes {
      try writer(.part(index: index, rows: snapshot.part(index)))
    }
  }

  private func append(_ state: InitialState, to writer: Append) throws {
    var checker = InitialStateChecker()
    var index = 0
    while let page = state.page(index) {
      try checker.add(page)
      try writer(.initialRows(page))
      index += 1
    }
    // A running node removes the pages when it writes its first snapshot.
    guard checker.matches(configuration.genesis.chainBase?.root) else {
      throw ArchiveSource.Gap(description: "the restored state")
    }
  }

  // MARK: Blocks

  /// Appends the blocks above a height with the bundles that they finalize.
  private func append(
    above height: UInt64, through end: UInt64, of source: ArchiveSource, to writer: Append
  ) throws {
    try source.forEachBlock(above: height, through: end) { item in
      switch item {
      case .handover(let handover): try writer(.handover(handover))
      case .block(let block, let bundles): try writer(.block(block, bundles))
      }
    }
  }

  // MARK: The file

  private func write(
    _ control: Control, after previous: ArchiveSummary?, through end: UInt64,
    of source: ArchiveSource, _ body: (Append) throws -> Void
  ) throws -> ArchiveSummary? {
    let pending = try source.pending(above: end, archived: previous?.header.pending ?? Frontier())
    let origin = ArchiveOrigin(
      node: configuration.node, security: NodeSecurity(configuration), height: end,
      control: control.position)
    let header = ArchiveHeader(
      genesis: configuration.genesis, createdMilliseconds: createdMilliseconds,
      previous: previous?.link, pending: pending.ends, origin: origin)
    let writer = try ArchiveWriter(
      directory: target.directory, header: header, recipients: target.recipients,
      hasMemories: target.memories != nil, afterSync: checkDiskSpace)
    // This has no effect on a finished archive.
    defer { writer.abandon() }
    try checkDiskSpace()
    let genesis = Files.resolve(configuration.settings.genesisFile, in: configuration.directory)
    try writer.append(
      .genesis(
        configuration.genesis.swarm == nil ? try Files.read(genesis) : configuration.genesis.json))
    if let bytes = control.bytes { try writer.append(.control(bytes)) }
    let collector = target.memories.map {
      MemoryCollector(from: $0, at: createdMilliseconds, append: writer.append)
    }
    func add(_ record: ArchiveRecord) throws {
      if isCancelled() { throw Cancelled() }
      try target.check(record)
      try writer.append(record)
      try collector?.collect(record)
    }
    try body(add)
    for (lane, numbers) in pending.ranges {
      for number in numbers { try add(.pending(source.bundle(number, of: lane))) }
    }
    for operation in source.withheld where !target.recipients.isEmpty {
      try add(.withheld(AnswerRecovery.export(operation, by: configuration.nodeKey.signingKey)))
    }
    let gaps = try previous?.gaps() ?? MemoryGaps()
    var trailer = try collector?.finish(filling: gaps)
    trailer?.controlRevision = control.position.revision
    let hasNewBlocks = end != previous?.link.height
    let hasNewMemories =
      trailer.map { $0.inventory.contents + $0.inventory.keys > 0 || $0.gaps != gaps } ?? false
    guard hasNewBlocks || control.isNew || hasNewMemories || !pending.ranges.isEmpty else {
      return nil
    }
    return try writer.finish(trailer)
  }

  private func checkDiskSpace() throws {
    guard DiskSpace(of: target.directory).bytes < ArchiveBuilder.freeBytesMin else { return }
    throw BackupUnavailable(
      "it would leave less than \(ArchiveBuilder.freeBytesMin >> 20) MiB free in "
        + target.directory)
  }
}
