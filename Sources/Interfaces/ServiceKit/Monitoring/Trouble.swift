/// A state in which a node serves less than it should, under its one name.
///
/// Everything that speaks of it is made from `table`: the members `troubles`, `notReady` and
/// `warnings`, the metric, the lines in the log, `cluster status`, the time after which refused
/// clients come back, and the page for operators.
package enum Trouble: String, CaseIterable, Sendable {
  case stopping
  case removed
  case diskFull = "disk-full"
  case diskStalled = "disk-stalled"
  case joining
  case repairing
  case restoring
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
  case swarmsBehind = "swarms-behind"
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
  case memoriesDamaged = "memories-damaged"
  case embeddingsBehind = "embeddings-behind"
  case laneForked = "lane-forked"
  case backupLate = "backup-late"
  case backupIncomplete = "backup-incomplete"
  case exporterBehind = "exporter-behind"
  case keyRotationFailed = "key-rotation-failed"
  case noAdminSocket = "no-admin-socket"

  /// What `/ready` says while a node has the trouble.
  package enum Readiness: String, Sendable {
    /// That the node serves.
    case kept = "200"
    /// That it does not, when a quorum is asked for.
    case withoutQuorum = "503 with `quorum=1`"
    /// That it does not.
    case lost = "503"
    /// Nothing: the node has not opened its API yet. Its log says it.
    case unanswered = "no response"
  }

  /// What is said of a trouble.
  private struct Row {
    let meaning: StaticString
    let remedy: String
    let readiness: Readiness
    let patience: Int
    let pause: ClosedRange<Int>

    init(
      _ meaning: StaticString, _ remedy: String, _ readiness: Readiness = .kept,
      patience: Int = 0, pause: ClosedRange<Int> = 1...60
    ) {
      self.meaning = meaning
      self.remedy = remedy
      self.readiness = readiness
      self.patience = patience
      self.pause = pause
    }
  }

  private static let table: [Trouble: Row] = [
    .stopping: Row(
      "the node is stopping", "fix the reported cause, then start the node again", .lost,
      pause: 10...60),
    .removed: Row(
      "this node was removed from the cluster",
      #"readmit it with POST /v1/members/{nodeId}/restore and {"role":"voter"} on a member, or "#
        + "shut it down permanently",
      .lost, pause: 600...600),
    .diskFull: Row(
      "the disk is full",
      "free some disk space; the node rejects writes until then and resumes automatically", .lost,
      pause: 10...600),
    .diskStalled: Row(
      "the disk is not responding",
      "check the disk or volume of this host; the node resumes automatically", .lost),
    .joining: Row(
      "the node is fetching data from its peers before it serves requests",
      "wait, and make sure that other nodes are running and reachable", .unanswered),
    .repairing: Row(
      "the node is repairing its databases before it serves requests",
      "wait, and check the disk and RAM of this host", .lost, pause: 1...10),
    .restoring: Row(
      "the node is loading its data before it serves requests",
      "wait; startup time grows with the amount of data", .unanswered),
    .noQuorum: Row(
      "too few Raft voters are reachable", "start the nodes that are down, or fix the network",
      .withoutQuorum, patience: 5),
    .noLeader: Row(
      "no leader is known",
      "wait for an election, which requires a majority of the voters to reach each other",
      .withoutQuorum, patience: 5),
    .alone: Row(
      "no other node is reachable",
      """
      start the other nodes or fix the network; if addresses have changed, list cluster hosts in \
      transport.seeds in node.json, or start with --seeds HOST:PORT,HOST:PORT; if the node lost \
      both its data and its peers file, stop it and copy that file from another node
      """, patience: 10),
    .linkBroken: Row(
      "a peer is reachable only through a third node",
      "allow UDP in both directions between the transport addresses of the two nodes", patience: 2),
    .networkDisturbed: Row(
      "the operator has injected network faults on this node",
      "clear them with 'swarmoracle cluster heal', or send heal to the admin socket"),
    .keyInUse: Row(
      "another process is using this node's key",
      "stop one of them; to add a node, run 'swarmoracle node init --join'"),
    .clockWrong: Row(
      "the clock of this host is wrong",
      "correct the clock, and keep it synchronized with chrony or systemd-timesyncd"),
    .clockAwaited: Row(
      "new writes are waiting for the clock to catch up", "wait a few seconds; no action is needed",
      patience: 1,
      pause: 1...5),
    .overloaded: Row(
      "this node is receiving data faster than it can store it",
      "spread writes over more nodes; if it persists, check the disk and other load on this host",
      patience: 3, pause: 1...10),
    .writesFull: Row(
      "too many writes are waiting for their consistency level",
      "check for unreachable voters or validators, or raise limits.pendingWrites",
      patience: 3),
    .behind: Row(
      "this node is lagging behind its peers",
      "wait; if it persists, check the disk, CPU and network of this host"),
    .catchingUp: Row(
      "this node has not caught up with the lanes and the Raft log",
      "wait before you stop another node; if it persists, start the nodes that are down"),
    .memoriesBehind: Row(
      "this node has not finished replicating its memories",
      "wait before you stop another node; if it persists, check the disk and the network"),
    .memoriesUnavailable: Row(
      "some memories of this node have no reachable replica",
      "start the nodes that are down, with their data; remove one only if it is permanently lost"),
    .swarmsBehind: Row(
      "a swarm that this node hosts is not open or has not caught up",
      "wait before you stop another node; if it persists, see 'swarmoracle swarm health'"),
    .memoriesLost: Row(
      "no node has the content or key of some memories",
      "their agents can list them with GET /v1/spaces/{spaceId}, then import or delete them"),
    .dataLost: Row(
      "writes that this node acknowledged are lost, and no reachable peer has them",
      "start the nodes that are down; if it persists, restore a backup, "
        + "or accept the loss with 'swarmoracle node acknowledge-loss'"),
    .ledgerBehind: Row(
      "execution is lagging behind the final blocks",
      "wait; if it persists, check the disk and CPU of this host"),
    .finalityHalted: Row(
      "finality has halted because too many validators are Byzantine",
      "compare the chains with 'swarmoracle ledger export'; the cluster needs a new genesis",
      pause: 3_600...3_600),
    .ledgerDiffers: Row(
      "this node's ledger differs from the certified one, so it has stopped voting",
      "stop the node, remove only data/ from its directory, and start it again",
      pause: 600...3_600),
    .votesLost: Row(
      "this node lost its vote journal and is not voting yet",
      """
      start the other validators; if several lost their journals, see 'swarmoracle validators \
      resume --help'; restore a cluster of one or two nodes from a backup
      """),
    .abstaining: Row(
      "this node lost its vote journal and abstains in views in which it may have voted",
      """
      do not replace another disk until this clears, which takes seconds if all validators are \
      up; if several lost their journals, see 'swarmoracle validators resume --help'
      """),
    .validatorsMissing: Row(
      "too few validators are reachable to finalize blocks",
      "start the nodes that are down, or fix the network", pause: 5...60),
    .finalityStalled: Row(
      "finality has stalled although enough validators are reachable",
      "check the validators' health conditions and the network latency between them",
      pause: 5...60),
    .diskLow: Row(
      "the disk is nearly full", "free some disk space before the node starts to reject writes"),
    .fewConnections: Row(
      "the open file limit restricts the number of agent connections",
      "raise the limit (ulimit -n, or LimitNOFILE= in a systemd unit)"),
    .oldMembers: Row(
      "new features are disabled until all nodes are upgraded",
      "upgrade, start or remove each node that is listed", patience: 10, pause: 600...3_600),
    .snapshotFailed: Row(
      "the last snapshot failed, so old history cannot be pruned",
      "fix the reported cause, usually low disk space; the snapshot is retried automatically"),
    .rescueAwaited: Row(
      "bundles salvaged by a repair are waiting for lost predecessors",
      "start the nodes that are down; one of them has the missing bundles", patience: 10),
    .memoriesDamaged: Row(
      "corrupt memories are being fetched again from other replicas",
      "wait, start any nodes that are down, and check the disk and RAM of this host"),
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
      "this node's backups lack the memories of some spaces",
      "fix the reported cause; the next backup adds what is missing"),
    .exporterBehind: Row(
      "an exporter lags by more than half of the retention period",
      "restart the exporter or its sink, raise retentionSeconds, or unregister the exporter"),
    .keyRotationFailed: Row(
      "a data key could not be rotated",
      "fix the reported cause; the rotation is retried every minute"),
    .noAdminSocket: Row(
      "the admin socket is unavailable", "fix the reported cause, then restart the node"),
  ]

  /// Those that keep blocks from becoming final, or from being executed here.
  package static let ofFinality: [Trouble] = [
    .diskFull, .ledgerBehind, .finalityHalted, .ledgerDiffers, .votesLost, .abstaining,
    .validatorsMissing, .finalityStalled,
  ]

  private var row: Row {
    guard let row = Trouble.table[self] else { preconditionFailure("the table lacks \(rawValue)") }
    return row
  }

  /// What it means, the same words every time.
  package var meaning: StaticString { row.meaning }
  /// What an operator does about it.
  package var remedy: String { row.remedy }
  /// What it does to `/ready`.
  package var readiness: Readiness { row.readiness }
  /// For how many seconds it is there, or gone, before that is told: a moment is no trouble.
  package var patienceSeconds: Int { row.patience }

  /// After how many seconds those whom it refuses may come back.
  package var pauseSeconds: ClosedRange<Int> { row.pause }
}

