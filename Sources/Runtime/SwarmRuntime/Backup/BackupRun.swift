internal import Platform
internal import Archives
package import Configuration
internal import ControlCore
internal import Primitives
internal import Records
package import Telemetry

/// One backup run: it scans the archive directory, and writes an archive if there is new data.
package struct BackupRun: Sendable {
  private let configuration: NodeConfiguration
  private let directory: String
  private let nodeRecipients: [ArchiveRecipient]
  private let settings: BackupSettings
  private let options: BackupOptions?
  private let now: UInt64
  private let logger: Logger

  /// Prepares a run at `now`, in Unix milliseconds, from the settings and the operator's options.
  ///
  /// - Throws: `ConfigurationError` if neither names a directory, or a recipient is invalid.
  package init(
    _ configuration: NodeConfiguration, _ options: BackupOptions?, at now: UInt64, _ logger: Logger
  ) throws {
    let nodeSettings = configuration.settings.backup
    guard let directory = options?.directory ?? nodeSettings?.directory else {
      throw ConfigurationError(
        source: Files.resolve(NodeSettings.fileName, in: configuration.directory),
        key: "backup.directory", reason: "the key is missing; specify a directory with --to")
    }
    self.configuration = configuration
    self.options = options
    self.now = now
    self.logger = logger
    settings = nodeSettings ?? BackupSettings(directory: directory)
    self.directory = Files.resolve(directory, in: configuration.directory)
    nodeRecipients = try BackupRun.recipients(configuration)
  }

  /// Parses the recipients in the node's settings.
  package static func recipients(
    _ configuration: NodeConfiguration
  ) throws -> [ArchiveRecipient] {
    let path = Files.resolve(NodeSettings.fileName, in: configuration.directory)
    return try (configuration.settings.backup?.recipients ?? []).enumerated().map { index, text in
      try ArchiveRecipient(text: text, source: "\(path): backup.recipients[\(index)]")
    }
  }

  /// Whether this is the configured directory, the only one in which old archives are deleted.
  private var isScheduledDirectory: Bool {
    configuration.settings.backup.map {
      Files.resolve($0.directory, in: configuration.directory) == directory
    } ?? false
  }

  /// Writes an archive if there is new data, and deletes obsolete ones.
  ///
  /// - Parameters:
  ///   - cluster: the setting `backupRecipients` and access to other members.
  ///   - scrubs: whether to read the newest chain, and start another if it is corrupt.
  ///   - control: returns the encoded control state.
  ///   - isCancelled: polled while the archive is written.
  /// - Returns: the new archive, if any, and the directory's content.
  /// - Throws: `BackupUnavailable` if the data is insufficient for an archive, `BackupKeyMissing`,
  ///   or an I/O error.
  func run(
    in cluster: BackupCluster, scrubs: Bool = true, control: () throws -> [UInt8]?,
    unless isCancelled: @escaping () -> Bool = { false }
  ) throws -> BackupOutcome {
    let plan = BackupPlan(settings)
    var listing = try ArchiveDirectory(directory, of: SwarmSetup(configuration).chain, logger)
    let recipients = BackupRecipients(
      cluster: cluster.recipients, node: nodeRecipients, command: options?.recipients ?? [])
    func makeMemories() throws -> StoredMemories {
      try StoredMemories(
        of: configuration, in: cluster, keyRecipients: recipients.keys, logger, unless: isCancelled)
    }
    let plain =
      try recipients.archive.isEmpty ? plainBackup(after: listing, cluster, makeMemories()) : nil
    if options == nil, !plan.isDue(after: listing.archives, at: now) {
      return try outcome(listing, cluster, plain, created: nil, isTooSoon: true)
    }
    func removeObsolete() {
      if isScheduledDirectory {
        listing.remove(plan.obsolete(in: listing.archives, at: now), logger)
      }
    }
    // Delete first, to free space on a full disk.
    removeObsolete()
    let chain = ArchiveChain.chains(of: listing.archives).last
    var target = ArchiveBuilder.Target(directory: directory, recipients: recipients.archive)
    // Each recipient of the next archive must also be able to decrypt its predecessors.
    var continues = chain?.isDecryptable(by: recipients.archive) ?? true
    if let plain {
      target.check = plain.check
    } else {
      if let chain, !chain.hasKeys(for: recipients.keys) { continues = false }
      target.memories = try makeMemories()
    }
    var wantsFull = options?.isFull ?? false
    if !continues { wantsFull = true }
    if !wantsFull, scrubs { wantsFull = isCorrupt(chain, isCancelled) }
    let incompleteSpaces = chain?.last.inventory?.incompleteSpaces ?? 0
    let builder = ArchiveBuilder(
      of: configuration, for: target, at: now, logger: logger, unless: isCancelled)
    // An archive that cannot be read does not have the state.
    let archivedRevision = wantsFull ? nil : try? chain?.last.controlRevision()
    let state = ArchiveBuilder.Control(
      bytes: try control(), position: cluster.position,
      isNew: cluster.hasControlState(newerThan: archivedRevision ?? 0))
    let previous = wantsFull ? nil : plan.previous(in: listing.archives, at: now)
    let archivedHeight = wantsFull || incompleteSpaces > 0 ? 0 : plan.height(of: listing.archives)
    let created = try builder.make(after: previous, beyond: archivedHeight, control: state)
    if let created { listing.add(created) }
    removeObsolete()
    var outcome = try outcome(listing, cluster, plain, created: created, isTooSoon: false)
    outcome.wasScrubbed = scrubs
    return outcome
  }

  private func plainBackup(
    after listing: ArchiveDirectory, _ cluster: BackupCluster, _ memories: StoredMemories
  ) throws -> PlainBackup {
    if !cluster.isCurrent, let chain = ArchiveChain.chains(of: listing.archives).last,
      chain.last.isEncrypted
    {
      throw BackupUnavailable.recipientsUnknown
    }
    return try PlainBackup(
      of: configuration, in: cluster, memories: memories,
      allowsIncomplete: options?.allowsIncomplete ?? true, at: now)
  }

  private func isCorrupt(_ chain: ArchiveChain?, _ isCancelled: () -> Bool) -> Bool {
    do {
      for archive in chain?.archives ?? [] { try archive.scrub(unless: isCancelled) }
      return false
    } catch {
      logger.log(.error, "a backup is corrupt; writing a full one", ["reason": "\(error)"])
      return true
    }
  }

  /// Backs up a stopped node, with only the memories on its own disk.
  package func runOffline() throws -> BackupOutcome {
    let log = try StoredControl.state(of: configuration)
    var state = log?.state
    var cluster = BackupCluster(state ?? ControlState(), term: log?.term ?? 0, standing: .logged)
    if let genesis = configuration.genesis.swarm, genesis.isSigned, state?.swarm(genesis) == nil {
      let copy = try StoredControl.copy(in: configuration.swarmDirectory)
      state = copy
      cluster = BackupCluster(copy)
    }
    cluster.isolationReason =
      "a stopped node has only the spaces that it replicates; back up a running node"
    let swarm = state?.swarms.first { $0.genesis == configuration.genesis.swarm }
    guard swarm != nil || configuration.genesis.swarm == nil else {
      throw BackupUnavailable(
        "this node's Raft log does not have the swarm; see 'swarmoracle swarm recover --help'")
    }
    cluster.swarm = swarm
    return try run(in: cluster) { state?.archived(for: swarm?.number).snapshotBytes }
  }

  private func outcome(
    _ listing: ArchiveDirectory, _ cluster: BackupCluster, _ plain: PlainBackup?,
    created: ArchiveSummary?,
    isTooSoon: Bool
  ) throws -> BackupOutcome {
    let gaps = try (created ?? listing.archives.last)?.gaps() ?? MemoryGaps()
    let gapReason = gaps.spaces.isEmpty ? nil : BackupRun.reason(for: gaps, in: cluster)
    return BackupOutcome(
      created: created, isTooSoon: isTooSoon, isScheduledDirectory: isScheduledDirectory,
      archives: listing.archives,
      missingSpaces: plain?.missingSpaces ?? gaps.spaces.keys.sorted(),
      missingReason: plain == nil ? gapReason : plain?.missingReason)
  }

  private static func reason(for gaps: MemoryGaps, in cluster: BackupCluster) -> String {
    var reasons: [String] = []
    if !gaps.unreachable.isEmpty {
      let names = gaps.unreachable.prefix(8).map(\.key.short).joined(separator: ", ")
      reasons.append(
        cluster.isolationReason
          ?? "no response from \(names); back up again once they are reachable or removed")
    }
    if cluster.recipients.isEmpty, gaps.spaces.values.contains(where: \.lacksKey) {
      reasons.append(
        "replicas encrypt keys only to the cluster setting backupRecipients, which is empty; "
          + ArchiveSecret.creationSteps)
    }
    return reasons.isEmpty
      ? "the setting backupRecipients changed, or this node is lagging; back up again"
      : reasons.joined(separator: "; ")
  }
}
