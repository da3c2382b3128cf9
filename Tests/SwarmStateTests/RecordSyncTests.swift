import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Swarms of two hosts each that write one register and sync it, with delays everywhere.
private struct SyncGraph {
  typealias Snapshot = (writes: [RecordVersion], superseded: [RecordDot])
  static let name = RecordName(collection: "c", key: "k")
  static let agent = AgentID(high: 1, low: 1)

  var hosts: [Run]
  /// Operations on their way to each host from the other one of its swarm.
  private var gossip: [[StampedOperation]]
  private var copies: [[StampedOperation]]
  private(set) var time: UInt64 = 0
  /// The writes of clients that no other has seen: the reference model.
  private(set) var frontier: Set<RecordDot> = []

  init(swarms: Int, policy: CollectionPolicy) {
    hosts = Array(repeating: Run([]), count: 2 * swarms)
    gossip = hosts.map { _ in [] }
    copies = gossip
    for host in hosts.indices {
      submit(.define(CollectionDefinition(name: "c", policy: policy, agent: Self.agent)), at: host)
    }
  }

  func record(at host: Int) -> RecordSummary? { hosts[host].tables.record(Self.name.record) }

  func snapshot(of host: Int) -> Snapshot {
    (record(at: host)?.writes ?? [], hosts[host].tables.supersededDots(of: Self.name.record))
  }

  mutating func write(at host: Int, priority: UInt8) {
    let context = record(at: host)?.causalContext ?? []
    frontier.subtract(context)
    frontier.insert(change(at: host, priority: priority, context, origin: nil))
  }

  mutating func merge(_ source: Snapshot, at host: Int) {
    for (index, context) in hosts[host].tables.copies(
      merging: source.writes.map(\.dot), superseded: source.superseded, into: Self.name.record)
    {
      let write = source.writes[index]
      _ = change(at: host, priority: write.priority, context, origin: write.dot)
    }
  }

  mutating func deliver(to host: Int) {
    // Copies come last, as if they had been postponed, and twice.
    let (operations, late) = (exchange(&gossip[host], with: []), exchange(&copies[host], with: []))
    for operation in operations + late + late { hosts[host].apply(operation) }
  }

  private mutating func change(
    at host: Int, priority: UInt8, _ context: [RecordDot], origin: RecordDot?
  ) -> RecordDot {
    let action: RecordAction =
      priority == 1
      ? .delete(priority: 1, observed: context)
      : .put(value: "1", priority: priority, observed: context)
    var change = RecordChange(name: Self.name, agent: Self.agent, request: nil, action: action)
    change.origin = origin
    return submit(.change(change), at: host)
  }

  @discardableResult private mutating func submit(_ operation: SwarmOperation, at host: Int)
    -> RecordDot
  {
    time += 1
    let lane = LaneID(digest: Digest(words: UInt64(host), 0, 0, 1))
    let stamp = OperationStamp(time: HybridTime(raw: time), lane: lane, number: time, index: 0)
    hosts[host].apply(StampedOperation(operation, at: stamp))
    if case .change(let change) = operation, change.origin != nil {
      copies[host ^ 1].append(StampedOperation(operation, at: stamp))
    } else {
      gossip[host ^ 1].append(StampedOperation(operation, at: stamp))
    }
    return RecordDot(lane: lane, time: stamp.time)
  }
}

struct RecordSyncTests {
  @Test(arguments: UInt64(0)..<60)
  func `random sync graphs converge to the last writes, and then copy nothing`(seed: UInt64) throws
  {
    var random = Xoshiro256(seed: seed, purpose: "sync graphs")
    let (count, policies) = (
      2 + random.next(below: 4), [CollectionPolicy.lastWriter, .priority, .siblings]
    )
    var graph = SyncGraph(swarms: count, policy: policies[random.next(below: 3)])
    var edges = (0..<count).map { ($0, ($0 + 1) % count) }
    for _ in 0..<random.next(below: 5) {
      edges.append((random.next(below: count), random.next(below: count)))
    }
    var inFlight: [(source: SyncGraph.Snapshot, target: Int)] = []
    graph.write(at: 0, priority: 9)
    for _ in 0..<150 {
      let (host, edge) = (random.next(below: 2 * count), edges[random.next(below: edges.count)])
      switch random.next(below: 6) {
      case 0: graph.write(at: host, priority: UInt8(random.next(below: 4)))
      case 1: graph.deliver(to: host)
      case 2, 3: inFlight.append((graph.snapshot(of: 2 * edge.0 + host % 2), edge.1))
      default:
        guard !inFlight.isEmpty else { continue }
        let sync = inFlight.remove(at: random.next(below: inFlight.count))
        graph.merge(sync.source, at: 2 * sync.target + host % 2)
      }
    }
    var lastRound: UInt64 = 0
    for _ in 0..<3 {
      lastRound = graph.time
      for host in graph.hosts.indices { graph.deliver(to: host) }
      for (source, target) in edges { graph.merge(graph.snapshot(of: 2 * source), at: 2 * target) }
    }
    for sync in inFlight { graph.merge(sync.source, at: 2 * sync.target + 1) }
    #expect(graph.time == lastRound)
    for (index, host) in graph.hosts.enumerated() {
      let record = try #require(graph.record(at: index))
      #expect(record.writes.map(\.dot) == graph.frontier.sorted { $0.time < $1.time })
      #expect(host.tables.rowsHash == graph.hosts[index ^ 1].tables.rowsHash)
      var restored = LiveTables()
      for row in host.stored.values { try restored.restore(row) }
      #expect(restored.record(record.record) == record)
      let occupied = record.writes.allSatisfy(\.isDelete) ? 0 : 1
      #expect([restored, host.tables].map(\.occupiedRecordCount) == [occupied, occupied])
    }
  }
}
