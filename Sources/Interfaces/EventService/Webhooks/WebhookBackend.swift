package import ControlCore
package import Records
package import WebhookCore

/// The node as whoever delivers webhooks needs it; called on the loop thread.
package protocol WebhookBackend: AnyObject {
  /// This node.
  var thisNode: NodeID { get }
  /// The nodes that live and hold the control state, this one included, in ascending order.
  var holders: [NodeID] { get }
  /// All webhooks of the control state here.
  var webhooks: [Webhook] { get }
  /// The revision at which webhooks came, went or were asked for again last.
  var webhooksChanged: UInt64 { get }
  /// Posts a message; completes once, in a later turn of the loop.
  func post(_ message: WebhookMessage, completion: @escaping (WebhookDeliveryQueue.Outcome) -> Void)
}
