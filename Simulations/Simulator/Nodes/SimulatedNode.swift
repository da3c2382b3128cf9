internal import ControlCore
internal import BFTCore
internal import CoreKit
internal import Crypto
internal import MembershipCore
internal import MemoryCore
internal import NodeCore
internal import Primitives
internal import RaftCore
internal import Records

/// A node: its key, its disk, its clock and, while it runs, its core.
///
/// A class as the holder: a world asks its nodes for something all the time, and would copy them.
final class SimulatedNode {
  let index: Int
  /// The swarm, and the node of `main` in whose process it runs when it is another one.
  private let place: SwarmIndex
  private let host: SimulatedNode?
  let key: SigningKey
  let id: NodeID
  private(set) var epoch: Identifier<LaneEpoch>
  let coreSeed: UInt64
  var disk = SimulatedDisk()
  /// The disk of the control log.
  var controlDisk: SimulatedControlDisk
  /// The votes and the executed ledger; `nil` in a swarm without finality.
  var chain: SimulatedChain?

  /// The texts and keys of memories.
  var memoryStore = VolatileReplicaStore()
  /// What replicates them; `nil` while the process is not running, and without memories.
  var memories: SimulatedMemories?

  /// The core; `nil` while the process is not running. Read it by `withMachine`: it is large.
  private var machine: NodeMachine?
  private(set) var isAlive = false
  /// Whether it has joined the cluster and is not gone for good; only then can it start.
  var isPresent: Bool
  /// The validators whose messages the running process can check.
  var epochs: EpochValidators?
  var surplus = SurplusVotes()
  /// Counts the starts of the process: what belongs to an earlier life is void.
  var life: UInt64 = 0

  // The wall clock.
  var clockOffsetMilliseconds: Int64
  let driftMillionths: Int64

  // The loop.
  /// Events at hand for the next turn.
  var inbox: [NodeEvent] = []
  var isTurnPlanned = false
  /// Nothing happens before this instant.
  var pausedUntil: Instant {
    get { max(ownPause, host?.pausedUntil ?? .origin) }
    set { ownPause = newValue }
  }
  private var ownPause = Instant.origin
  var timerAt: Instant?
  /// Turns taken without time passing.
  var turnsAtOnce = 0
  var lastTurnAt = Instant.origin

  // Peers as the core knows them, by node.
  var peerIndexes: [PeerIndex?]
  var peersByIndex: [Int] = []
  /// Pulls under way: the driver's view.
  var pulls = SortedMap<UInt64, Int>()

  /// When each peer's host last said that nobody listens there.
  var hintedAt: [Instant]
  /// Whether the machine is gone with the process: then nobody hints.
  var isHostDown = false
  /// Whether the control log's disk is damaged: the next start finds that out.
  var isControlDamaged = false
  /// The highest rules that the program knows.
  var rules: UInt16
  /// The members that the file beside its key names, by index.
  var knownPeers: [Int] = []
  /// Whether the node only serves, and holds no control log.
  var isEdge = false

  // The disk's surroundings.
  var slowUntil = Instant.origin
  var slowLatency = TimeSpan.zero

  /// What the node has applied, restated from its batches.
  var view = AppliedView()
  /// The Raft configuration with which the current turn began.
  var configurationBeforeTurn: RaftConfiguration?
  /// Bundles that came by pulls in this life.
  var pulledBundles = 0
  /// Bundles that the core signed in this life.
  var bundlesSigned = 0

  /// The lane that the node writes.
  private(set) var lane: LaneID
  /// What it held before it joined again by a snapshot, beyond that snapshot.
  var rescued: [SignedBundle] = []
  /// The heads that were last compared, with their leaves.
  var heads: [LaneHead] = []
  var leaves: [Digest] = []

  /// The member of the control log that the node is in the life of its control disk.
  var memberID: RaftID { controlDisk.member.id }

  /// Starts the process with a core, or ends it.
  func setMachine(_ machine: consuming NodeMachine?) {
    isAlive = machine != nil
    self.machine = machine
  }

  /// Has the running process host another swarm than `main`.
  func begin(_ swarm: SwarmMachine, number: SwarmNumber?, at now: Moment) {
    isAlive = host?.withMachine { $0.host(swarm, as: place, number: number, at: now) } != nil
  }

  /// Whether the process is there that hosts the swarm; `main` brings its own.
  var isHosted: Bool { host?.isAlive ?? true }

