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

  @Test func `an agent command cannot wrap another agent command or an operator command`() {
    let agent = [65] + Self.ada.bytes
    let grant = ControlOperation.grantLease(ttlMilliseconds: 1_000).encoded
    for inner in [agent + grant, ControlOperation.setSetting(.reads, value: 0).encoded] {
      #expect(throws: WireError.self) { try ControlOperation(decoding: agent + inner) }
    }
  }
}
