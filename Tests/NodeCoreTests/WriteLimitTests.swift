import ControlCore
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
private struct Swarm {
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

  init(_ count: Int, writesPerMinute: UInt64) throws {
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
          at: Moment(instant: .origin, wallMilliseconds: Swarm.start)))
    }
    (view.members, view.voterSets, view.changes) = (nodes.sorted(), [nodes], 1)
    view.rules = ProtocolVersion.known
    try limit(to: writesPerMinute)
    for from in 0..<count {
      for to in 0..<count where to != from {
        try handle(.connected(peer(from, to), nodes[to]), at: from)
      }
    }
    try exchange()
  }

  var now: UInt64 { Swarm.start + milliseconds }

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
  private mutating func handle(_ event: SwarmEvent, at index: Int) throws {
    var effects = SwarmEffects()
    let moment = Moment(
      instant: .origin + .milliseconds(milliseconds), wallMilliseconds: Swarm.start + milliseconds)
    machines[index].handle(event, at: moment, into: &effects)
    #expect(machines[index].brokenInvariant == nil)
    if let batch = effects.batch { try handle(.durable(through: batch.sequence), at: index) }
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

  /// Writes as often as a node lets an agent, at most so many times; gives how often that was.
  mutating func write(
    _ count: Int, by agent: AgentID = WriteLimitTests.agent, at index: Int
  ) throws -> Int {
    for done in 0..<count {
      if let allowance = machines[index].writeAllowance(of: agent, at: now), allowance.room == 0 {
        return done
      }
      lastWrite += 1
      let operation = SwarmOperation.define(
        CollectionDefinition(name: "c\(lastWrite)", policy: .counter, agent: agent))
      try handle(
        .submit(
          WriteID(lastWrite), operations: [operation.encoded], level: .local,
          deadline: .origin + .seconds(600), by: agent), at: index)
    }
    return count
  }
}

/// What agents may write in a cluster, whichever nodes they talk to.
@Suite struct WriteLimitTests {
  fileprivate static let agent = AgentID(high: 1, low: 1)
  /// What an agent without a record may write when an operator allows ten.
  private static let limit = 18

  @Test(arguments: [1, 3])
  func `writes over all nodes are held to the same limit as at one`(entrances: Int) throws {
    var swarm = try Swarm(3, writesPerMinute: 10)
    var written = 0
    for attempt in 0..<60 {
      written += try swarm.write(1, at: attempt % entrances)
      try swarm.exchange()
    }
    #expect(written == WriteLimitTests.limit)
    #expect(swarm.machines.allSatisfy { $0.tables.counts.collections == WriteLimitTests.limit })
    let rooms = swarm.machines.map {
      $0.writeAllowance(of: WriteLimitTests.agent, at: swarm.now)?.room
    }
    #expect(rooms == [0, 0, 0])
    let other = try swarm.write(1, by: AgentID(high: 1, low: 2), at: 0)
    #expect(other == 1)
    try swarm.pass(milliseconds: 60_000)
    let later = try swarm.write(60, at: 2)
    #expect(later == WriteLimitTests.limit)
  }

  @Test func `only what is on its way between nodes exceeds it`() throws {
    var swarm = try Swarm(3, writesPerMinute: 10)
    // No node has written anything yet, nor heard of the others.
    for index in 0..<3 {
      let written = try swarm.write(60, at: index)
      #expect(written == WriteLimitTests.limit)
    }
    try swarm.exchange()
    for index in 0..<3 {
      let allowance = swarm.machines[index].writeAllowance(of: WriteLimitTests.agent, at: swarm.now)
      #expect(allowance?.counted == UInt64(3 * WriteLimitTests.limit))
      let more = try swarm.write(1, at: index)
      #expect(more == 0)
    }
  }

  @Test func `in a partition each side counts what it sees, and without a limit nobody does`()
    throws
  {
    var swarm = try Swarm(3, writesPerMinute: 10)
    swarm.apart = [0]
    var written = [0, 0, 0]
    for attempt in 0..<90 {
      written[attempt % 3] += try swarm.write(1, at: attempt % 3)
      try swarm.exchange()
    }
    #expect(written[0] == WriteLimitTests.limit)
    #expect(written[1] + written[2] == WriteLimitTests.limit)
    try swarm.limit(to: 0)
    for index in 0..<3 {
      let more = try swarm.write(100, at: index)
      #expect(more == 100)
    }
  }

  @Test func `every node follows the setting`() throws {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    let entrance = (leader + 1) % 3
    func limits() -> [UInt64] {
      cluster.machines.map { $0.swarms[0].tables.recentWrites.perMinute }
    }
    // Before its rules everybody passes over it.
    cluster.submit(1, .setSetting(.writesPerMinute, value: 60), at: entrance, patience: 100)
    cluster.advance(milliseconds: 200)
    #expect(cluster.replies[1] == .unknown)
    #expect(limits() == [0, 0, 0])
    cluster.submit(2, .setSetting(.rules, value: UInt64(ProtocolVersion.known)), at: leader)
    for (number, value) in [60, 0].enumerated() as EnumeratedSequence<[UInt64]> {
      cluster.submit(UInt64(3 + number), .setSetting(.writesPerMinute, value: value), at: entrance)
      cluster.advance(milliseconds: 200)
      #expect(limits() == [value, value, value])
    }
  }
}
