internal import ControlCore
internal import NodeCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend

extension ControlHandler {
  /// Rejects what the state machine will reject once it `protectsOwners`. Until then every member
  /// must apply the log as release 0.10 does, so a node can only keep a command out of the log.
  ///
  /// The check follows a linearizable read, so it never rejects on stale state. It misses a key
  /// that becomes protected between that read and the commit.
  func checkOwnership(
    of operation: ControlOperation, by agent: AgentID,
    commandID id: Identifier<ControlIdempotency>?, until deadline: Instant
  ) throws(APIProblem) -> Deferred<Void> {
    guard !backend.settings.protectsOwners else { return .now(()) }
    if case .grantLease = operation { return .now(()) }
    return try request { .read($0, .settings, .linearizable, deadline: deadline) }.map {
      reply throws(APIProblem) in
      guard case .answer = reply else { throw .of(reply) }
      // A retry gets the result of its first attempt, whoever has the key now.
      if let id, backend.hasApplied(id) { return }
      if let refusal = operation.ownershipRefusal(for: agent, reading: backend.readLocal) {
        throw .of(refusal, revision: backend.controlRevision)
      }
    }
  }
}
