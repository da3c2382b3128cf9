package import ControlCore
package import Records
package import WebhookCore

/// The node's interface for webhook delivery; called on the loop thread.
package protocol WebhookBackend: AnyObject {
  var thisNode: NodeID { get }
  /// The live nodes that replicate the control state, including this one, in ascending order.
  var eligibleNodes: [NodeID] { get }
  /// All webhooks in the local control state.
  var webhooks: [Webhook] { get }
  /// The revision of the latest webhook creation, deletion or redelivery request.
  var webhooksRevision: UInt64 { get }
  /// Posts a message; completes once, in a later loop iteration.
  func post(_ message: WebhookMessage, completion: @escaping (WebhookDeliveryQueue.Outcome) -> Void)
}
