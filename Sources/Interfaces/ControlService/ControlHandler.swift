package import SwarmBackend
package import ServiceKit

/// The handler of one request to the control plane.
///
/// `ControlService` serves the state that Raft replicates: the linearizable key-value store,
/// leases, locks, cluster membership and settings. It serves no data of a swarm.
package struct ControlHandler {
  let plane: ControlPlaneState
  let context: RequestContext

  package init(_ plane: ControlPlaneState, _ context: RequestContext) {
    self.plane = plane
    self.context = context
  }

  var backend: any ControlBackend { plane.backend }
  var clock: any ClockBackend { plane.clock }

  /// The protocol version that is active in the cluster.
  package var commandVersion: UInt16 { backend.commandVersion }
}

/// The state that the requests to the control plane share.
package final class ControlPlaneState {
  unowned let backend: any ControlBackend
  unowned let clock: any ClockBackend
  let access: AccessControl
  /// Counts commands against the rate limits.
  let writer: LaneWriter
  /// The ledger, where the node has one. It tells what a retention period would remove.
  weak var finality: (any LedgerBackend)?
  /// The replicas of memories, where the node has any.
  package weak var memories: (any HandoverBackend)?
  /// The latest leadership transfers that came with an idempotency key.
  var transfers: [TransferRecord] = []

  package init(
    backend: any ControlBackend, clock: any ClockBackend, access: AccessControl, writer: LaneWriter,
    finality: (any LedgerBackend)?
  ) {
    self.backend = backend
    self.clock = clock
    self.access = access
    self.writer = writer
    self.finality = finality
  }
}

extension Endpoint<ControlHandler> {
  /// The endpoints of the control plane, in the order of the API description.
  package static let all = keys + leases + locks + settings + controlPlane + members + faults
}
