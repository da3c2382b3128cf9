package import Primitives
internal import Records

/// What a simulation is to do: a cluster, its surroundings, its clients and the faults it meets.
///
/// Nodes are counted from 0 here and from 1 in the text form; see `docs/simulation.md`.
package struct Scenario: Sendable {
  /// Messages between two nodes.
  package struct Network: Sendable {
    /// The shortest and longest time that a message takes.
    package var delay = TimeRange(.milliseconds(1), .milliseconds(10))
    /// How long a message takes at least between two nodes that the scenario names, the smaller
    /// first; up to a tenth more. Between others it takes `delay`.
    package var distances: [(low: Int, high: Int, delay: TimeSpan)] = []
    /// How many messages of a million are lost.
    package var lossMillionths: UInt64 = 0
    /// How many messages of a million arrive twice.
    package var duplicateMillionths: UInt64 = 0
    /// How many datagrams of a million are lost, when that is more.
    package var datagramLossMillionths: UInt64 = 0
    /// Whether the scenario says what the network is like; drills leave theirs alone otherwise.
    package var isStated = false

    /// A network with nothing but defaults.
    package init() {}
  }

  /// Programs that write.
  package struct Clients: Sendable {
    /// How many there are.
    package var count = 4
    /// Writes per second of all of them together.
    package var writesPerSecond: UInt64 = 40
    /// How many writes of a million ask for a quorum.
    package var quorumMillionths: UInt64 = 500_000
    /// How many writes of a million ask for `final`.
    package var finalMillionths: UInt64 = 0
    /// Whether every client waits for its write as long as it takes.
    package var isPatient = false
  }

  /// How questions are answered that end soon.
  package enum AnswerManner: Sendable {
    /// All alike.
    case alike
    /// Some differently, some in the last moment.
    case disputed
    /// All alike, and nobody sees how before the question ends.
    case hidden
  }

  /// Programs that use the control state.
  package struct Commands: Sendable {
    /// How many there are.
    package var count = 0
    /// Operations per second of all of them together.
    package var perSecond: UInt64 = 50
    /// On how many keys.
    package var keys = 5
    /// How many other programs take locks, with leases.
    package var lockers = 0
    /// How many other programs watch the keys.
    package var watchers = 0
  }

  /// Faults whose time and place the seed chooses.
  package struct Chaos: Equatable, Sendable {
    /// Nodes that crash and come back.
    package var crashes = 0
    /// Partitions that heal.
    package var partitions = 0
    /// One-way cuts that heal.
    package var cuts = 0
    /// Nodes that stop for a while.
    package var pauses = 0
    /// Disks that are slow for a while.
    package var slowDisks = 0
    /// Crashes of whoever leads.
    package var leaderCrashes = 0
    /// Isolations of whoever leads, that heal.
    package var leaderIsolations = 0
    /// Pauses of whoever leads.
    package var leaderPauses = 0
    /// Orders to hand over.
    package var transfers = 0
    /// Nodes that lose everything and come back.
    package var wipes = 0
    /// Control logs that are found damaged after a crash.
    package var damages = 0
    /// Syncs of control logs that fail.
    package var syncFailures = 0
    /// Voters that learn for a while.
    package var roles = 0

    package init() {}
  }

  /// A fault at a time.
  package struct Step: Sendable {
    /// When, since the start.
    package var at: Instant
    /// What.
    package var fault: Fault
    /// In which of the swarms, when it is not `main` or everything; `main` is 0.
    package var swarm = 0
  }

  /// What the scenario is called.
  package var name: String
  /// How many nodes there are, 1 to `nodesMax`.
  package var nodeCount = 5
  /// How many of them found the cluster, when the others join later.
  var founderCount: Int?
  /// Whether an operator drives the run. Nodes then announce themselves, and connect only with
  /// members that they know of.
  var isOperated = false
  /// Whether nodes make snapshots of the final state although they keep all history.
  var makesSnapshots = false
  /// How many swarms the nodes host, each with clients of its own.
  package var swarmCount = 1
  /// The number of hosts of the second swarm, if it moves between nodes.
  package var movingHosts: Int?
  /// How long clients write and faults happen.
  package var duration = TimeSpan.seconds(10)
  /// The network.
  package var network = Network()
  /// How long a group commit takes.
  package var diskLatency = TimeRange(.milliseconds(1), .milliseconds(5))
  /// Of how many of a million group commits of control logs the process dies around the end.
  package var crashPointMillionths: UInt64 = 0
  /// How far a node's wall clock may be off at the start, either way.
  package var clockSkew = TimeSpan.zero
  /// How much faster or slower a node's wall clock may run, in millionths.
  package var clockDriftMillionths: UInt64 = 0
  /// The heights of an epoch of blocks; `nil` for a swarm without finality.
  package var epochLength: UInt64?
  /// The number of founders that validate, counting from the first.
  var validatorsMax = Int.max
  /// The statements that the file has of those whose defaults look the same.
  package var stated: [String] = []
  /// The rules with which the cluster begins.
  package var rules = ProtocolVersion.initial
  /// Nodes whose program knows no rules beyond those, until it is upgraded.
  package var outdated: [Int] = []
  /// For how long history is kept, and for how much longer what a node has not got; `nil` for ever.
  package var pruning: (keep: TimeSpan, absence: TimeSpan)?
  /// The period after which settled questions are removed; it brings a load of its own.
  package var retentionSeconds: UInt64?
  /// Whether every node spreads its bundles through relays.
  package var usesRelays = false
  /// The clients that write to lanes.
  package var clients = Clients()
  /// How often a question is asked that ends soon, when it does, and how it is answered; `nil` for
  /// never.
  package var questions: (period: TimeSpan, deadline: TimeSpan, answers: AnswerManner)?
  /// Whether clients also ask questions that are soon over, and answer, resolve and register late.
  package var hasLateOperations = false
  /// How many memories are written, forgotten or erased in a second; with none, nodes do not
  /// replicate memories.
  package var memoriesPerSecond: UInt64 = 0
  /// How many clients follow events, and change nodes now and then.
  package var followers = 0
  /// The clients of the control state.
  package var commands = Commands()
  /// How long no command may be confirmed; `nil` when that is left open.
  package var orderedGap: TimeSpan?
  /// Other bounds on the time between acknowledged writes.
  var gapBounds: [GapBound] = []
  /// The longest time from a deadline to its settlement; `nil` when that is left open.
  var settleBound: TimeSpan?
  /// How many terms may have a leader in the first phase; `nil` when that is left open.
  package var leadersMax: Int?
  /// Within what time all nodes must know of a crash; `nil` when that is left open.
  package var detection: TimeSpan?
  /// Whether nobody alive may be taken for down.
  package var forbidsFalseDown = false
  /// The faults, in order of time.
  package var steps: [Step] = []
  /// Faults that the seed places.
  package var chaos = Chaos()
  /// How long after the last fault is over every node must hold the same.
  package var convergence = TimeSpan.seconds(10)

  /// The largest number of nodes.
  package static let nodesMax = 256
  /// The largest number of swarms.
  package static let swarmsMax = 8
  /// The longest duration.
  package static let durationMax = TimeSpan.seconds(3_600)

  /// A scenario of that name with nothing but defaults.
  package init(name: String) {
    self.name = name
  }

  /// What concerns a swarm besides `main`: the same clients, and the faults that are meant for it.
  func part(ofSwarm number: Int) -> Scenario {
    var part = self
    part.steps = steps.filter { $0.swarm == number }
    part.swarmCount = 1
    if number > 1 { part.movingHosts = nil }
    part.founderCount = part.movingHosts
    if part.movingHosts != nil { part.questions = nil }
    part.commands = Commands()
    part.memoriesPerSecond = 0
    part.chaos = Chaos()
    part.orderedGap = nil
    part.leadersMax = nil
    part.detection = nil
    return part
  }
}

