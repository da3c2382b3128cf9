import ControlCore
import Primitives
import Records
import Testing
import Wire

struct OwnershipTests {
  private static let (ada, bob) = (AgentID(high: 0, low: 1), AgentID(high: 0, low: 2))

  @discardableResult
  private func apply(_ operation: ControlOperation, to state: inout ControlState) -> ControlOutcome
  {
    var notices: [ControlNotice] = []
    let command = ControlCommand(operation: operation)
    return state.apply(command, index: state.appliedIndex + 1, into: &notices).outcome
  }

  @Test func `owners, settings and suspensions survive a snapshot and a restore`() throws {
    let key = try #require(ControlName("a"))
    var state = ControlState(protocolVersion: FirstVersion.accessControl)
    apply(.asAgent(Self.ada, .put(key: key, value: [1])), to: &state)
    apply(.asAgent(Self.ada, .grantLease(ttlMilliseconds: 1_000)), to: &state)
    let lease = try #require(LeaseID(state.revision))
    apply(.setSetting(.ownership, value: 1), to: &state)
    apply(.setBackupRecipients([.zero]), to: &state)
    apply(.setSuspension(Self.ada, isSuspended: true), to: &state)
    var restored = try ControlState(snapshot: state.snapshotBytes, through: state.appliedIndex)
    #expect(restored.digest == state.digest && restored.brokenInvariant == nil)
    #expect(apply(.asAgent(Self.bob, .revokeLease(lease)), to: &restored) == .refused(.notOwner))
    for var next in [
      restored,
      state.successor(
        founders: [], indexGap: 9, webhookCursor: "h0", protocolVersion: ProtocolVersion.floor),
    ] {
      #expect(apply(.asAgent(Self.bob, .delete(key: key)), to: &next) == .refused(.notOwner))
      #expect(apply(.asAgent(Self.ada, .delete(key: key)), to: &next) == .refused(.suspended))
      apply(.setSuspension(Self.ada, isSuspended: false), to: &next)
      #expect(apply(.asAgent(Self.ada, .delete(key: key)), to: &next) == .deleted(formerVersion: 1))
    }
  }

  /// Returns a cluster with one swarm, both from before the upgrade, and that swarm.
  private func clusterOfVersion9() throws -> (state: ControlState, swarm: SwarmRecord) {
    var harness = StateHarness(protocolVersion: 9)
    let number = harness.create("a")
    return (harness.state, try #require(harness.state.swarm(number)))
  }

  @Test(arguments: [false, true])
  func `the upgrade protects what exists, also in an older swarm and after a snapshot`(
    isScoped: Bool
  ) throws {
    let (initial, swarm) = try clusterOfVersion9()
    var state = initial
    func scoped(_ operation: ControlOperation) -> ControlOperation {
      isScoped ? .inSwarm(swarm.number, operation) : operation
    }
    let config = try #require(ControlName("config"))
    let leader = try #require(ControlName("leader"))
    apply(scoped(.put(key: config, value: [1])), to: &state)
    apply(scoped(.asAgent(Self.ada, .grantLease(ttlMilliseconds: 1_000))), to: &state)
    let lease = try #require(LeaseID(state.revision))
    apply(scoped(.asAgent(Self.ada, .put(key: leader, value: [1], lease: lease))), to: &state)
    apply(
      scoped(.asAgent(Self.ada, .acquireLock(name: leader, lease: lease, wait: false))), to: &state)
    let attempts: [(ControlOperation, ControlRefusal)] = [
      (.renewLease(lease), .foreignLease),
      (.releaseLock(name: leader, lease: lease), .foreignLease),
      (.put(key: leader, value: [2]), .leasedKey), (.delete(key: config), .operatorKey),
      (.revokeLease(lease), .foreignLease),
    ]
    var earlier = state
    apply(.setSetting(.rules, value: 10), to: &state)
    state = try ControlState(snapshot: state.snapshotBytes, through: state.appliedIndex)
    for (operation, refusal) in attempts {
      let command = scoped(.asAgent(Self.bob, operation))
      #expect(apply(command, to: &state) == .refused(refusal))
      #expect(!earlier.bootstrap(command).isRefused, "release 0.10 applies \(operation)")
    }
  }

  @Test func `a key that the operator has overwritten stays the operator's in a restore`() throws {
    var (state, swarm) = try clusterOfVersion9()
    apply(.setSetting(.rules, value: 10), to: &state)
    let taken = try #require(ControlName("taken"))
    let shared = try #require(ControlName("shared"))
    let writes: [ControlOperation] = [
      .asAgent(Self.ada, .put(key: taken, value: [1])), .put(key: taken, value: [2]),
      .asAgent(Self.ada, .put(key: shared, value: [1])),
    ]
    for write in writes + writes.map({ .inSwarm(swarm.number, $0) }) { apply(write, to: &state) }
    var next = state.successor(founders: [], indexGap: 9, webhookCursor: "h0", protocolVersion: 10)
    let original = try #require(ArchivedSwarm(swarm.genesis, in: state))
    try next.add(
      [(SwarmPlan(swarm.genesis, swarm.settings, adminDigest: .zero), original)], isCopy: true)
    swarm = try #require(next.swarms.first)
    for (key, isRefused) in [(taken, true), (shared, false)] {
      let deletion = ControlOperation.asAgent(Self.bob, .delete(key: key))
      for operation in [deletion, .inSwarm(swarm.number, deletion)] {
        let outcome = apply(operation, to: &next)
        #expect((outcome == .refused(.operatorKey)) == isRefused && outcome != .unchanged)
      }
    }
  }

  @Test func `an agent command cannot wrap another agent command or an operator command`() {
    let agent = [65] + Self.ada.bytes
    let grant = ControlOperation.grantLease(ttlMilliseconds: 1_000).encoded
    for inner in [agent + grant, ControlOperation.setSetting(.reads, value: 0).encoded] {
      #expect(throws: WireError.self) { try ControlOperation(decoding: agent + inner) }
    }
  }
}