/// A trouble that a node has.
package struct TroubleReport: Hashable, Sendable {
  /// The trouble.
  package var trouble: Trouble
  /// What is the case, with its figures where it has some.
  package var reason: String
  /// Since when, in milliseconds since 1970.
  package var sinceMilliseconds: UInt64

  /// Describes a trouble; without a reason its meaning says all.
  package init(_ trouble: Trouble, _ reason: String? = nil, sinceMilliseconds: UInt64) {
    self.trouble = trouble
    self.reason = reason ?? "\(trouble.meaning)"
    self.sinceMilliseconds = sinceMilliseconds
  }

  /// Reason and remedy in one line.
  package var text: String { "\(reason); \(trouble.remedy)" }

  /// After how many seconds those whom it refuses may come back. What has lasted for long is not
  /// over in a moment: as long as it has lasted, within bounds.
  package func pauseSeconds(atMilliseconds now: UInt64) -> Int {
    let lasted = Int(clamping: (now - min(now, sinceMilliseconds)) / 1_000)
    let bounds = trouble.pauseSeconds
    return min(max(lasted, bounds.lowerBound), bounds.upperBound)
  }
}

extension TroubleReport: DescribedObject {
  package static var title: String? { "Trouble" }
  package static let properties: [Property<TroubleReport>] = [
    Property("name") { $0.trouble.rawValue }, Property("reason") { $0.reason },
    Property("remedy", note: "The recommended action.") { $0.trouble.remedy },
    Property("since") { Timestamp($0.sinceMilliseconds) },
  ]
}
