/// A state in which a node serves less than it should, under its one name.
///
/// Everything that speaks of it is made from `table`: the members `troubles`, `notReady` and
/// `warnings`, the metric, the lines in the log, `cluster status`, the time after which refused
/// clients come back, and the page for operators.
package enum Trouble: String, CaseIterable, Sendable {
  case stopping
  case removed
  case diskFull = "disk-full"
  case joining
  case repairing
  case restoring
  case noQuorum = "no-quorum"
  case noLeader = "no-leader"
  case alone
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
  case noAdminSocket = "no-admin-socket"

  /// What `/ready` says while a node has the trouble.
  package enum Readiness: String, Sendable {
    /// That the node serves.
    case kept = "200"
    /// That it does not, when a quorum is asked for.
    case withoutQuorum = "503 with `quorum=1`"
    /// That it does not.
    case lost = "503"
    /// Nothing: the node has not opened its door to agents yet. Its log says it.
    case unanswered = "no answer"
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
      "the node stops", "mend what the reason names, then start the node again", .lost,
      pause: 10...60),
    .removed: Row(
      "this node was removed from the cluster",
      #"let it return with POST /v1/members/{nodeId}/restore and {"role":"voter"} at a member, or "#
        + "stop it for good",
      .lost, pause: 600...600),
    .diskFull: Row(
      "the disk is full",
      "make room: until then the node takes nothing new, and then it goes on by itself", .lost,
      pause: 10...600),
    .joining: Row(
      "the node takes what other members have before it serves",
      "wait, and see to it that other members run and can be reached", .unanswered),
    .repairing: Row(
      "the node repairs what it has stored before it serves",
      "wait, and suspect the disk and the memory of this host", .unanswered),
    .restoring: Row(
      "the node reads what it has stored before it serves",
      "wait: the more it holds, the longer that takes", .unanswered),
    .noQuorum: Row(
      "too few voters are in reach", "start those that are down, or mend the network",
      .withoutQuorum, patience: 5),
    .noLeader: Row(
      "no leader is known",
      "wait for an election, which takes a majority of the voters that reach each other",
      .withoutQuorum, patience: 5),
    .alone: Row(
      "no other member is in reach",
      """
      start the others or mend the network; if addresses have changed, list hosts of the cluster \
      in transport.seeds of node.json, or start with --seeds HOST:PORT,HOST:PORT; if the node has \
      lost both its data and its peers file, stop it and copy that file from a member
      """, patience: 10),
    .networkDisturbed: Row(
      "the network of this node is disturbed by its operator",
      "end that with 'swarmoracle cluster heal', or the command heal at its admin socket"),
    .keyInUse: Row(
      "another process runs with the key of this node",
      "stop one of them; a further node is made with 'swarmoracle node init --join'"),
    .clockWrong: Row(
      "the clock of this host is wrong",
      "set it right, and keep it so with chrony or systemd-timesyncd"),
    .clockAwaited: Row(
      "new writes wait for the clock", "wait some seconds: nothing is to be done", patience: 1,
      pause: 1...5),
    .overloaded: Row(
      "more comes in than this node can store",
      "write at other nodes, too; if it lasts, look at the disk and at what else this host does",
      patience: 3, pause: 1...10),
    .writesFull: Row(
      "as many writes wait for their level as may",
      "see why they wait, mostly for voters or validators; or raise limits.pendingWrites",
      patience: 3),
    .behind: Row(
      "this node is behind its peers",
      "wait; if it lasts, look at the disk, the processor and the network of this host"),
    .catchingUp: Row(
      "this node has not caught up with the lanes and the Raft log",
      "wait before you stop another node; if it lasts, start the members that are down"),
    .memoriesBehind: Row(
      "this node has not finished replicating its memories",
      "wait before you stop another node; if it lasts, check the disk and the network"),
    .memoriesUnavailable: Row(
      "some memories of this node are on no reachable member",
      "start the members that are down, with their data; remove one only if it is gone for good"),
    .memoriesLost: Row(
      "no member has the text or key of some memories",
      "their agents find them in GET /v1/spaces/{spaceId} and can import or delete them"),
    .ledgerBehind: Row(
      "final blocks wait to be executed",
      "wait; if it lasts, look at the disk and the processor of this host"),
    .finalityHalted: Row(
      "more validators lie than can be tolerated, and nothing becomes final",
      "compare the chains with 'swarmoracle ledger export': the cluster needs a new genesis",
      pause: 3_600...3_600),
    .ledgerDiffers: Row(
      "the ledger of this node is not the one that others vouch for, and it votes no more",
      "stop the node, remove data/ in its directory and nothing else, and start it again",
      pause: 600...3_600),
    .votesLost: Row(
      "this node lost its votes, and does not vote yet",
      """
      start the other validators; if several have lost their votes, see 'swarmoracle \
      validators resume --help'; restore a cluster of one or two nodes from a backup
      """),
    .abstaining: Row(
      "this node lost its votes, and abstains in the views in which it may have voted",
      """
      replace no other disk until this ends, which takes seconds while all validators run; if \
      several have lost their votes, see 'swarmoracle validators resume --help'
      """),
    .validatorsMissing: Row(
      "too few validators are in reach to make blocks final",
      "start those that are down, or mend the network", pause: 5...60),
    .finalityStalled: Row(
      "nothing becomes final, though enough validators are in reach",
      "look at the troubles of the validators, and at the time that packets take between them",
      pause: 5...60),
    .diskLow: Row(
      "the disk is nearly full", "make room, before the node takes nothing new any more"),
    .fewConnections: Row(
      "fewer agents can connect than usual",
      "raise the limit of open files (ulimit -n, or LimitNOFILE= of a systemd unit)"),
    .oldMembers: Row(
      "what this version brings waits for older members",
      "upgrade or start each of them, or remove it", patience: 10, pause: 600...3_600),
    .snapshotFailed: Row(
      "the last snapshot was not made, so that history stays on the disk",
      "mend what the reason names, mostly a lack of room; the next snapshot is tried by itself"),
    .rescueAwaited: Row(
      "bundles that a repair rescued wait for what was lost",
      "start the members that are away: one of them has it", patience: 10),
    .memoriesDamaged: Row(
      "stored memories were damaged, and are fetched again from other replicas",
      "wait, start members that are down, and suspect the disk and the memory of this host"),
    .embeddingsBehind: Row(
      "the embedding server fails or lags, so that recall falls back to the built-in table",
      "fix what the reason names; memories are embedded by themselves once it responds"),
    .laneForked: Row(
      "a lane forked, and nothing more of it is taken",
      "see the log of the node that wrote it, which has to return with a new lane"),
    .backupLate: Row(
      "the archives of this node lack what was written lately",
      "mend what the reason names; the next archive is tried by itself"),
    .backupIncomplete: Row(
      "the backups of this node lack the memories of some spaces",
      "fix what the reason names; the next backup adds what is missing"),
    .noAdminSocket: Row(
      "the node takes no commands from this host", "mend what the reason names, then restart it"),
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
