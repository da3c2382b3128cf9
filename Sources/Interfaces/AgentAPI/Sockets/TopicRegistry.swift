internal import EventService
internal import AgentService
internal import JSONText
package import Primitives
internal import Records
internal import ServiceKit

/// The topics that clients subscribe to over WebSockets.
///
/// The clients of a topic form a group with one feed subscription: each batch is encoded
/// once, and costs the node's loop one message regardless of the group's size. A client that
/// starts from an earlier position, or reads too slowly, has its own subscription until it catches
/// up.
///
/// ```
/// join after a cursor ──► catchingUp ── in sync with the group ──► live
///                             ▲                                      │ backlog too large
///                             └── its socket has drained ── behind ◄─┘
/// ```
///
/// Invariants:
/// - **R1** A client gets every batch after its cursor once. It switches between the two modes only
///   where a batch ended with a cursor, and messages to a socket keep their order.
/// - **R2** A client that does not read costs only a cursor and its socket's buffer.
///
/// Confined to the loop thread of the node.
package final class TopicRegistry {
  /// The number of unread bytes at which a client's own subscription pauses.
  static let pendingBytesMax = 64 << 10

  let feed: any TopicFeed
  private let later: (@escaping () -> Void) -> Void
  private let makeBroadcastGroup: () -> any BroadcastGroup
  private var groups: [Topic: TopicGroup] = [:]
  private var lastNumber: UInt64 = 0
  /// The batch that was encoded last.
  private var lastEncoding: (batch: EventBatch, text: [UInt8])?
  /// The number of times that a client fell behind its group.
  var lagCount: UInt64 = 0

  /// Creates a registry; `later` defers work to the next loop iteration.
  package init(
    _ feed: any TopicFeed, later: @escaping (@escaping () -> Void) -> Void,
    makeBroadcastGroup: @escaping () -> any BroadcastGroup
  ) {
    self.feed = feed
    self.later = later
    self.makeBroadcastGroup = makeBroadcastGroup
  }

  /// Subscribes a client to a topic from a cursor, or from now. `onJoined` receives the starting
  /// position before any event is sent.
  func join(
    _ topic: Topic, after cursor: SwarmPosition?, by credentials: Credentials,
    on socket: any MessageSocket, onJoined: (SwarmPosition) -> Void
  ) throws(APIProblem) -> TopicSubscription {
    lastNumber += 1
    let group = try group(of: topic, credentials)
    let subscription = TopicSubscription(
      lastNumber, topic, credentials, on: socket, in: self, group)
    do throws(APIProblem) {
      try subscription.begin(after: cursor, onJoined: onJoined)
    } catch {
      subscription.leave()
      throw error
    }
    return subscription
  }

  private func group(
    of topic: Topic, _ credentials: Credentials
  ) throws(APIProblem) -> TopicGroup? {
    // Agent topics are not shared, because each delivery is authorized per subscriber.
    if case .agent = topic { return nil }
    if let group = groups[topic] { return group }
    let group = TopicGroup(of: topic, in: self, makeBroadcastGroup())
    try group.begin(by: credentials)
    groups[topic] = group
    return group
  }

  /// Removes a group that has no subscribers left.
  func close(_ group: TopicGroup, of topic: Topic) {
    if groups[topic] === group { groups[topic] = nil }
  }

  /// Keeps new clients out of groups whose feed has ended while their sockets are still closing.
  func detachGroups() { groups = [:] }

  func later(_ work: @escaping () -> Void) { later(work) }

  // MARK: Messages

  /// Encodes the message for a batch.
  func text(of batch: EventBatch) -> [UInt8] {
    if let lastEncoding, lastEncoding.batch === batch { return lastEncoding.text }
    var writer = JSONWriter(capacity: batch.events.reduce(256) { $0 + $1.json.count + 1 })
    writer.beginObject()
    writer.key("type")
    writer.string("batch_update")
    writer.key("room")
    writer.string(batch.topic.name)
    if let cursor = batch.cursor {
      writer.key("cursor")
      writer.string(cursor.description)
    }
    writer.key("events")
    writer.beginArray()
    for event in batch.events { writer.raw(event.json) }
    writer.endArray()
    writer.endObject()
    lastEncoding = (batch, writer.bytes)
    return writer.bytes
  }

  /// Encodes the message that tells a client to relist.
  static func text(ofReset topic: Topic, _ reason: String) -> [UInt8] {
    let message: JSONValue = [
      "type": "reset", "room": .string(topic.name), "reason": .string(reason),
    ]
    return message.compact
  }
}

extension TopicRegistry: MetricSource {
  package static let metrics: Metrics<TopicRegistry> = [
    "swarmoracle_rooms": Metric(
      "Topics with WebSocket subscribers, excluding agent topics.", \.groups.count),
    "swarmoracle_room_falls_total": Metric(
      "WebSocket subscribers that fell behind their topic's shared feed.", \.lagCount),
  ]
}
