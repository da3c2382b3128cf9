import CoreKit
import MemoryCore
import Operations
import Primitives
import Records
import Testing

/// Replication cores over a network with a fixed latency. One shared log stands in for the lanes.
struct ReplicaCluster {
  struct Node {
    let id: NodeID
    var core: MemoryReplication
    var store = VolatileReplicaStore()
    /// The number of log entries that the node has applied.
    var applied = 0
    /// Incremented by each restart, so that no response reaches a later process.
    var incarnation = 0
    var isUp = true
    var isMember = true
    var isEdge = false
    var isCaughtUp = true
    var receivesLog = true
    /// Whether the node drops all requests although it counts as reachable.
    var isSilent = false
    var labels: [String] = []
    /// The nodes that this node believes to be edges, if its view is wrong.
    var believedEdges: Set<Int>?
  }

  private enum Message {
    case request(id: UInt64, incarnation: Int, ReplicaRequest, from: Int, to: Int)
    case response(id: UInt64, incarnation: Int, [UInt8]?, to: Int)
  }

  static let owner = AgentID(high: 1, low: 1)
  static let orphanGrace = TimeSpan.seconds(20)
  private static let latency = TimeSpan.milliseconds(10)

  var nodes: [Node]
  var random: Xoshiro256
  /// The fraction of messages that are lost.
  var loss = Ratio.zero
  private(set) var now = Instant.origin + .seconds(1)
  private(set) var log: [(operation: MemoryOperation, stamp: OperationStamp)] = []
  private(set) var requestCount = 0
  private var messages: [Message] = []
  private var outcomes: [UInt64: ReplicaOutcome] = [:]
  private var lastID: UInt64 = 0

  init(_ count: Int, seed: UInt64 = 1) throws {
    random = Xoshiro256(seed: seed)
    nodes = (0..<count).map { index in
      let id = NodeID(key: Digest(words: UInt64(index + 1), 0, 0, 0))
      return Node(id: id, core: MemoryReplication(node: id, orphanGrace: Self.orphanGrace))
    }
    try run(.milliseconds(100))
  }

  private static func lane(_ index: Int) -> LaneID {
    LaneID(digest: Digest(words: UInt64(index + 1), 1, 0, 0))
  }

  // MARK: Test actions

  /// Restarts a node; with `wiping`, on an empty disk.
  mutating func restart(_ index: Int, wiping: Bool = false) {
    nodes[index].store.crash()
    if wiping { (nodes[index].store, nodes[index].applied) = (VolatileReplicaStore(), 0) }
    nodes[index].core = MemoryReplication(node: nodes[index].id, orphanGrace: Self.orphanGrace)
    for (operation, stamp) in log[..<nodes[index].applied] where operation.memory == nil {
      nodes[index].core.apply(operation, at: stamp)
    }
    nodes[index].incarnation += 1
    nodes[index].isUp = true
  }

  mutating func append(_ operation: MemoryOperation, by index: Int = 0) {
    let number = UInt64(log.count + 1)
    let time = HybridTime(milliseconds: number, counter: 0)
    log.append(
      (operation, OperationStamp(time: time, lane: Self.lane(index), number: number, index: 0)))
  }

  /// Creates a space whose key is on all its replicas.
  mutating func makeSpace(replicaCount: UInt8 = 0, label: String = "") throws -> SpaceID {
    let space = SpaceID(high: 7, low: random.next())
    let creator = try #require(nodes.firstIndex { $0.isUp && $0.isMember })
    let key = try key(of: space, at: creator, renewing: true)
    append(
      .describe(
        SpaceDescription(
          agent: Self.owner, space: space, name: "notes", readers: .owner, label: label,
          replicas: replicaCount, key: key.publicKey)))
    try run(.seconds(1))
    return space
  }

  mutating func key(of space: SpaceID, at index: Int, renewing: Bool) throws -> WriteKey {
    let (core, seed) = (nodes[index].core, Digest(words: random.next(), 1, 2, 3))
    return try core.writeKey(of: space, renewing: renewing, store: &nodes[index].store) { seed }
  }

