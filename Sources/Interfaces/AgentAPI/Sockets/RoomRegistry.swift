internal import EventService
internal import AgentService
internal import JSONText
package import Primitives
internal import Records
internal import ServiceKit

/// The rooms that clients follow over sockets.
///
/// A room has one subscription for all its clients, the audience: each batch is encoded once, and
/// costs the node's loop one message however many there are. Who comes from an earlier position, or
/// reads too slowly for the others, has a subscription of its own until it is where the audience
/// is.
///
/// ```
/// join after a cursor ──► following ── abreast of the audience ──► live
///                             ▲                                      │ too much waits for it
///                             └── it has read everything ── behind ◄─┘
/// ```
///
/// Invariants:
/// - **R1** A client gets every batch behind its cursor once. It changes between the two ways only
///   where a batch ended with a cursor, and messages to a socket keep their order.
/// - **R2** A client that does not read costs a cursor and what its socket holds.
///
/// Confined to the loop thread of the node.
package final class RoomRegistry {
  /// Bytes that wait for a client before its own subscription stops.
  static let pendingBytesMax = 64 << 10

  let feed: any RoomFeed
  private let later: (@escaping () -> Void) -> Void
  private let makeCrowd: () -> any BroadcastGroup
  private var audiences: [Room: RoomAudience] = [:]
  private var lastSeat: UInt64 = 0
  /// The batch that was encoded last.
  private var encoded: (batch: EventBatch, text: [UInt8])?
  /// How often a client fell behind the others of its room.
  var fallCount: UInt64 = 0

  /// Opens rooms; `later` does something in the next turn of the loop.
  package init(
    _ feed: any RoomFeed, later: @escaping (@escaping () -> Void) -> Void,
    makeCrowd: @escaping () -> any BroadcastGroup
  ) {
    self.feed = feed
    self.later = later
    self.makeCrowd = makeCrowd
  }

  /// Lets a client follow a room from a cursor on, or from now on. `tell` is given the position
  /// behind which it gets everything, before it gets any.
  func join(
    _ room: Room, after cursor: SwarmPosition?, by credentials: Credentials,
    on line: any SocketLine, tell: (SwarmPosition) -> Void
  ) throws(APIProblem) -> RoomSubscription {
    lastSeat += 1
    let audience = try audience(of: room, credentials)
    let seat = RoomSubscription(lastSeat, room, credentials, on: line, in: self, audience)
    do throws(APIProblem) {
      try seat.begin(after: cursor, tell: tell)
    } catch {
      seat.leave()
      throw error
    }
    return seat
  }

  private func audience(
    of room: Room, _ credentials: Credentials
  ) throws(APIProblem) -> RoomAudience? {
    // Not everybody may follow an agent, and who does is checked each time.
    if case .agent = room { return nil }
    if let audience = audiences[room] { return audience }
    let audience = RoomAudience(of: room, in: self, makeCrowd())
    try audience.begin(by: credentials)
    audiences[room] = audience
    return audience
  }

  /// Removes an audience that has no subscribers left.
  func close(_ audience: RoomAudience, of room: Room) {
    if audiences[room] === audience { audiences[room] = nil }
  }

  /// Keeps new clients out of audiences whose feed has ended while their sockets are still closing.
  func detachAudiences() { audiences = [:] }

  func later(_ work: @escaping () -> Void) { later(work) }

  // MARK: Messages

  /// The message that carries a batch.
  func text(of batch: EventBatch) -> [UInt8] {
    if let encoded, encoded.batch === batch { return encoded.text }
    var writer = JSONWriter(capacity: batch.events.reduce(256) { $0 + $1.json.count + 1 })
    writer.beginObject()
    writer.key("type")
    writer.string("batch_update")
    writer.key("room")
    writer.string(batch.room.name)
    if let cursor = batch.cursor {
      writer.key("cursor")
      writer.string(cursor.description)
    }
    writer.key("events")
    writer.beginArray()
    for event in batch.events { writer.raw(event.json) }
    writer.endArray()
    writer.endObject()
    encoded = (batch, writer.bytes)
    return writer.bytes
  }

  /// The message that says that a client must list anew.
  static func text(ofReset room: Room, _ reason: String) -> [UInt8] {
    let message: JSONValue = [
      "type": "reset", "room": .string(room.name), "reason": .string(reason),
    ]
    return message.compact
  }
}

extension RoomRegistry: MetricSource {
  package static let metrics: Metrics<RoomRegistry> = [
    "swarmoracle_rooms": Metric(
      "Topics with WebSocket subscribers, excluding agent topics.", \.audiences.count),
    "swarmoracle_room_falls_total": Metric(
      "WebSocket subscribers that fell behind their topic's shared feed.", \.fallCount),
  ]
}
