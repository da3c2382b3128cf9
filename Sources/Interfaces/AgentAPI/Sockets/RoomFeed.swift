package import EventService
internal import AgentService
package import Records
package import ServiceKit

/// Where rooms are followed: the node's events, or what stands for them in a test.
package protocol RoomFeed: AnyObject {
  /// Follows a room as `EventFeed.follow` does.
  func begin(
    _ room: Room, after cursor: SwarmPosition?, by credentials: Credentials,
    _ follower: any EventFollower
  ) throws(APIProblem) -> any RoomFollowing
}

/// Somebody's place in what happens in a room: see `EventSubscription`.
package protocol RoomFollowing: AnyObject {
  /// Everything through this position was taken.
  var cursor: SwarmPosition { get }
  /// Goes on after the follower had no room.
  func resume()
  /// Ends it; nothing more comes.
  func cancel()
  /// Whether the next batches of one are those of the other.
  func isAbreast(of other: any RoomFollowing) -> Bool
}

extension EventFeed: RoomFeed {
  package func begin(
    _ room: Room, after cursor: SwarmPosition?, by credentials: Credentials,
    _ follower: any EventFollower
  ) throws(APIProblem) -> any RoomFollowing {
    try follow([room], after: cursor, by: credentials, follower)
  }
}

extension EventSubscription: RoomFollowing {
  package func isAbreast(of other: any RoomFollowing) -> Bool {
    (other as? EventSubscription).map { isLevel(with: $0) } ?? false
  }
}
