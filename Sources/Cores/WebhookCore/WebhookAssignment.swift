package import ControlCore
internal import Primitives
package import Records

/// The assignment of webhooks to nodes by rendezvous hashing (Thaler and Ravishankar, "Using
/// name-based mappings to increase hit rates", 1998). All nodes agree without coordination, and a
/// node that joins or leaves moves only its own webhooks.
package enum WebhookAssignment {
  /// Returns the node that delivers a webhook; `nil` if there is none. `nodes` must be sorted.
  package static func owner(of webhook: WebhookID, among nodes: [NodeID]) -> NodeID? {
    nodes.map { node in
      var generator = Xoshiro256(seed: node.key.words.0 ^ webhook.high ^ webhook.low)
      return (node: node, number: generator.next())
    }.max { $0.number < $1.number }?.node
  }
}
