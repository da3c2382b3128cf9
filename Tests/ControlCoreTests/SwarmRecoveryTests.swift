import ControlCore
import Primitives
import Records
import Testing

struct SwarmRecoveryTests {
  private var harness = StateHarness(protocolVersion: 8)

  /// Replaces a swarm with a successor, and returns that with the last state of the original.
  private mutating func refound(_ number: SwarmNumber) throws -> (ArchivedSwarm, SwarmRecord) {
    let old = try #require(harness.state.swarm(number))
    harness.apply(.swarm(number, .terminate(isForced: true, at: 1)))
    let bytes = try #require(harness.state.lastState(of: old.genesis)).snapshotBytes
    let state = try ControlState(snapshot: bytes, through: .max)
    var genesis = old.genesis
    genesis.base = GenesisBase(chain: old.chain, height: 1, root: .zero)
    harness.apply(.createSwarm(SwarmPlan(genesis, old.settings, adminDigest: old.adminDigest)))
    return (
      try #require(ArchivedSwarm(old.genesis, in: state)),
      try #require(harness.state.swarm(genesis))
    )
  }

  @Test mutating func `only a command for its ID releases a swarm's files`() throws {
    let number = harness.create("a")
    let genesis = try #require(harness.state.swarm(number)).genesis
    var reset = StateHarness(protocolVersion: 8)
    _ = (reset.create("b"), reset.create("a", hosts: [2]))
    #expect(!reset.state.hasReleased(genesis, from: node(1), since: number))
    #expect(!harness.state.hasReleased(genesis, from: node(4), since: 0))
    harness.apply(.swarm(number, .terminate(isForced: true, at: 1)))
    let restarted = try ControlState(snapshot: harness.state.snapshotBytes, through: .max)
    #expect(restarted.hasReleased(genesis, from: node(1), since: number))
  }

  @Test mutating func `evicting a majority takes every survivor, and keeps the intended size`() {
    let number = harness.create("a", hosts: [1, 2, 3, 4, 5])
    for host in 3...5 as ClosedRange<UInt64> {
      #expect(harness.apply(.swarm(number, .changeHost(node(host), .evict))) == .swarmsChanged)
    }
    #expect(
      harness.apply(.swarm(number, .changeHost(node(3), .add))) == .refused(.swarm(.hostsChanging)))
    #expect(harness.state.swarm(number)?.voterSets.map(\.count) == [2, 5])
    #expect(harness.confirm(number, 1) == .evicting)
    #expect(harness.confirm(number, 2) == nil)
    #expect(
      harness.state.swarm(number)?.hosts.count == 2
        && harness.state.swarm(number)?.intendedHosts == 5)
  }

  @Test func `protocol version 7 evicts one host at a time, and stores no tombstone`() {
    var old = StateHarness(protocolVersion: 7)
    let number = old.create("a")
    old.apply(.swarm(number, .changeHost(node(3), .evict)))
    #expect(
      old.apply(.swarm(number, .changeHost(node(2), .evict))) == .refused(.swarm(.hostsChanging)))
    #expect(old.state.snapshotBytes[0] == 5 && !old.state.allows(.swarm(number, .setReplicas(1))))
    old.apply(.swarm(number, .terminate(isForced: true, at: 1)))
    #expect(old.state.tombstones.isEmpty)
  }

  @Test mutating func `a cancelled termination never times out, and cannot cancel a later one`() {
    let number = harness.create("a")
    harness.apply(.swarm(number, .terminate(isForced: false, at: 1)))
    let cancel = ControlOperation.swarm(number, .cancelTermination(version: harness.state.revision))
    harness.apply(cancel)
    #expect(harness.state.nextSwarmTimeout == nil)
    harness.apply(.swarm(number, .terminate(isForced: false, at: 2)))
    #expect(harness.apply(cancel) == .unchanged)
  }

  @Test(arguments: [true, false]) mutating func `peerings and messages return once, with their IDs`(
    isSender: Bool
  ) throws {
    let (source, target) = harness.pair()
    for _ in 0..<2 {
      harness.apply(.swarm(source, .enqueue(MessageSpec(to: target, .notify, body: [1]), at: 5)))
    }
    let last = harness.state.revision
    let (archived, swarm) = try refound(isSender ? source : target)
    for _ in 0..<2 {
      for operation in archived.peeringOperations(for: swarm, in: harness.state) {
        harness.apply(operation)
      }
      for operation in archived.messageOperations(for: swarm, in: harness.state) {
        harness.apply(operation)
      }
    }
    #expect(harness.claim(isSender ? target : swarm.number, at: 6).map(\.id) == [last - 1, last])
  }

  @Test mutating func `a stranger with a peer's name gets no peering`() throws {
    let (source, target) = harness.pair()
    let (archived, swarm) = try refound(source)
    harness.apply(.swarm(target, .terminate(isForced: true, at: 1)))
    _ = harness.create("b", .testing)
    #expect(archived.missingPeers(in: harness.state) == ["b"])
    #expect(archived.peeringOperations(for: swarm, in: harness.state).isEmpty)
  }
}
