internal import Primitives
internal import Records

extension SwarmGenesis {
  /// The genesis of `SwarmPlan.blank`. It must never change: it is part of `retryForm`, whose hash
  /// the replicated state stores.
  static var blank: Self {
    Self(
      cluster: ClusterID(digest: .zero), name: "a", nonce: .blank, protocolVersion: 7,
      validators: [.blank])
  }
}
