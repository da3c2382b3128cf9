import EventService
import AgentAPI
import AgentService
import Primitives
import Records
import ServiceKit

/// A scripted input for `RoomRegistry`.
///
/// The events of one room: so many in each bundle, with a cursor behind each. Whoever follows gets
/// them when a test lets it.
final class ScriptedFeed: RoomFeed {
  /// All events; where a bundle ends, somebody can go on.
  private(set) var events: [(event: FeedEvent, isEnd: Bool)] = []
  private(set) var followings: [Following] = []

  final class Following: RoomFollowing {
    private let feed: ScriptedFeed
    private let room: Room
    private unowned let follower: any EventFollower
    fileprivate private(set) var place: Int
    private var isPaused = false
    private(set) var cursor: SwarmPosition

    fileprivate init(
      _ feed: ScriptedFeed, _ room: Room, _ place: Int, _ follower: any EventFollower
    ) {
      self.feed = feed
      self.room = room
      self.place = place
      self.follower = follower
      cursor = ScriptedFeed.cursor(place)
    }

    func resume() { isPaused = false }
    func cancel() { feed.followings.removeAll { $0 === self } }
    func isAbreast(of other: any RoomFollowing) -> Bool { place == (other as? Following)?.place }

    /// Gives the next events, up to the end of a bundle; false when there are none, or no room.
    func advance(upTo count: Int) -> Bool {
      guard !isPaused, place < feed.events.count else { return false }
      var batch: [FeedEvent] = []
      var isEnd = false
      while batch.count < count, !isEnd {
        batch.append(feed.events[place].event)
        isEnd = feed.events[place].isEnd
        place += 1
      }
      if isEnd { cursor = ScriptedFeed.cursor(place) }
      isPaused = !follower.take(EventBatch(room, cursor: isEnd ? cursor : nil, batch))
      return true
    }
  }

  static func cursor(_ place: Int) -> SwarmPosition {
    var cursor = SwarmPosition()
    cursor.height = UInt64(place)
    return cursor
  }

  func begin(
    _ room: Room, after cursor: SwarmPosition?, by credentials: Credentials,
    _ follower: any EventFollower
  ) throws(APIProblem) -> any RoomFollowing {
    let following = Following(self, room, cursor.map { Int($0.height) } ?? events.count, follower)
    followings.append(following)
    return following
  }

  /// Adds a bundle.
  func add(_ bundle: [FeedEvent]) {
    for (index, event) in bundle.enumerated() { events.append((event, index == bundle.count - 1)) }
  }

  /// Adds a bundle of events that are numbers.
  func add(count: Int) {
    let start = events.count
    add((start..<start + count).map { FeedEvent(type: "n", json: Array("\($0)".utf8)) })
  }
}
