package import EventService
internal import AgentService
package import Records
package import ServiceKit

/// A source of topic events: the node's feed, or a test double.
package protocol TopicFeed: AnyObject {
  /// Subscribes to a topic as `EventFeed.subscribe` does.
  func begin(
    _ topic: Topic, after cursor: SwarmPosition?, by credentials: Credentials,
    _ subscriber: any EventSubscriber
  ) throws(APIProblem) -> any SubscriptionHandle
}

/// A handle to a feed subscription: see `EventSubscription`.
package protocol SubscriptionHandle: AnyObject {
  /// The position through which all events have been delivered.
  var cursor: SwarmPosition { get }
  /// Resumes delivery after backpressure.
  func resume()
  /// Ends the subscription; nothing more is delivered.
  func cancel()
  /// Whether both subscriptions will receive the same batches from now on.
  func isAtPosition(of other: any SubscriptionHandle) -> Bool
}

extension EventFeed: TopicFeed {
  package func begin(
    _ topic: Topic, after cursor: SwarmPosition?, by credentials: Credentials,
    _ subscriber: any EventSubscriber
  ) throws(APIProblem) -> any SubscriptionHandle {
    try subscribe([topic], after: cursor, by: credentials, subscriber)
  }
}

extension EventSubscription: SubscriptionHandle {
  package func isAtPosition(of other: any SubscriptionHandle) -> Bool {
    (other as? EventSubscription).map { isInSync(with: $0) } ?? false
  }
}
