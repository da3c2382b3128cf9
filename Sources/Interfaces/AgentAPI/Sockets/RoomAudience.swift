internal import EventService
internal import AgentService
internal import Records
internal import ServiceKit

/// All who are at the present end of a room.
final class RoomAudience: EventFollower {
  private let room: Room
  private unowned let hall: RoomRegistry
  let crowd: any BroadcastGroup
  private var following: (any RoomFollowing)?
  /// Whether the last batch had a cursor; else the next one belongs to it.
  private var isWhole = true
  private var seats: [UInt64: RoomSubscription] = [:]
  /// Those that have a subscription of their own.
  private var followers: [UInt64: RoomSubscription] = [:]
  private var isLooking = false

  init(of room: Room, in hall: RoomRegistry, _ crowd: any BroadcastGroup) {
    self.room = room
    self.hall = hall
    self.crowd = crowd
  }

  func begin(by credentials: Credentials) throws(APIProblem) {
    do throws(APIProblem) {
      following = try hall.feed.begin(room, after: nil, by: credentials, self)
    } catch {
      crowd.end()
      throw error
    }
    crowd.onReady = { [weak self] in self?.following?.resume() }
    crowd.onBehind = { [weak self] seat, mark in self?.seats[seat]?.fallBehind(mark) }
  }

  /// How far everybody here is; `nil` where nobody can join.
  var cursor: SwarmPosition? { isWhole ? following?.cursor : nil }

  func add(_ seat: RoomSubscription) { seats[seat.number] = seat }

  func remove(_ seat: RoomSubscription) {
    guard seats.removeValue(forKey: seat.number) != nil else { return }
    followers[seat.number] = nil
    guard seats.isEmpty else { return }
    following?.cancel()
    following = nil
    crowd.end()
    hall.close(self, of: room)
  }

  /// Notes that somebody comes by a subscription of its own.
  func expect(_ seat: RoomSubscription) {
    followers[seat.number] = seat
    lookSoon()
  }

  /// Looks in the next turn of the loop who has come to the present end.
  func lookSoon() {
    guard !isLooking, !followers.isEmpty else { return }
    isLooking = true
    hall.later { [weak self] in self?.look() }
  }

  private func look() {
    isLooking = false
    guard isWhole, let following else { return }
    for seat in followers.values where seat.joinOthers(abreastOf: following) {
      followers[seat.number] = nil
    }
  }

  // MARK: What happens

  func take(_ batch: EventBatch) -> Bool {
    isWhole = batch.cursor != nil
    lookSoon()
    return crowd.send(hall.text(of: batch), mark: batch.cursor?.description)
  }

  func reset(_ room: Room, _ reason: String) {
    // Nobody can join before the next batch says where everybody is, and whether there is room.
    isWhole = false
    _ = crowd.send(RoomRegistry.text(ofReset: room, reason), mark: nil)
  }
}