/// From one length of time to another, both included.
package struct TimeRange: Hashable, Sendable {
  /// The shortest.
  package let shortest: TimeSpan
  /// The longest.
  package let longest: TimeSpan

  /// Joins the ends, in order.
  package init(_ shortest: TimeSpan, _ longest: TimeSpan) {
    precondition(shortest <= longest, "a range of time that ends before it starts")
    self.shortest = shortest
    self.longest = longest
  }

  /// A length within the range, each equally likely.
  func pick(_ random: inout Xoshiro256) -> TimeSpan {
    TimeSpan(nanoseconds: random.next(in: shortest.nanoseconds...longest.nanoseconds))
  }
}

/// Something that goes wrong, or ends.
package enum Fault: Hashable, Sendable {
  /// Nodes of different groups cannot reach each other; nodes in no group are not affected.
  case partition([[Int]])
  /// A node can reach nobody and nobody can reach it.
  case isolate(Int)
  /// The leader of the control log can reach nobody and nobody can reach it.
  case isolateLeader
  /// A node that does not lead, of the seed's choosing, can reach nobody.
  case isolateFollower
  /// The process of the leader of the control log is gone, and comes back after the time.
  case crashLeader(TimeSpan)
  /// The leader's process stands still.
  case pauseLeader(TimeSpan)
  /// Everything of the leader but its key is gone; it comes back after the time, in another life.
  case wipeLeader(TimeSpan)
  /// Messages from the leader to everybody are lost, or those from everybody to it.
  case cutLeader(isFromIt: Bool)
  /// Messages from the leader to everybody are held back, or those from everybody to it.
  case clogLeader(isFromIt: Bool, TimeSpan)
  /// The node's data is gone with its process; it comes back after the time, in another life.
  case wipe(Int, TimeSpan)
  /// A stored record of the control log is no longer what was written: the node's next start finds
  /// it, and it comes back in another life.
  case damage(Int)
  /// A sync of the control log fails: the node stops, and comes back after the time.
  case failSync(Int, TimeSpan)
  /// An operator says what a node is to be.
  case setRole(Int, String)
  /// An operator removes a node.
  case remove(Int)
  /// An operator has the leader hand over.
  case transfer
  /// Every node's operator consents to a change of the validators of blocks.
  case changeValidators(added: [Int], removed: [Int])
  /// The process is gone, and comes back after the time as one that joined by a snapshot: with the
  /// final state and its last block, and no block before.
  case rejoin(Int, TimeSpan)
  /// Messages one way are lost.
  case cut(from: Int, to: Int)
  /// Messages one way are held back until the time is over.
  case clog(from: Int, to: Int, TimeSpan)
  /// Every partition, isolation and cut ends.
  case heal
  /// The process and what its disk had not yet synced are gone.
  case crash(Int)
  /// The same, and it comes back after the time.
  case crashFor(Int, TimeSpan)
  /// The process ends, and comes back after the time with a program that knows all rules.
  case upgrade(Int, TimeSpan)
  /// A crashed node comes back with its disk.
  case start(Int)
  /// The process stands still, as after SIGSTOP.
  case pause(Int, TimeSpan)
  /// Every group commit takes that much longer, until the second time is over.
  case slowDisk(Int, latency: TimeSpan, TimeSpan)
  /// Every message takes that much longer, until the second time is over.
  case slowNetwork(delay: TimeSpan, TimeSpan)
  /// The wall clock jumps.
  case clockJump(Int, milliseconds: Int64)
  /// The node's key signs two different bundles for one place and shows them to different peers.
  case equivocate(Int, only: Int?)
  /// The node is sent everything a hostile peer could make up.
  case forge(Int)
}
