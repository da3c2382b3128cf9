/// The members of a broadcast group, with the last broadcast that each received.
///
/// Invariants:
/// - **C1** A socket that is a member when a broadcast is requested receives it exactly once,
///   unless it leaves first; a later member does not.
/// - **C2** A broadcast runs from the last member to the first, in slices. The last member fills
///   the gap of a removed one; `lastBroadcast` shows if it was already served or joined too late.
struct GroupMembers {
  private struct Member {
    let socket: SocketConnection
    /// The owner's identifier for this member.
    let number: UInt64
    /// The last broadcast that the member received, or joined too late for.
    var lastBroadcast: UInt64
  }

  private var members: [Member] = []
  /// The sequence number of the last requested broadcast.
  private(set) var latest: UInt64 = 0

  var count: Int { members.count }

  /// Assigns the next broadcast sequence number.
  mutating func nextBroadcast() -> UInt64 {
    latest += 1
    return latest
  }

  mutating func add(_ socket: SocketConnection, number: UInt64) -> Int {
    members.append(Member(socket: socket, number: number, lastBroadcast: latest))
    return members.count - 1
  }

  /// Marks the member at `index` as served and returns it; `nil` if it needs no delivery.
  mutating func claim(_ broadcast: UInt64, at index: Int) -> (SocketConnection, number: UInt64)? {
    guard members[index].lastBroadcast < broadcast else { return nil }
    members[index].lastBroadcast = broadcast
    return (members[index].socket, members[index].number)
  }

  /// Removes a member; returns the socket that moved into its index, if any.
  mutating func remove(at index: Int) -> SocketConnection? {
    let last = members.removeLast()
    guard index < members.count else { return nil }
    members[index] = last
    return last.socket
  }

  var sockets: [SocketConnection] { members.map(\.socket) }
}