  /// Replicates a text as the service does, and returns the operations that may then be written;
  /// `nil` if the write is rejected.
  mutating func replicate(
    in space: SpaceID, at index: Int, isQuorum: Bool = true, named name: MemoryID? = nil,
    by agent: AgentID = owner, expiring: UInt64 = 0
  ) throws -> (card: MemoryMetadata, announcement: MemoryOperation?)? {
    lastID += 1
    let memory = name ?? MemoryID(high: 5, low: lastID)
    for renewing in [false, true] {
      lastID += 1
      let key = try key(of: space, at: index, renewing: renewing)
      let text = VolatileReplicaStore.text(
        memory, in: space, to: key.publicKey, body: MemoryID(high: 0, low: lastID).bytes)
      var (node, effects) = (nodes[index], ReplicationEffects())
      let batch = try node.core.stage([text], in: space, store: &node.store, into: &effects)
      nodes[index] = node
      let id = lastID
      let write = ReplicaWrite(
        id: id, batch: batch, isQuorum: isQuorum, deadline: now + .seconds(5))
      try step(index, .write(write))
      for _ in 0..<600 where outcomes[id] == nil { try run(Self.latency) }
      switch try #require(outcomes[id]) {
      case .needsKey: continue
      case .unavailable: return nil
      case .replicated:
        let card = MemoryMetadata(
          agent: agent, space: space, memory: memory, form: .fact, expiresMilliseconds: expiring,
          digest: text.digest, byteCount: UInt32(text.bytes.count))
        return (card, nodes[index].core.announcement(of: key, in: space, by: agent))
      }
    }
    return nil
  }

  /// Writes a memory; `nil` if that is rejected.
  mutating func tryWrite(
    in space: SpaceID, at index: Int, isQuorum: Bool = true, by agent: AgentID = owner
  ) throws -> MemoryMetadata? {
    guard let result = try replicate(in: space, at: index, isQuorum: isQuorum, by: agent) else {
      return nil
    }
    if let announcement = result.announcement { append(announcement, by: index) }
    append(.remember(result.card), by: index)
    return result.card
  }

  @discardableResult
  mutating func write(
    in space: SpaceID, at index: Int, isQuorum: Bool = true, by agent: AgentID = owner
  ) throws -> MemoryMetadata {
    let card = try tryWrite(in: space, at: index, isQuorum: isQuorum, by: agent)
    return try #require(card)
  }

  /// Runs only until a node's status satisfies the predicate.
  mutating func wait(for index: Int, _ predicate: (ReplicaStatus) -> Bool = \.isReady) throws {
    for _ in 0..<20_000 {
      try run(Self.latency)
      if predicate(nodes[index].core.status) { return }
    }
    Issue.record("node \(index) stays at \(nodes[index].core.status)")
  }

  // MARK: Test queries

  func replicas(of space: SpaceID) -> [Int] {
    let replicaIDs = nodes.first { $0.isUp && $0.isMember }?.core.replicaSet(of: space) ?? []
    return replicaIDs.compactMap { id in nodes.firstIndex { $0.id == id } }
  }

  func others(than excluded: [Int]) -> [Int] { nodes.indices.filter { !excluded.contains($0) } }

  /// The members that can read a memory from their own disk, ascending.
  func readers(of card: MemoryMetadata) -> [Int] {
    nodes.indices.filter { nodes[$0].isMember && nodes[$0].store.canRead(card) }
  }

  func status(_ index: Int) -> ReplicaStatus { nodes[index].core.status }

  // MARK: Simulation

  mutating func run(_ duration: TimeSpan) throws {
    let end = now + duration
    while now < end {
      now = now + Self.latency
      for index in nodes.indices where isRunning(index) { try advance(index) }
      let due = messages
      messages = []
      for message in due where !random.chance(loss) { try deliver(message) }
    }
  }

  /// Advances the clock without running any node.
  mutating func skip(_ duration: TimeSpan) { now = now + duration }

  private func isRunning(_ index: Int) -> Bool { nodes[index].isUp && nodes[index].isMember }

  private mutating func advance(_ index: Int) throws {
    let hasFacts = nodes[index].receivesLog && nodes[index].applied < log.count
    if hasFacts {
      for (operation, stamp) in log[nodes[index].applied...] {
        nodes[index].store.append(operation, at: stamp)
        if operation.memory == nil { nodes[index].core.apply(operation, at: stamp) }
      }
      nodes[index].applied = log.count
    }
    let view = view(of: index)
    if hasFacts || view != nodes[index].core.view || nodes[index].core.nextDeadline <= now {
      try step(index, .cluster(view))
    }
  }

  private func view(of index: Int) -> ReplicaView {
    let members = nodes.indices.filter { nodes[$0].isMember }.map { other in
      ReplicaMember(
        node: nodes[other].id, lanes: [Self.lane(other)],
        isEdge: nodes[index].believedEdges?.contains(other) ?? nodes[other].isEdge,
        isReachable: nodes[other].isUp)
    }
    let isComplete = members.allSatisfy(\.isReachable) && nodes[index].receivesLog
    let second = Instant(nanoseconds: now.nanoseconds / 1_000_000_000 * 1_000_000_000)
    return ReplicaView(
      members: members, ownLane: Self.lane(index), labels: nodes[index].labels,
      isCaughtUp: nodes[index].isCaughtUp,
      completeAsOf: isComplete ? second : nodes[index].core.view.completeAsOf)
  }

  private mutating func deliver(_ message: Message) throws {
    switch message {
    case .request(let id, let incarnation, let request, let sender, let receiver):
      guard !nodes[receiver].isSilent else { return }
      let effects =
        isRunning(receiver) ? try step(receiver, .request(0, request, from: nodes[sender].id)) : nil
      let body = effects?.responses.first?.body
      messages.append(.response(id: id, incarnation: incarnation, body, to: sender))
    case .response(let id, let incarnation, let body, let receiver):
      guard isRunning(receiver), nodes[receiver].incarnation == incarnation else { return }
      try step(receiver, .response(id, body))
    }
  }

  @discardableResult
  mutating func step(_ index: Int, _ event: ReplicationEvent) throws -> ReplicationEffects {
    var (node, effects) = (nodes[index], ReplicationEffects())
    let moment = Moment(instant: now, wallMilliseconds: now.nanoseconds / 1_000_000)
    try node.core.handle(event, at: moment, store: &node.store, into: &effects)
    node.store.sync()
    nodes[index] = node
    for (id, member, request) in effects.requests {
      let receiver = try #require(nodes.firstIndex { $0.id == member })
      messages.append(
        .request(id: id, incarnation: node.incarnation, request, from: index, to: receiver))
      requestCount += 1
    }
    for (write, outcome) in effects.outcomes { outcomes[write] = outcome }
    for operation in effects.operations { append(operation, by: index) }
    return effects
  }
}
