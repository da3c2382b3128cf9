/// A command from the owner's loop to the I/O thread, delivered in order.
enum SocketCommand: Sendable {
  case open(UInt64, SocketHandover)
  /// Sends a frame to one socket.
  case send(UInt64, [UInt8])
  case close(UInt64, code: UInt16, reason: String)
  /// The owner has processed a message of this many bytes.
  case processed(UInt64, Int)
  /// Adds a socket to a broadcast group.
  case join(UInt64, group: UInt64, member: UInt64)
  case leave(UInt64, group: UInt64)
  case broadcast(SocketBroadcast)
  case removeGroup(UInt64)
  /// Closes all connections after their pending output.
  case closeAll(code: UInt16, reason: String)
}

/// An upgraded connection handed to the I/O thread.
struct SocketHandover: Sendable {
  let descriptor: Int32
  /// Bytes already received from the client.
  let buffered: [UInt8]
  /// The close code for a client that sends no first message in time.
  let timeoutCode: UInt16
}

/// A frame for every member of a group.
struct SocketBroadcast: Sendable {
  let group: UInt64
  let frame: [UInt8]
  /// The cursor from which a recipient can resume, if this frame is a resumption point.
  let cursor: String?
}

/// An event from the I/O thread to the owner's loop, delivered in order.
enum SocketReport: Sendable {
  case text(UInt64, [UInt8])
  /// A socket's output queue is empty; carries the unicast bytes sent since the last report.
  case drained(UInt64, Int)
  /// A slow client was removed from its group; the cursor is that of its last broadcast.
  case lagging(group: UInt64, member: UInt64, cursor: String)
  /// A broadcast has been queued for every member.
  case sent(group: UInt64)
  case ended(UInt64, SocketCloseReason)
}
