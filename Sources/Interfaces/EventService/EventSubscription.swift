internal import FeedCore
internal import Primitives
package import Records

/// Who follows rooms.
package protocol EventFollower: AnyObject {
  /// Takes what is new. When it returns `false`, nothing more comes before
  /// `EventSubscription.resume()`; this batch counts as taken.
  func take(_ batch: EventBatch) -> Bool
  /// The history does not reach back to the cursor: what the client knows may be outdated, and it
  /// is to list anew. The subscription goes on from the present.
  func reset(_ room: Room, _ reason: String)
}

/// One follower of some rooms; it ends with `cancel()`, and keeps its follower until then.
package final class EventSubscription {
  /// What it waits for.
  enum State {
    /// That it is its turn to be served by itself.
    case queued
    /// What is read for it.
    case reading
    /// What it has not seen elsewhere.
    case ahead
    /// That its follower has room.
    case full
    /// What comes next for all who have the same.
    case level
    case over
  }

  /// What it follows.
  package let rooms: [Room]
  /// Everything through this position was taken.
  package internal(set) var cursor: SwarmPosition

  var state = State.queued
  var course: FeedReader
  let audience: SubscriberGroup
  var follower: (any EventFollower)?
  /// Batches that its follower had no room for.
  var rest: [EventBatch] = []
  /// The last of the audience's moments that it has taken all of.
  var moment: UInt64 = 0
  /// The version of the audience's states that it was told.
  var states: UInt64 = 0
  /// When it was last given anything.
  var servedAt: Instant
  private weak var feed: EventFeed?

  init(
    _ rooms: [Room], after cursor: SwarmPosition, in audience: SubscriberGroup, of feed: EventFeed,
    _ follower: any EventFollower, at now: Instant
  ) {
    self.rooms = rooms
    self.cursor = cursor
    self.audience = audience
    self.feed = feed
    self.follower = follower
    course = FeedReader(after: cursor, by: audience.parts)
    servedAt = now
  }

  /// Goes on after the follower had no room.
  package func resume() {
    if state == .full { feed?.enqueue(self) }
  }

  /// Ends it; nothing more comes.
  package func cancel() { feed?.end(self) }

  /// Whether both follow the same room and have taken the same: from here on the next batches of
  /// one are those of the other.
  package func isLevel(with other: EventSubscription) -> Bool {
    state == .level && other.state == .level && audience === other.audience
      && moment == other.moment
  }
}
