import CoreKit
import Crypto
import GossipCore
import NodeCore
import Operations
import Primitives
import Records
import SwarmState
import Testing
import Wire

/// Some nodes of one swarm: what one has on its disk is at the others at once, unless they are
/// parted.
struct SwarmRig {
  private static let start: UInt64 = 1_700_000_000_000

  private(set) var machines: [SwarmMachine] = []
  private let nodes: [NodeID]
  private var view = ClusterView()
  private var lastWrite: UInt64 = 0
  private var milliseconds: UInt64 = 0
  /// What was said and not heard yet.
  private var mail: [(to: Int, event: SwarmEvent)] = []
  /// Nodes that reach only each other.
  var apart: Set<Int> = []
  /// The duration of a sync, which `tick` ends.
  var syncMilliseconds: UInt64 = 0
  private(set) var syncs: [(node: Int, batch: UInt64, end: UInt64)] = []
  /// The writes that have reached their level.
  private(set) var answered: Set<WriteID> = []

  init(_ count: Int, writesPerMinute: UInt64 = 0, rules: UInt16 = ProtocolVersion.latest) throws {
    let cluster = ClusterID(digest: .zero)
    let keys = (1...UInt64(count)).map { SigningKey(seed: Digest(words: 3, 3, 3, $0)) }
    nodes = keys.map { NodeID(key: $0.publicKey) }
    for (number, key) in keys.enumerated() {
      let configuration = SwarmConfiguration(
        key: key, epoch: Identifier(high: 1, low: UInt64(number)), cluster: cluster,
        swarm: SwarmID(named: "tests", in: cluster), seed: UInt64(number))
      machines.append(
        try SwarmMachine(
          configuration, recovery: SwarmRecovery(),
          at: Moment(instant: .origin, wallMilliseconds: Self.start)))
    }
    (view.members, view.voterSets, view.changes) = (nodes.sorted(), [nodes], 1)
    view.rules = rules
    try limit(to: writesPerMinute)
    for from in 0..<count {
      for to in 0..<count where to != from {
        try handle(.connected(peer(from, to), nodes[to]), at: from)
      }
    }
    try exchange()
  }

  var now: UInt64 { Self.start + milliseconds }

  /// The index by which `from` knows `to`.
  private func peer(_ from: Int, _ to: Int) -> PeerIndex {
    PeerIndex(UInt16(to < from ? to : to - 1))
  }

  mutating func limit(to writesPerMinute: UInt64) throws {
    view.writesPerMinute = writesPerMinute
    for index in machines.indices { try handle(.cluster(view), at: index) }
  }

  mutating func pass(milliseconds: UInt64) throws {
    self.milliseconds += milliseconds
    try exchange()
  }

  /// Gives a node an event, and notes what it says to those that it reaches.
  mutating func handle(_ event: SwarmEvent, at index: Int) throws {
    var effects = SwarmEffects()
    let moment = Moment(
      instant: .origin + .milliseconds(milliseconds), wallMilliseconds: Self.start + milliseconds)
    machines[index].handle(event, at: moment, into: &effects)
    #expect(machines[index].brokenInvariant == nil)
    for case .write(let write, .reached) in effects.notices { answered.insert(write) }
    if let batch = effects.batch {
      syncs.append((index, batch.sequence, milliseconds + syncMilliseconds))
      if syncMilliseconds == 0 { try handle(.durable(through: batch.sequence), at: index) }
    }
    for to in machines.indices where to != index && apart.contains(to) == apart.contains(index) {
      let (there, here) = (peer(index, to), peer(to, index))
      for send in effects.sends where send.peer == there {
        mail.append((to, .received(send.message, from: here)))
      }
      for push in effects.pushes where push.peers.contains(there) {
        let bundle = try #require(Verified(checking: try SignedBundle(decoding: push.bytes)))
        mail.append((to, .bundles([bundle], from: here, .pushed)))
      }
    }
  }

  /// Ends a turn at every node, and another one with what has come meanwhile.
  mutating func exchange() throws {
    for _ in 0..<2 {
      for index in machines.indices { try handle(.turnEnded, at: index) }
      while !mail.isEmpty {
        let (to, event) = mail.removeFirst()
        try handle(event, at: to)
      }
    }
  }

  /// Ends the present millisecond, and delivers the syncs and deadlines of the next.
  mutating func tick() throws {
    try exchange()
    milliseconds += 1
    for sync in syncs where sync.end == milliseconds {
      try handle(.durable(through: sync.batch), at: sync.node)
    }
    for index in machines.indices { try handle(.deadline, at: index) }
    try exchange()
  }

  @discardableResult mutating func submit(
    _ level: WriteLevel = .local, by agent: AgentID = AgentID(high: 1, low: 1), at index: Int = 0
  ) throws -> WriteID {
    lastWrite += 1
    let operation = SwarmOperation.define(
      CollectionDefinition(name: "c\(lastWrite)", policy: .counter, agent: agent))
    try handle(
      .submit(
        WriteID(lastWrite), operations: [operation.encoded], level: level,
        deadline: .origin + .seconds(600), by: agent), at: index)
    return WriteID(lastWrite)
  }
}
