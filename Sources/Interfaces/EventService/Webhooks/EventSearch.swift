internal import Primitives
internal import Records
internal import ServiceKit
internal import WebhookCore

/// A lookup of one event by ID, which succeeds while this node retains the event.
final class EventSearch: EventSubscriber {
  private static let timeout = TimeSpan.seconds(60)

  private let event: String
  private let location: EventLocation?
  private var completion: ((WebhookDeliveryQueue.Payload?) -> Void)?
  private var subscription: EventSubscription?
  private var feed: EventFeed?
  private var deadline = Instant.origin

  /// Creates a search. `completion` is called once, with `nil` if the event is not found.
  init(_ event: String, completion: @escaping (WebhookDeliveryQueue.Payload?) -> Void) {
    self.event = event
    location = EventLocation(event)
    self.completion = completion
  }

  func begin(in topics: [Topic], by credentials: Credentials, at feed: EventFeed) {
    self.feed = feed
    deadline = feed.backend.now + EventSearch.timeout
    guard let location else { return finish(nil) }
    do throws(APIProblem) {
      let current = try feed.currentCursor(of: topics, for: credentials)
      subscription = try feed.subscribe(
        topics, after: location.start(in: current), by: credentials, self)
    } catch {
      // The client can request redelivery again.
      finish(nil)
    }
  }

  /// Fails the search if its deadline has passed.
  func checkTimeout() {
    if let feed, deadline <= feed.backend.now { finish(nil) }
  }

  func stop() {
    completion = nil
    subscription?.cancel()
  }

  private func finish(_ payload: WebhookDeliveryQueue.Payload?) {
    let completion = completion
    stop()
    completion?(payload)
  }

  func receive(_ batch: EventBatch) -> Bool {
    if let payload = batch.events.lazy.compactMap(\.payload).first(where: { $0.event == event }) {
      finish(payload)
    } else if let location, let cursor = batch.cursor, location.isBefore(cursor) {
      finish(nil)
    }
    return true
  }

  func reset(_ topic: Topic, _ reason: String) { finish(nil) }
}

extension EventFeed {
  /// Returns the cursor at which a new subscription would start, or throws if it would be rejected.
  func currentCursor(
    of topics: [Topic], for credentials: Credentials
  ) throws(APIProblem) -> SwarmPosition {
    let subscription = try subscribe(topics, after: nil, by: credentials, NullSubscriber())
    defer { subscription.cancel() }
    return subscription.cursor
  }
}

/// A subscriber that discards all events.
private final class NullSubscriber: EventSubscriber {
  func receive(_ batch: EventBatch) -> Bool { true }
  func reset(_ topic: Topic, _ reason: String) {}
}