  /// Lends the core to `body`; in place, since it is large.
  func withMachine<Result>(_ body: (inout NodeMachine) -> Result) -> Result? {
    guard isAlive else { return nil }
    if let host { return host.withMachine(body) }
    return machine?.lend(to: body)
  }

  /// Lends the core's part of the swarm to `body`.
  func withSwarm<Result>(_ body: (SwarmMachine) -> Result) -> Result? {
    withMachine { $0.lend(place) { body($0) } }
  }

  init(
    _ index: Int, _ scenario: Scenario, swarm: SwarmID, seed: UInt64, clocks: inout Xoshiro256,
    place: SwarmIndex, host: SimulatedNode?
  ) {
    self.index = index
    self.place = place
    self.host = host
    rules = scenario.outdated.contains(index) ? scenario.rules : ProtocolVersion.latest
    var random = Xoshiro256(seed: seed, purpose: "node \(index)")
    key = SigningKey(
      seed: Digest(words: random.next(), random.next(), random.next(), random.next()))
    id = NodeID(key: key.publicKey)
    isPresent = index < scenario.founderCount ?? .max
    controlDisk = SimulatedControlDisk(RaftMember(node: id, incarnation: isPresent ? 0 : 1))
    epoch = Identifier(high: random.next(), low: random.next())
    lane = LaneID(node: id, epoch: epoch, swarm: swarm)
    coreSeed = random.next()
    peerIndexes = Array(repeating: nil, count: scenario.nodeCount)
    hintedAt = Array(repeating: .origin, count: scenario.nodeCount)
    let skew = scenario.clockSkew.nanoseconds / 1_000_000
    clockOffsetMilliseconds = Int64(clocks.next(in: 0...(2 * skew))) - Int64(skew)
    let drift = scenario.clockDriftMillionths
    driftMillionths = Int64(clocks.next(in: 0...(2 * drift))) - Int64(drift)
  }

  /// Begins another lane, as a node does whose lanes were made again.
  func renewLane(_ epoch: Identifier<LaneEpoch>, in swarm: SwarmID) {
    self.epoch = epoch
    lane = LaneID(node: id, epoch: epoch, swarm: swarm)
  }

  /// What the node says of itself to other members.
  func attributes(knowing rules: UInt16) -> MemberAttributes {
    guard
      let attributes = MemberAttributes(
        address: "node \(index)", apiAddress: "", region: "", zone: "", role: .voter,
        protocolVersion: rules)
    else { preconditionFailure("the name of node \(index) exceeds its limit") }
    return attributes
  }

  /// What the node's wall clock shows, in milliseconds since 1970.
  func wallMilliseconds(at now: Instant) -> UInt64 {
    if let host { return host.wallMilliseconds(at: now) }
    let elapsed = Int64(now.nanoseconds / 1_000_000)
    let start: Int64 = 1_700_000_000_000
    return UInt64(
      start + elapsed + elapsed * driftMillionths / 1_000_000 + clockOffsetMilliseconds)
  }

  /// Both clocks.
  func moment(at now: Instant) -> Moment {
    Moment(instant: now, wallMilliseconds: wallMilliseconds(at: now))
  }
}

extension NodeMachine {
  /// Lends itself, in place: what optional chaining can do and unwrapping cannot.
  fileprivate mutating func lend<Result>(to body: (inout NodeMachine) -> Result) -> Result {
    body(&self)
  }
}

/// What a node has applied, kept apart from the core and fed by its batches: numbers, digests and
/// times per lane.
struct AppliedView {
  struct Lane {
    var lastTime = HybridTime.zero
    var lastSequence: UInt64 = 0
    var digest = Digest.zero
    var times: [HybridTime] = []

    var number: UInt64 { UInt64(times.count) }

    mutating func take(_ bundle: SignedBundle) {
      lastTime = bundle.header.lastTime
      lastSequence = bundle.header.lastSequence
      digest = bundle.digest
      times.append(bundle.header.lastTime)
    }
  }

  var lanes = SortedMap<LaneID, Lane>()
  var frozen: Set<LaneID> = []
  /// How far gossip had delivered each lane when it froze it: the tables may still be behind that.
  var deliveredAtFreezing = Frontier()

  mutating func take(_ bundle: SignedBundle) {
    lanes[bundle.header.lane, default: Lane()].take(bundle)
  }
}
