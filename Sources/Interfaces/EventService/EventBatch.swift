package import Records

/// One thing that happened or is so, as whoever follows a room is told.
package struct FeedEvent: Sendable {
  /// What it is, such as `answer:submitted`.
  package let type: String
  /// The whole event as one JSON object, `type` included.
  package let json: [UInt8]

  package init(type: String, json: [UInt8]) {
    self.type = type
    self.json = json
  }

  /// Whether both say the same, whenever they were written.
  func isSame(as other: FeedEvent) -> Bool {
    type == other.type && (json == other.json || undated == other.undated)
  }

  /// The event without its time, which is the only thing that a state may change by itself.
  private var undated: [UInt8] {
    guard let start = json.firstRange(of: Array(#""at":""#.utf8))?.upperBound else { return json }
    return Array(json[..<start]) + json[start...].drop { $0 != UInt8(ascii: "\"") }
  }
}

/// Events of a room that go out together. All who follow the room at its present end get the same
/// batch, so that its forms are encoded once.
package final class EventBatch {
  /// Events of one batch, and their bytes when there are several.
  static let eventsMax = 64
  static let bytesMax = 65_536

  /// The room.
  package let room: Room
  /// Where whoever has taken all of it goes on, at whatever node; `nil` when the rest of what
  /// belongs together follows in further batches.
  package let cursor: SwarmPosition?
  /// The events, causes first; none in a bookmark, which only moves the cursor.
  package let events: [FeedEvent]

  package init(_ room: Room, cursor: SwarmPosition?, _ events: [FeedEvent]) {
    self.room = room
    self.cursor = cursor
    self.events = events
  }
}

/// Events on their way into batches, in their order: those of one room that follow one another go
/// together, as many as fit.
struct BatchDraft {
  private var runs: [(room: Room, events: [FeedEvent], byteCount: Int)] = []
  private(set) var count = 0
  private var byteCount = 0

  /// Whether there is enough for a batch.
  var isFull: Bool { count >= EventBatch.eventsMax || byteCount >= EventBatch.bytesMax }

  mutating func add(_ event: FeedEvent, in room: Room) {
    count += 1
    byteCount += event.json.count
    let last = runs.count - 1
    if last >= 0, runs[last].room == room, runs[last].events.count < EventBatch.eventsMax,
      runs[last].byteCount + event.json.count <= EventBatch.bytesMax
    {
      runs[last].events.append(event)
      runs[last].byteCount += event.json.count
    } else {
      runs.append((room, [event], event.json.count))
    }
  }

  /// The batches, of which only the last has a cursor; without events a bookmark of a room.
  func batches(cursor: SwarmPosition, orBookmarkOf room: Room) -> [EventBatch] {
    guard !runs.isEmpty else { return [EventBatch(room, cursor: cursor, [])] }
    return runs.enumerated().map { index, run in
      EventBatch(run.room, cursor: index == runs.count - 1 ? cursor : nil, run.events)
    }
  }
}
