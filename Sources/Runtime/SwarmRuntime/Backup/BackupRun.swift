internal import Platform
internal import Archives
package import Configuration
internal import ControlCore
internal import Primitives
internal import Records
package import Telemetry

/// One look at a directory of archives and at what is new, and the archive that comes of it.
package struct BackupRun: Sendable {
  private let configuration: NodeConfiguration
  private let directory: String
  private let nodeRecipients: [ArchiveRecipient]
  private let settings: BackupSettings
  private let order: BackupOrder?
  private let now: UInt64
  private let logger: Logger

  /// Prepares a look at `now`, in milliseconds since 1970, as the settings or an order want it.
  ///
  /// - Throws: `ConfigurationError` when neither names a directory, or a recipient is none.
  package init(
    _ configuration: NodeConfiguration, _ order: BackupOrder?, at now: UInt64, _ logger: Logger
  ) throws {
    let own = configuration.settings.backup
    guard let directory = order?.directory ?? own?.directory else {
      throw ConfigurationError(
        source: Files.resolve(NodeSettings.fileName, in: configuration.directory),
        key: "backup.directory", reason: "the key is missing; specify a directory with --to")
    }
    self.configuration = configuration
    self.order = order
    self.now = now
    self.logger = logger
    settings = own ?? BackupSettings(directory: directory)
    self.directory = Files.resolve(directory, in: configuration.directory)
    nodeRecipients = try BackupRun.recipients(configuration)
  }

  /// Who the settings say can open archives.
  package static func recipients(
    _ configuration: NodeConfiguration
  ) throws -> [ArchiveRecipient] {
    let path = Files.resolve(NodeSettings.fileName, in: configuration.directory)
    return try (configuration.settings.backup?.recipients ?? []).enumerated().map { index, text in
      try ArchiveRecipient(text: text, source: "\(path): backup.recipients[\(index)]")
    }
  }

  /// Whether the directory is the one that the settings name: there old archives go.
  private var isOwn: Bool {
    configuration.settings.backup.map {
      Files.resolve($0.directory, in: configuration.directory) == directory
    } ?? false
  }

  /// Makes an archive if there is something new, and lets go of those that are obsolete.
  ///
  /// - Parameters:
  ///   - cluster: the setting `backupRecipients` and the way to other members.
  ///   - control: gives the control state as an archive has it.
  ///   - isGivenUp: whether nobody wants the archive any more.
  /// - Returns: the archive, if one was made, and what is there now.
  /// - Throws: `BackupUnavailable` when the data has not what an archive needs; what the disk says.
  func run(
    in cluster: BackupCluster, control: () throws -> [UInt8]?,
    unless isGivenUp: @escaping () -> Bool = { false }
  ) throws -> BackupOutcome {
    let plan = BackupPlan(settings)
    var shelf = try ArchiveShelf(directory, of: SwarmSetup(configuration).chain, logger)
    if order == nil, !plan.isDue(after: shelf.marks, at: now) {
      return try outcome(shelf, cluster, made: nil, isTooYoung: true)
    }
    func letGo() {
      if isOwn { shelf.remove(plan.obsolete(in: shelf.marks, at: now), logger) }
    }
    // On a full disk the next one has room only then.
    letGo()
    let recipients = BackupRecipients(
      cluster: cluster.recipients, node: nodeRecipients, command: order?.recipients ?? [])
    let chain = ArchiveChain.chains(of: shelf.marks).last
    var target = ArchiveMaker.Target(directory: directory, recipients: recipients.archive)
    // Whoever can decrypt the next archive must need no other secret for those before it.
    var continues = chain?.isOpen(to: recipients.archive) ?? true
    if !recipients.archive.isEmpty {
      continues = continues && chain?.hasKeys(for: recipients.keys) ?? true
      target.memories = try StoredMemories(
        of: configuration, in: cluster, keyRecipients: recipients.keys, logger, unless: isGivenUp)
    } else if !cluster.isCurrent, chain?.last.isEncrypted == true {
      throw ArchiveLack.recipientsUnknown
    } else if cluster.swarm?.settings.isEncrypted == true {
      throw ArchiveLack(
        "an encrypted swarm needs encrypted backups; see 'swarmoracle backup key --help'")
    }
    let wantsFull = order?.isFull ?? false || !continues
    let isComplete = chain?.last.inventory?.incompleteSpaces ?? 0 == 0
    let maker = ArchiveMaker(
      of: configuration, for: target, at: now, logger: logger, unless: isGivenUp)
    // An archive that cannot be read does not have the state.
    let archived = try? chain?.last.controlRevision()
    let state = ArchiveMaker.Control(
      bytes: try control(), revision: cluster.revision, isNew: cluster.revision > archived ?? 0)
    let made = try maker.make(
      after: wantsFull ? nil : plan.previous(in: shelf.marks, at: now),
      beyond: wantsFull || !isComplete ? 0 : plan.height(of: shelf.marks), control: state)
    if let made { shelf.add(made) }
    letGo()
    return try outcome(shelf, cluster, made: made, isTooYoung: false)
  }

  /// Does the same for a node that does not run, with the memories that its own disk has.
  package func runStopped() throws -> BackupOutcome {
    let state = try StoredControl.state(of: configuration)
    var cluster = BackupCluster(state ?? ControlState())
    cluster.isolation =
      "a stopped node has only the spaces that it replicates; back up a running node"
    let swarm = state?.swarms.first { $0.genesis == configuration.genesis.swarm }
    guard swarm != nil || configuration.genesis.swarm == nil else {
      throw ArchiveLack("this node's Raft log does not have the swarm")
    }
    cluster.swarm = swarm
    return try run(in: cluster) { state?.archived(for: swarm?.number).snapshotBytes }
  }

  private func outcome(
    _ shelf: ArchiveShelf, _ cluster: BackupCluster, made: ArchiveSummary?, isTooYoung: Bool
  ) throws -> BackupOutcome {
    let gaps = try (made ?? shelf.marks.last)?.gaps() ?? MemoryGaps()
    return BackupOutcome(
      made: made, isTooYoung: isTooYoung, isOwnDirectory: isOwn, marks: shelf.marks,
      missingSpaces: gaps.spaces.keys.sorted(),
      missingReason: gaps.spaces.isEmpty ? nil : BackupRun.reason(for: gaps, in: cluster))
  }

  private static func reason(for gaps: MemoryGaps, in cluster: BackupCluster) -> String {
    var reasons: [String] = []
    if !gaps.unreachable.isEmpty {
      let names = gaps.unreachable.prefix(8).map(\.key.short).joined(separator: ", ")
      reasons.append(
        cluster.isolation
          ?? "no response from \(names); back up again once they are reachable or removed")
    }
    if cluster.recipients.isEmpty, gaps.spaces.values.contains(where: \.lacksKey) {
      reasons.append(
        "replicas encrypt keys only to the cluster setting backupRecipients, which is empty; set "
          + "it with 'swarmoracle settings backupRecipients sor1_...'")
    }
    return reasons.isEmpty
      ? "the setting backupRecipients changed, or this node is lagging; back up again"
      : reasons.joined(separator: "; ")
  }
}
