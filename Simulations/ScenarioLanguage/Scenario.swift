package import Primitives
internal import Records

/// The specification of a simulation: a cluster, its environment, its clients and its faults.
///
/// `ScenarioLanguage` describes runs and executes none, so that the simulator and drills can share
/// it. Nodes are counted from 0 here and from 1 in the text form; see
/// `docs/reference/scenarios.md`.
package struct Scenario: Sendable {
  /// Network conditions.
  package struct Network: Sendable {
    /// The range of message latency.
    package var delay = TimeRange(.milliseconds(1), .milliseconds(10))
    /// The minimum latency between specific pairs of nodes, lower index first, with up to 10%
    /// jitter. Other pairs use `delay`.
    package var distances: [(low: Int, high: Int, delay: TimeSpan)] = []
    /// The message loss rate.
    package var lossMillionths: UInt64 = 0
    /// The message duplication rate.
    package var duplicateMillionths: UInt64 = 0
    /// The datagram loss rate, if higher than the message loss rate.
    package var datagramLossMillionths: UInt64 = 0
    /// Whether the scenario specifies network conditions. If not, drills leave their network
    /// unchanged.
    package var isExplicit = false

    package init() {}
  }

  /// The clients that write to lanes.
  package struct Clients: Sendable {
    package var count = 4
    /// The total rate of all clients.
    package var writesPerSecond: UInt64 = 40
    /// The share of non-`final` writes at `quorum`.
    package var quorumMillionths: UInt64 = 500_000
    /// The share of writes at `final`.
    package var finalMillionths: UInt64 = 0
    /// Whether all clients use a long timeout, and none gives up early.
    package var usesLongTimeout = false
  }

  /// The way in which agents answer short-deadline questions.
  package enum AnswerPattern: Sendable {
    /// All answers agree.
    case unanimous
    /// Some answers dissent, and some arrive just before the deadline.
    case disputed
    /// All answers agree, and are hidden until the question ends (commit-reveal).
    case hidden
  }

  /// The control plane clients.
  package struct Commands: Sendable {
    package var count = 0
    /// The total operation rate of all clients.
    package var perSecond: UInt64 = 50
    /// The number of keys.
    package var keys = 5
    /// The number of additional clients that acquire locks with leases.
    package var lockers = 0
    /// The number of additional clients that watch the keys.
    package var watchers = 0
  }

  /// The counts of faults whose times and targets the seed chooses.
  package struct Chaos: Equatable, Sendable {
    /// Crashes followed by a restart.
    package var crashes = 0
    /// Partitions that heal.
    package var partitions = 0
    /// One-way cuts that heal.
    package var cuts = 0
    /// Temporary process pauses.
    package var pauses = 0
    /// Temporary disk slowdowns.
    package var slowDisks = 0
    package var leaderCrashes = 0
    /// Temporary isolations of the leader.
    package var leaderIsolations = 0
    package var leaderPauses = 0
    /// Leadership transfers.
    package var transfers = 0
    /// Disk wipes followed by a restart.
    package var wipes = 0
    /// Raft log corruptions, detected after a crash.
    package var corruptions = 0
    /// Failed Raft log syncs.
    package var syncFailures = 0
    /// Temporary demotions of a voter to learner.
    package var roleChanges = 0

    package init() {}
  }

  /// A scheduled fault.
  package struct Step: Sendable {
    /// The time since the start of the run.
    package var at: Instant
    package var fault: Fault
    /// The target swarm; 0 for `main` or whole nodes.
    package var swarm = 0
    /// Whether the step ends in `if safe`: it is skipped if it would exceed the guarantees, or if
    /// earlier faults prevent it. Any other step must be injected for the run to pass.
    package var isOptional = false
  }

  /// A named group of nodes.
  package struct Region: Equatable, Sendable {
    package let name: String
    package let nodes: [Int]
  }

  package var name: String
  /// The number of nodes, 1 to `nodesMax`.
  package var nodeCount = 5
  /// The regions, which share no node.
  package var regions: [Region] = []
  /// The number of initial members, if the others join later.
  package var founderCount: Int?
  /// Whether an operator drives the run. Nodes then announce themselves, and connect only with
  /// members that they know of.
  package var isOperated = false
  /// Whether nodes make snapshots of the final state although they keep all history.
  package var makesSnapshots = false
  /// The number of swarms that the nodes host, each with its own clients.
  package var swarmCount = 1
  /// The number of hosts of the second swarm, if it moves between nodes.
  package var movingHosts: Int?
  /// The duration of the fault phase, in which clients write.
  package var duration = TimeSpan.seconds(10)
  package var network = Network()
  /// The latency of a group commit.
  package var diskLatency = TimeRange(.milliseconds(1), .milliseconds(5))
  /// The share of Raft group commits around whose end the process crashes.
  package var crashPointMillionths: UInt64 = 0
  /// The maximum initial wall clock offset, in either direction.
  package var clockSkew = TimeSpan.zero
  /// The maximum wall clock drift, in either direction.
  package var clockDriftMillionths: UInt64 = 0
  /// Blocks per epoch; `nil` for a swarm without finality.
  package var epochLength: UInt64?
  /// The number of founders that validate, counting from the first.
  package var validatorsMax = Int.max
  /// The file's statements, to distinguish explicit values from defaults.
  package var statements: [String] = []
  /// The cluster's initial protocol version.
  package var protocolVersion = ProtocolVersion.latest
  /// Nodes whose binary supports only the initial version until it is upgraded.
  package var outdated: [Int] = []
  /// The history retention, and the extra retention for bundles that some node lacks; `nil`
  /// disables pruning.
  package var pruning: (keep: TimeSpan, absence: TimeSpan)?
  /// The age at which settled questions expire. Setting it adds a retention workload.
  package var retentionSeconds: UInt64?
  /// Whether retention also covers requests and deleted memories, and the operator erases data.
  package var purges = false
  /// Whether every node spreads its bundles through relays.
  package var usesRelays = false
  /// The clients that write to lanes.
  package var clients = Clients()
  /// The interval, deadline and answer pattern of short-deadline questions; `nil` for none.
  package var questions: (period: TimeSpan, deadline: TimeSpan, answers: AnswerPattern)?
  /// Whether clients also ask short-deadline questions, and answer, resolve and register late.
  package var hasLateOperations = false
  /// The rate of memory writes, deletions and erasures; 0 disables memory replication.
  package var memoriesPerSecond: UInt64 = 0
  /// The number of event subscribers, which occasionally switch nodes.
  package var subscribers = 0
  /// The control plane clients.
  package var commands = Commands()
  /// The time between two probes of a node at one level.
  package var probeInterval = TimeSpan.milliseconds(250)
  /// Whether connected healthy nodes that form a level's quorum must serve it in every phase.
  package var expectsProgress = false
  /// Whether a health condition at the end that the faults do not explain is a violation.
  package var expectsHealth = false
  /// The longest allowed time without an acknowledged command; `nil` for no bound.
  package var orderedGap: TimeSpan?
  /// Other bounds on the time between acknowledged writes.
  var gapBounds: [GapBound] = []
  /// The longest allowed time from a deadline to its settlement; `nil` for no bound.
  var settleBound: TimeSpan?
  /// The limit on terms with a leader in the fault phase; `nil` for no bound.
  package var leadersMax: Int?
  /// The time within which all nodes must detect a crash; `nil` for no bound.
  package var detection: TimeSpan?
  /// Whether marking a live node as down is a violation.
  package var forbidsFalseDown = false
  /// The faults, in order of time.
  package var steps: [Step] = []
  /// The statements that need the whole-node simulator.
  package var full = Full()
  /// Random faults.
  package var chaos = Chaos()
  /// The time after the fault phase within which all nodes must converge.
  package var convergence = TimeSpan.seconds(10)

  package static let nodesMax = 256
  package static let swarmsMax = 8
  package static let durationMax = TimeSpan.seconds(3_600)
  /// The time for which a fault that targets the leader waits for one.
  package static let leaderTimeout = TimeSpan.seconds(5)

  package init(name: String) {
    self.name = name
  }

  /// Returns the scenario of a swarm other than `main`: the same clients, and the faults that
  /// target it.
  package func part(ofSwarm number: Int) -> Scenario {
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

/// A closed range of durations.
package struct TimeRange: Hashable, Sendable {
  package let shortest: TimeSpan
  package let longest: TimeSpan

  /// Requires `shortest <= longest`.
  package init(_ shortest: TimeSpan, _ longest: TimeSpan) {
    precondition(shortest <= longest, "a range of time that ends before it starts")
    self.shortest = shortest
    self.longest = longest
  }

  /// Returns a uniformly random duration in the range.
  package func pick(_ random: inout Xoshiro256) -> TimeSpan {
    TimeSpan(nanoseconds: random.next(in: shortest.nanoseconds...longest.nanoseconds))
  }
}
