internal import Primitives

/// The most recent events, from which watches catch up. Whole revisions are evicted, oldest first.
struct EventHistory: Sendable {
  /// An event's sort key.
  struct Key: Comparable, Sendable {
    let revision: UInt64
    /// The event's index within its revision.
    let ordinal: UInt32

    static func < (left: Key, right: Key) -> Bool {
      left.revision != right.revision
        ? left.revision < right.revision : left.ordinal < right.ordinal
    }
  }

  /// The number of events after which a query stops scanning at the next revision boundary.
  static let scanMax = 8_192

  private(set) var events = ChunkedMap<Key, ControlEvent>()
  /// The total size of `events`.
  private(set) var byteCount = 0
  /// Events at or before this revision may be compacted; all later ones are retained.
  private(set) var floor: UInt64

  /// Creates an empty history for a state at revision `floor`.
  init(floor: UInt64) {
    self.floor = floor
  }

  /// Appends an event. Revisions must not decrease.
  mutating func append(_ event: ControlEvent, revision: UInt64) {
    var ordinal: UInt32 = 0
    if let last = events.last?.key, last.revision == revision { ordinal = last.ordinal + 1 }
    byteCount += event.byteCount
    events.append(Key(revision: revision, ordinal: ordinal), event)
  }

  /// Evicts the oldest revisions until the history is within `bounds`.
  mutating func trim(to bounds: ControlBounds) {
    while events.count > bounds.historyEvents
      || byteCount > bounds.historyBytes
    {
      guard let revision = events.first?.key.revision else { return }
      while let first = events.first, first.key.revision == revision {
        byteCount -= first.value.byteCount
        events.popFirst()
      }
      floor = revision
    }
  }

  /// Returns the matching events after a revision: at least one whole revision and about `limit`
  /// events at most; `latest` is the state's revision.
  func query(
    after: UInt64, matching filter: ControlFilter, limit: Int, latest: UInt64
  ) -> ControlWatchResponse {
    if after < floor { return .compacted(oldest: floor) }
    var matches: [ControlEventRecord] = []
    var scanned = 0
    var bytes = 0
    var previous = after
    for (key, event) in events.entries(after: Key(revision: after, ordinal: .max)) {
      let isFull =
        matches.count >= limit || bytes >= ControlLimits.responseBytesMax
        || scanned >= EventHistory.scanMax
      if key.revision != previous {
        if isFull { return .events(matches, through: previous) }
        previous = key.revision
      }
      scanned += 1
      if filter.matches(event) {
        matches.append(ControlEventRecord(revision: key.revision, event: event))
        bytes += event.byteCount
      }
    }
    return .events(matches, through: max(after, latest))
  }
}
