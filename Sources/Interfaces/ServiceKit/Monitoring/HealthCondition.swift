/// A named state in which a node's service is degraded.
///
/// `table` is the single source for the JSON fields "troubles", "notReady" and "warnings", the
/// metric, log lines, `cluster status`, the retry delay of rejected clients, and the operator
/// documentation.
package enum HealthCondition: String, CaseIterable, Sendable {
  case stopping
  case removed
  case diskFull = "disk-full"
  case diskStalled = "disk-stalled"
  case notAdmitted = "not-admitted"
  case founding
  case joining
  case repairing
  case restoring
  case upgrading
  case loopbackOnly = "loopback-only"
  case noQuorum = "no-quorum"
  case noLeader = "no-leader"
  case alone
  case linkBroken = "link-broken"
  case networkDisturbed = "network-disturbed"
  case keyInUse = "key-in-use"
  case clockWrong = "clock-wrong"
  case clockAwaited = "clock-awaited"
  case overloaded
  case writesFull = "writes-full"
  case behind
  case catchingUp = "catching-up"
  case memoriesBehind = "memories-behind"
  case memoriesUnavailable = "memories-unavailable"
  case memoriesLost = "memories-lost"
  case dataLost = "data-lost"
  case copyLost = "copy-lost"
  case swarmsOrphaned = "swarms-orphaned"
  case swarmsBehind = "swarms-behind"
  case takingOver = "taking-over"
  case ledgerBehind = "ledger-behind"
  case finalityHalted = "finality-halted"
  case ledgerDiffers = "ledger-differs"
  case votesLost = "votes-lost"
  case abstaining
  case validatorsMissing = "validators-missing"
  case finalityStalled = "finality-stalled"
  case diskLow = "disk-low"
  case fewConnections = "few-connections"
  case oldMembers = "old-members"
  case snapshotFailed = "snapshot-failed"
  case rescueAwaited = "rescue-awaited"
  case memoriesCorrupt = "memories-damaged"
  case embeddingsBehind = "embeddings-behind"
  case laneForked = "lane-forked"
  case backupLate = "backup-late"
  case backupIncomplete = "backup-incomplete"
  case exporterBehind = "exporter-behind"
  case masterKeyMissing = "master-key-missing"
  case keyRotationFailed = "key-rotation-failed"
  case certificateExpiring = "certificate-expiring"
  case noAdminSocket = "no-admin-socket"

  /// The response of `/ready` while the condition is active.
  package enum Readiness: String, Sendable {
    case ready = "200"
    /// The node serves, but no other node should be stopped.
    case unsafe = "503 with `safe=1`"
    /// Also not ready if the probe requires a quorum.
    case readyWithoutQuorum = "503 with `safe=1` or `quorum=1`"
    case notReady = "503"
    /// The node has not opened its API yet; only its log reports the condition.
    case noResponse = "no response"
  }

  /// The attributes of a condition.
  private struct Row {
    let meaning: StaticString
    let remedy: String
    let readiness: Readiness
    let debounce: Int
    let retryAfter: ClosedRange<Int>

    init(
      _ meaning: StaticString, _ remedy: String, _ readiness: Readiness = .ready,
      debounce: Int = 0, retryAfter: ClosedRange<Int> = 1...60
    ) {
      self.meaning = meaning
      self.remedy = remedy
      self.readiness = readiness
      self.debounce = debounce
      self.retryAfter = retryAfter
    }
  }

  private static let table: [HealthCondition: Row] = [
    .stopping: Row(
      "the node is stopping", "fix the reported cause, then start the node again", .notReady,
      retryAfter: 10...60),
    .removed: Row(
      "this node was removed from the cluster",
      #"readmit it with POST /v1/members/{nodeId}/restore and {"role":"voter"} on a member, or "#
        + "shut it down permanently",
      .notReady, retryAfter: 600...600),
    .notAdmitted: Row(
      "no member has admitted this node yet", "it retries until its invitation expires", .notReady,
      retryAfter: 1...10),
    .founding: Row(
      "this initial member has no data, and does not know whether its cluster has run",
      "start the other initial members; if the cluster is new, 'swarmoracle node join --founded "
        + "no' does without them",
      .notReady, retryAfter: 1...10),
    .diskFull: Row(
      "the disk is full",
      "free some disk space; the node rejects writes until then and resumes automatically",
      .notReady,
      retryAfter: 10...600),
    .diskStalled: Row(
      "the disk is not responding",
      "check the disk or volume of this host; the node resumes automatically", .notReady),
    .joining: Row(
      "the node is fetching data from its peers before it serves requests",
      "wait, and make sure that other nodes are running and reachable", .noResponse),
    .repairing: Row(
      "the node is repairing its databases before it serves requests",
      "wait, and check the disk and RAM of this host", .notReady, retryAfter: 1...10),
    .restoring: Row(
      "the node is loading its data before it serves requests",
      "wait; startup time grows with the amount of data", .noResponse),
    .upgrading: Row(
      "the node rejects writes until the protocol version has risen",
      "wait a few seconds; if it persists, start a quorum of the voters and of the validators",
      .notReady, retryAfter: 1...10),
    .loopbackOnly: Row(
      "this node needs no token to register or read, so it serves only loopback clients",
      """
      to let other hosts in, run 'swarmoracle operator rotate-token --access closed', which \
      requires tokens, or '--access open', which admits anyone; without an operator key, add \
      "insecure": true to node.json and restart the node
      """, .unsafe),
    .noQuorum: Row(
      "too few Raft voters are reachable", "start the nodes that are down, or fix the network",
      .readyWithoutQuorum, debounce: 5),
    .noLeader: Row(
      "no leader is known",
      "wait for an election, which requires a majority of the voters to reach each other",
      .readyWithoutQuorum, debounce: 5),
    .alone: Row(
      "no other node is reachable",
      """
      start the other nodes or fix the network; if addresses have changed, list cluster hosts in \
      transport.seeds in node.json, or start with --seeds HOST:PORT,HOST:PORT; if the node lost \
      both its data and its peers file, stop it and copy that file from another node
      """, .unsafe, debounce: 10),
    .linkBroken: Row(
      "a peer is reachable only through a third node",
      "allow UDP in both directions between the transport addresses of the two nodes", .unsafe,
      debounce: 2),
    .networkDisturbed: Row(
      "the operator has injected network faults on this node",
      "clear them with 'swarmoracle cluster heal', or send heal to the admin socket", .unsafe),
    .keyInUse: Row(
      "another process is using this node's key",
      "stop one of them; to add a node, run 'swarmoracle member add'", .unsafe),
    .clockWrong: Row(
      "the clock of this host is wrong",
      "correct the clock, and keep it synchronized with chrony or systemd-timesyncd"),
    .clockAwaited: Row(
      "new writes are waiting for the clock to catch up", "wait a few seconds; no action is needed",
      .unsafe,
      debounce: 1,
      retryAfter: 1...5),
    .overloaded: Row(
      "this node is receiving data faster than it can store it",
      "spread writes over more nodes; if it persists, check the disk and other load on this host",
      .unsafe,
      debounce: 3, retryAfter: 1...10),
    .writesFull: Row(
      "too many writes are waiting for their consistency level",
      "check for unreachable voters or validators, or raise limits.pendingWrites",
      debounce: 3),
    .behind: Row(
      "this node is lagging behind its peers",
      "wait; if it persists, check the disk, CPU and network of this host", .unsafe),
    .catchingUp: Row(
      "this node has not caught up with the lanes and the Raft log",
      "wait before you stop another node; if it persists, start the nodes that are down", .unsafe),
    .memoriesBehind: Row(
      "this node has not finished replicating its memories",
      "wait before you stop another node; if it persists, check the disk and the network", .unsafe),
    .memoriesUnavailable: Row(
      "some memories of this node have no reachable replica",
      "start the nodes that are down, with their data; remove one only if it is permanently lost",
      .unsafe),
    .swarmsBehind: Row(
      "a swarm that this node hosts is not open or has not caught up",
      "wait before you stop another node; if it persists, see 'swarmoracle swarm health'", .unsafe),
    .takingOver: Row(
      "this node has not finished taking over from the member that it replaces",
      "wait before you stop another node; if it persists, see 'swarmoracle member changes'",
      .unsafe),
    .memoriesLost: Row(
      "no node has the content or key of some memories",
      "their agents can list them with GET /v1/spaces/{spaceId}, then import or delete them"),
    .dataLost: Row(
      "writes that this node acknowledged are lost, and no reachable peer has them",
      "start the nodes that are down; if it persists, restore a backup, "
        + "or accept the loss with 'swarmoracle node acknowledge-loss'", .unsafe),
    .copyLost: Row(
      "this node lost its copy of the swarm, and no other host has supplied one",
      "start the other hosts; if none has the data, restore a backup, or run "
        + "'swarmoracle swarm recover' on a surviving directory", .notReady),
    .swarmsOrphaned: Row(
      "this node has files of swarms that the control state does not assign to it",
      "found them again with 'swarmoracle swarm recover', or delete them with "
        + "'swarmoracle swarm purge --orphaned'"),
    .ledgerBehind: Row(
      "execution is lagging behind the final blocks",
      "wait; if it persists, check the disk and CPU of this host", .unsafe),
    .finalityHalted: Row(
      "finality has halted because too many validators are Byzantine",
      "compare the chains with 'swarmoracle ledger export'; the cluster needs a new genesis",
      retryAfter: 3_600...3_600),
    .ledgerDiffers: Row(
      "this node's ledger differs from the certified one, so it has stopped voting",
      "stop the node, remove only data/ from its directory, and start it again", .unsafe,
      retryAfter: 600...3_600),
    .votesLost: Row(
      "this node lost its vote journal and is not voting yet",
      """
      start the other validators; if several lost their journals, see 'swarmoracle validators \
      resume --help'; restore a cluster of one or two nodes from a backup
      """, .unsafe),
    .abstaining: Row(
      "this node lost its vote journal and abstains in views in which it may have voted",
      """
      do not replace another disk until this clears, which takes seconds if all validators are \
      up; if several lost their journals, see 'swarmoracle validators resume --help'
      """, .unsafe),
    .validatorsMissing: Row(
      "too few validators are reachable to finalize blocks",
      "start the nodes that are down, or fix the network; if they are lost for good, see "
        + "'swarmoracle swarm recover --help'", .unsafe, retryAfter: 5...60),
    .finalityStalled: Row(
      "finality has stalled although enough validators are reachable",
      "check the validators' health conditions and the network latency between them", .unsafe,
      retryAfter: 5...60),
    .diskLow: Row(
      "the disk is nearly full", "free some disk space before the node starts to reject writes"),
    .fewConnections: Row(
      "the open file limit restricts the number of agent connections",
      "raise the limit (ulimit -n, or LimitNOFILE= in a systemd unit)"),
    .oldMembers: Row(
      "new features are disabled until all nodes are upgraded",
      "upgrade, start or remove each node that is listed", debounce: 10, retryAfter: 600...3_600),
    .snapshotFailed: Row(
      "the last snapshot failed, so old history cannot be pruned",
      "fix the reported cause, usually low disk space; the snapshot is retried automatically"),
    .rescueAwaited: Row(
      "bundles salvaged by a repair are waiting for lost predecessors",
      "start the nodes that are down; one of them has the missing bundles", .unsafe, debounce: 10),
    .memoriesCorrupt: Row(
      "corrupt memories are being fetched again from other replicas",
      "wait, start any nodes that are down, and check the disk and RAM of this host", .unsafe),
    .embeddingsBehind: Row(
      "the embedding server is failing or lagging, so search uses the built-in embeddings",
      "fix the reported cause; memories are embedded automatically once the server responds"),
    .laneForked: Row(
      "a lane has forked, and its new bundles are rejected",
      "check the log of the node that wrote it; that node must rejoin with a new lane"),
    .backupLate: Row(
      "recent writes are missing from this node's backups",
      "fix the reported cause; the backup is retried automatically"),
    .backupIncomplete: Row(
      "this node's backups lack memories, or cannot be written without a backup key",
      "fix the reported cause; the next backup adds what is missing"),
    .exporterBehind: Row(
      "an exporter lags by more than half of the retention period",
      "restart the exporter or its sink, raise retentionSeconds, or unregister the exporter"),
    .masterKeyMissing: Row(
      "the master key is missing, so this node could not restart",
      "put the key file back; if it is lost, make a backup and replace the node before it stops"),
    .keyRotationFailed: Row(
      "a data key could not be rotated",
      "fix the reported cause; the rotation is retried every minute"),
    .certificateExpiring: Row(
      "the API certificate expires within 14 days, or has expired",
      "replace its files, which the node reads again within 10 s; see 'swarmoracle cluster "
        + "credentials --help'"),
    .noAdminSocket: Row(
      "the admin socket is unavailable", "fix the reported cause, then restart the node"),
  ]

  /// The conditions that prevent blocks from being finalized, or from being executed on this node.
  package static let finalityBlockers: [HealthCondition] = [
    .diskFull, .ledgerBehind, .finalityHalted, .ledgerDiffers, .votesLost, .abstaining,
    .validatorsMissing, .finalityStalled,
  ]

  private var row: Row {
    guard let row = HealthCondition.table[self] else {
      preconditionFailure("the table lacks \(rawValue)")
    }
    return row
  }

  /// The fixed description.
  package var meaning: StaticString { row.meaning }
  /// The recommended operator action.
  package var remedy: String { row.remedy }
  /// The effect on `/ready`.
  package var readiness: Readiness { row.readiness }
  /// Whether it is unsafe to stop another node while the condition is active.
  package var blocksMaintenance: Bool { readiness != .ready }
  /// The time for which the condition must be present, or absent, before the change is reported.
  package var debounceSeconds: Int { row.debounce }

  /// The bounds of the retry delay for clients that the condition rejects.
  package var retryAfterSeconds: ClosedRange<Int> { row.retryAfter }
}

