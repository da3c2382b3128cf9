internal import Primitives
internal import Records
internal import ServiceKit
internal import WebhookCore

/// Finds one event again by its name, as long as this node holds it.
final class EventSearch: EventFollower {
  /// How long it may take.
  private static let span = TimeSpan.seconds(60)

  private let event: String
  private let place: EventPlace?
  private var done: ((WebhookDeliveryQueue.Payload?) -> Void)?
  private var subscription: EventSubscription?
  private var feed: EventFeed?
  private var end = Instant.origin

  /// Looks for an event; `done` is called once, with `nil` when it is not found.
  init(_ event: String, done: @escaping (WebhookDeliveryQueue.Payload?) -> Void) {
    self.event = event
    place = EventPlace(event)
    self.done = done
  }

  func begin(in rooms: [Room], by credentials: Credentials, at feed: EventFeed) {
    self.feed = feed
    end = feed.backend.now + EventSearch.span
    guard let place else { return finish(nil) }
    do throws(APIProblem) {
      let present = try feed.present(of: rooms, for: credentials)
      subscription = try feed.follow(
        rooms, after: place.start(in: present), by: credentials, self)
    } catch {
      // Whoever wants it asks again.
      finish(nil)
    }
  }

  /// Gives up when the time is over.
  func look() {
    if let feed, end <= feed.backend.now { finish(nil) }
  }

  func stop() {
    done = nil
    subscription?.cancel()
  }

  private func finish(_ parcel: WebhookDeliveryQueue.Payload?) {
    let done = done
    stop()
    done?(parcel)
  }

  func take(_ batch: EventBatch) -> Bool {
    if let found = batch.events.lazy.compactMap(\.parcel).first(where: { $0.event == event }) {
      finish(found)
    } else if let place, let cursor = batch.cursor, place.isBefore(cursor) {
      finish(nil)
    }
    return true
  }

  func reset(_ room: Room, _ reason: String) { finish(nil) }
}

extension EventFeed {
  /// Where whoever follows rooms from now on begins. Throws what stands against following them.
  func present(
    of rooms: [Room], for credentials: Credentials
  ) throws(APIProblem) -> SwarmPosition {
    let subscription = try follow(rooms, after: nil, by: credentials, Passer())
    defer { subscription.cancel() }
    return subscription.cursor
  }
}

/// Somebody who follows rooms and listens to nothing.
private final class Passer: EventFollower {
  func take(_ batch: EventBatch) -> Bool { true }
  func reset(_ room: Room, _ reason: String) {}
}
