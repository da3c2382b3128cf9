internal import EventService
internal import AgentService
internal import Records
internal import ServiceKit

/// One client's place in a room.
final class RoomSubscription: EventFollower {
  private enum State {
    /// It has a subscription of its own.
    case following(any RoomFollowing)
    /// It gets what everybody gets.
    case live
    /// Once its client has read everything it goes on from here.
    case behind(SwarmPosition)
    case over
  }

  let number: UInt64
  /// Asked before each batch that it gets by a subscription of its own.
  var isAllowed = { true }
  private let room: Room
  /// Who has joined.
  let credentials: Credentials
  private let line: any SocketLine
  private unowned let hall: RoomRegistry
  /// The others; `nil` in a room where everybody is alone.
  private let audience: RoomAudience?
  private var state = State.over
  /// Whether the last batch had a cursor.
  private var isWhole = true
  /// Whether its subscription waits until the client has read.
  private var isPaused = false

  init(
    _ number: UInt64, _ room: Room, _ credentials: Credentials, on line: any SocketLine,
    in hall: RoomRegistry, _ audience: RoomAudience?
  ) {
    self.number = number
    self.room = room
    self.credentials = credentials
    self.line = line
    self.hall = hall
    self.audience = audience
    audience?.add(self)
  }

  /// Begins behind a cursor, or now.
  func begin(
    after cursor: SwarmPosition?, tell: (SwarmPosition) -> Void
  ) throws(APIProblem) {
    // What is so at present the others were told before: whoever comes later has to ask for itself.
    if cursor == nil, !room.hasStates, let audience, let present = audience.cursor {
      tell(present)
      state = .live
      audience.crowd.admit(line, seat: number)
    } else {
      let following = try follow(after: cursor)
      tell(cursor ?? following.cursor)
    }
  }

  @discardableResult
  private func follow(after cursor: SwarmPosition?) throws(APIProblem) -> any RoomFollowing {
    let following = try hall.feed.begin(room, after: cursor, by: credentials, self)
    state = .following(following)
    isWhole = true
    isPaused = false
    audience?.expect(self)
    return following
  }

  /// Ends it.
  func leave() {
    switch state {
    case .following(let following): following.cancel()
    case .live: audience?.crowd.dismiss(line)
    case .behind, .over: break
    }
    state = .over
    audience?.remove(self)
  }

  /// Goes over to the others if it is where they are.
  func joinOthers(abreastOf others: any RoomFollowing) -> Bool {
    guard case .following(let following) = state, isWhole, !isPaused, let audience,
      following.isAbreast(of: others)
    else { return false }
    following.cancel()
    state = .live
    audience.crowd.admit(line, seat: number)
    return true
  }

  /// Learns that the client reads too slowly for the others, and what it was sent last.
  func fallBehind(_ mark: String) {
    guard case .live = state else { return }
    guard let cursor = SwarmPosition(mark) else {
      preconditionFailure("\(mark) is no position, and this node wrote it")
    }
    hall.fallCount += 1
    state = .behind(cursor)
  }

  /// Goes on, since the client has read everything.
  func resume() {
    switch state {
    case .following(let following):
      guard isPaused else { return }
      isPaused = false
      following.resume()
    case .behind(let cursor):
      do throws(APIProblem) {
        try follow(after: cursor)
      } catch {
        // There is no room for another subscription: it may come again with its cursors.
        line.close(RPCSession.Code.slow, "slow")
      }
    case .live, .over: break
    }
  }

  // MARK: What happens

  func take(_ batch: EventBatch) -> Bool {
    guard isAllowed() else { return false }
    isWhole = batch.cursor != nil
    line.send(hall.text(of: batch))
    audience?.lookSoon()
    isPaused = line.pendingBytes >= RoomRegistry.pendingBytesMax
    return !isPaused
  }

  func reset(_ room: Room, _ reason: String) {
    line.send(RoomRegistry.text(ofReset: room, reason))
  }
}