/// An active health condition of a node.
package struct ConditionReport: Hashable, Sendable {
  package var condition: HealthCondition
  /// The specific cause, with measurements if there are any.
  package var reason: String
  /// The start time, in milliseconds since 1970.
  package var sinceMilliseconds: UInt64

  /// Creates a report; the reason defaults to the condition's description.
  package init(_ condition: HealthCondition, _ reason: String? = nil, sinceMilliseconds: UInt64) {
    self.condition = condition
    self.reason = reason ?? "\(condition.meaning)"
    self.sinceMilliseconds = sinceMilliseconds
  }

  /// Reason and remedy in one line.
  package var text: String { "\(reason); \(condition.remedy)" }

  /// Returns the retry delay for rejected clients: the condition's age, clamped to its bounds,
  /// since a long-lived condition is unlikely to clear soon.
  package func retryAfterSeconds(atMilliseconds now: UInt64) -> Int {
    let elapsed = Int(clamping: (now - min(now, sinceMilliseconds)) / 1_000)
    let bounds = condition.retryAfterSeconds
    return min(max(elapsed, bounds.lowerBound), bounds.upperBound)
  }
}

extension ConditionReport: DescribedObject {
  package static var title: String? { "Trouble" }
  package static let properties: [Property<ConditionReport>] = [
    Property("name") { $0.condition.rawValue }, Property("reason") { $0.reason },
    Property("remedy", note: "The recommended action.") { $0.condition.remedy },
    Property("since") { Timestamp($0.sinceMilliseconds) },
  ]
}
