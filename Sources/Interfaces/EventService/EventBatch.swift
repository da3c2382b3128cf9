internal import ExecutionCore
internal import Operations
package import Records

/// An event or a current state, as delivered to the subscribers of a topic.
package struct FeedEvent: Sendable {
  /// The event type, such as `answer:submitted`.
  package let type: String
  /// The whole event as one JSON object, `type` included.
  package let json: [UInt8]
  /// The owner of its texts, if it has any that can be erased.
  var textOwner: TextOwner?
  /// In a state with texts of agents, the version of the erasures when its computation began.
  var erasuresVersion: Int?

  package init(type: String, json: [UInt8]) {
    self.type = type
    self.json = json
  }

  var isOfMemories: Bool { type.hasPrefix("memory:") || type.hasPrefix("space:") }

  /// Whether both are equal apart from their timestamps.
  func isSame(as other: FeedEvent) -> Bool {
    guard type == other.type, erasuresVersion == other.erasuresVersion else { return false }
    return json == other.json || withoutTimestamp == other.withoutTimestamp
  }

  /// The JSON without the timestamp, the only part that varies while a state is unchanged.
  private var withoutTimestamp: [UInt8] {
    guard let start = json.firstRange(of: Array(#""at":""#.utf8))?.upperBound else { return json }
    return Array(json[..<start]) + json[start...].drop { $0 != UInt8(ascii: "\"") }
  }
}

/// Events of one topic that are delivered together. Caught-up subscribers share the same batch, so
/// each of its encodings is produced once.
package final class EventBatch {
  /// The limits of a batch. A single event may exceed `bytesMax`.
  static let eventsMax = 64
  static let bytesMax = 65_536

  package let topic: Topic
  /// The position from which to resume after this batch, at any node; `nil` if further batches of
  /// the same delivery follow.
  package let cursor: SwarmPosition?
  /// The events in causal order; empty in a bookmark, which only advances the cursor.
  package let events: [FeedEvent]
  /// The last result of `applying`, which all subscribers share; `nil` for the batch itself.
  private var checked: (version: Int, batch: EventBatch?) = (0, nil)

  package init(_ topic: Topic, cursor: SwarmPosition?, _ events: [FeedEvent]) {
    self.topic = topic
    self.cursor = cursor
    self.events = events
  }

  /// Returns the batch without erased texts. The cursor stays, so the result may be a bookmark.
  func applying(_ erasures: Erasures) -> EventBatch {
    if checked.version != erasures.version {
      let isAffected = events.contains(where: erasures.affects)
      let batch =
        isAffected ? EventBatch(topic, cursor: cursor, events.compactMap(erasures.applied)) : nil
      checked = (erasures.version, batch)
    }
    return checked.batch ?? self
  }

  /// The batch without changes of memories. The cursor stays, so the result may be a bookmark.
  var withoutMemories: EventBatch {
    guard events.contains(where: \.isOfMemories) else { return self }
    return EventBatch(topic, cursor: cursor, events.filter { !$0.isOfMemories })
  }
}

/// A builder that groups consecutive events of one topic into batches, preserving their order.
struct BatchBuilder {
  private var runs: [(topic: Topic, events: [FeedEvent], byteCount: Int)] = []
  private(set) var count = 0
  private var byteCount = 0

  /// Whether there is enough for a batch.
  var isFull: Bool { count >= EventBatch.eventsMax || byteCount >= EventBatch.bytesMax }

  mutating func add(_ event: FeedEvent, in topic: Topic) {
    count += 1
    byteCount += event.json.count
    let last = runs.count - 1
    if last >= 0, runs[last].topic == topic, runs[last].events.count < EventBatch.eventsMax,
      runs[last].byteCount + event.json.count <= EventBatch.bytesMax
    {
      runs[last].events.append(event)
      runs[last].byteCount += event.json.count
    } else {
      runs.append((topic, [event], event.json.count))
    }
  }

  /// Returns the batches, of which only the last has a cursor, or a bookmark if there are no
  /// events.
  func batches(cursor: SwarmPosition, orBookmarkOf topic: Topic) -> [EventBatch] {
    guard !runs.isEmpty else { return [EventBatch(topic, cursor: cursor, [])] }
    return runs.enumerated().map { index, run in
      EventBatch(run.topic, cursor: index == runs.count - 1 ? cursor : nil, run.events)
    }
  }
}
