package import Records

/// The reason a subscriber must list the current state again.
package enum ResetReason: String, CaseIterable, Sendable {
  /// This node no longer has the history after the cursor.
  case expired
  /// The backlog after the cursor exceeds the read limit per subscriber.
  case behind
  /// A lane id in the cursor matches two lanes, or two branches of one.
  case forked
}

/// One subscriber's reader of a node's change feed. It resumes after a cursor that any node has
/// issued.
///
/// The reader follows this node's arrival order and skips entries that another node has delivered:
/// the cursor may be ahead of this node, and may refer to lanes unknown here. Entries older than
/// the buffered arrivals are read first from disk, which has the same order.
///
/// ```
/// older than the buffer: bundles from disk ─► final blocks from disk ─► arrivals ─► end
///          └─ pruned, or too many ─► reset ──────────────────────────────────────────┘
/// ```
///
/// Invariants:
/// - **F3** Every subscribed entry is delivered exactly once, in causal order, even if the
///   subscriber changes nodes. Only a reset breaks this, and the subscriber is notified of it.
///
/// `ManyNodesTests` and the simulator's `events-come-once` check F3.
package struct FeedReader: Sendable {
  /// The maximum number of operations read from disk for a subscriber before it is reset.
  package static let operationsReadMax = 200_000

  /// The reader's next action.
  package enum Step: Hashable, Sendable {
    /// Read a buffered arrival with `read`.
    case arrival
    /// Read all bundles after `cursor` from disk, in arrival order.
    case bundles
    /// Read final blocks from disk, starting at the height of `cursor`.
    case blocks
    /// Reset the subscriber: these parts of the history cannot resume from the cursor.
    case reset(PositionParts, ResetReason)
    /// Nothing remains before the requested end offset.
    case end
  }

  /// The position parts that this reader tracks.
  package let parts: PositionParts
  /// The subscriber's cursor: everything up to it was delivered by some node, or filtered out.
  package private(set) var cursor: SwarmPosition
  /// The offset of the next arrival; `nil` until it is looked up.
  private var offset: UInt64?
  private var operationsRead = 0

  /// Starts after a cursor.
  package init(after start: SwarmPosition, by parts: PositionParts) {
    self.parts = parts
    cursor = start.limited(to: parts)
  }

  /// Returns whether the subscriber has seen entries that this node does not have yet.
  package func isAhead(of position: SwarmPosition) -> Bool {
    let position = position.limited(to: parts)
    if cursor == position { return false }
    var merged = position
    merged.join(cursor)
    return merged != position
  }

  /// Returns the next action, considering only arrivals before `end`.
  package mutating func next<Content>(
    in arrivals: Arrivals<Content>, before end: UInt64
  ) -> Step {
    if let offset, offset >= arrivals.first { return offset < end ? .arrival : .end }
    offset = nil
    if arrivals.isEvicted(after: cursor, parts.intersection(.revision)) {
      return .reset(.revision, .expired)
    }
    if parts.contains(.lanes) {
      if arrivals.isAmbiguous(cursor) { return .reset(parts, .forked) }
      if operationsRead > FeedReader.operationsReadMax { return .reset(parts, .behind) }
      if arrivals.isEvicted(after: cursor, .lanes) { return .bundles }
    }
    if arrivals.isEvicted(after: cursor, parts.intersection(.height)) { return .blocks }
    operationsRead = 0
    let next = arrivals.offset(after: cursor, parts)
    offset = next
    return next < end ? .arrival : .end
  }

  /// Advances past the next arrival, and returns it if it is new to the subscriber.
  package mutating func read<Content>(from arrivals: Arrivals<Content>) -> Content? {
    guard let offset else { preconditionFailure("no next entry was requested") }
    let (part, number, content) = arrivals[offset]
    self.offset = offset + 1
    guard parts.contains(part.kind), arrivals.isNew(part, number, after: cursor) else { return nil }
    cursor.advance(part, to: number)
    return content
  }

  /// Advances past an entry read from disk, and returns whether it is new to the subscriber.
  package mutating func read(
    _ part: PositionPart, to number: UInt64, operationCount: Int
  ) -> Bool {
    operationsRead += operationCount
    guard cursor[part] < number else { return false }
    cursor.advance(part, to: number)
    return true
  }

  /// Seeks to a position that covers all arrivals before `offset`. After a reset, pass the parts
  /// that were reset.
  package mutating func move(
    _ movedParts: PositionParts, to position: SwarmPosition, before offset: UInt64
  ) {
    var next = position.limited(to: parts.intersection(movedParts))
    next.join(cursor.limited(to: parts.subtracting(movedParts)))
    cursor = next
    operationsRead = 0
    // The skipped range may contain new arrivals of the other parts.
    self.offset = movedParts.isSuperset(of: parts) ? offset : nil
  }
}
