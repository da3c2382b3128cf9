package import ControlCore
package import NodeCore
package import Primitives
package import Records

/// One node's part in membership changes and the access policy. The threading rules of
/// `ClockBackend` apply.
package protocol MembershipBackend: AnyObject {
  /// The pinned public half of the operator key.
  var operatorKey: Digest? { get }
  /// The policy that this node enforces.
  var accessPolicy: AccessPolicy? { get }
  /// The reconciler for the latest reports of the members, which are a few seconds old.
  var reconciler: MemberReconciler { get }
  /// The latest report of each member, this node included.
  var reports: [NodeID: ProtectionReport] { get }
  /// The encoded genesis, and the current validators of `main`.
  var trustAnchors: (genesis: [UInt8], checkpoint: EpochCheckpoint?) { get }

  /// Requests new reports, and completes with a reconciler for the members that responded in time.
  func probe(completion: @escaping (MemberReconciler) -> Void)
}
