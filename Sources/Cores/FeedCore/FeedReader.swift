package import Records

/// Why a follower has to list anew.
package enum ResetReason: String, CaseIterable, Sendable {
  /// What follows its cursor is not held here any more.
  case expired
  /// More follows its cursor than is read for one follower.
  case behind
  /// Two lanes, or two versions of one, go by the name that its cursor has for them.
  case forked
}

/// One subscriber's reader of a node's change feed. It resumes after a cursor that any node has
/// issued.
///
/// The follower goes through this node's order of arrival, is shown what it has not seen, and
/// passes over what it was shown elsewhere: its cursor may be ahead of this node, and may name
/// lanes that nobody here knows. What is older than the arrivals that are kept is read from the
/// disk first, where it lies in the same order.
///
/// ```
/// behind what is kept: bundles from the disk ─► final blocks from the disk ─► arrivals ─► the end
///          └─ not held, or too much ─► reset ─────────────────────────────────────────────┘
/// ```
///
/// Invariants:
/// - **F3** Everything that the follower wants is shown once, causes first, also when it changes
///   nodes. Only a reset breaks that, and the follower is told.
///
/// `ManyNodesTests` and the simulator's `events-come-once` check F3.
package struct FeedReader: Sendable {
  /// Operations that are read from the disk for a follower, beyond which it lists anew.
  package static let operationsReadMax = 200_000

  /// What comes next for a follower.
  package enum Step: Hashable, Sendable {
    /// An arrival that is kept: `take` gives it.
    case arrival
    /// Bundles that are read from the disk, in the order in which they came: all that `seen` lacks.
    case bundles
    /// Final blocks that are read from the disk, from the height of `seen` on.
    case blocks
    /// Nothing: these parts of the history do not reach back to the cursor.
    case reset(PositionParts, ResetReason)
    /// Nothing more before the place that was asked about.
    case end
  }

  /// The parts of positions that it goes by.
  package let parts: PositionParts
  /// The follower's cursor: everything through it was shown, here or elsewhere, or is not wanted.
  package private(set) var seen: SwarmPosition
  /// The next arrival; `nil` until it is known which one that is.
  private var place: UInt64?
  private var operationsRead = 0

  /// Begins behind a cursor.
  package init(after cursor: SwarmPosition, by parts: PositionParts) {
    self.parts = parts
    seen = cursor.limited(to: parts)
  }

  /// Whether the follower has seen elsewhere what is not yet here.
  package func isAhead(of position: SwarmPosition) -> Bool {
    let position = position.limited(to: parts)
    if seen == position { return false }
    var both = position
    both.join(seen)
    return both != position
  }

  /// Says what comes next, of what stands before `end`.
  package mutating func next<Content>(
    in arrivals: Arrivals<Content>, before end: UInt64
  ) -> Step {
    if let place, place >= arrivals.first { return place < end ? .arrival : .end }
    place = nil
    if arrivals.isGone(after: seen, parts.intersection(.revision)) {
      return .reset(.revision, .expired)
    }
    if parts.contains(.lanes) {
      if arrivals.isDoubtful(seen) { return .reset(parts, .forked) }
      if operationsRead > FeedReader.operationsReadMax { return .reset(parts, .behind) }
      if arrivals.isGone(after: seen, .lanes) { return .bundles }
    }
    if arrivals.isGone(after: seen, parts.intersection(.height)) { return .blocks }
    operationsRead = 0
    let next = arrivals.place(after: seen, parts)
    place = next
    return next < end ? .arrival : .end
  }

  /// Goes past the next arrival; gives it if it is new to the follower.
  package mutating func take<Content>(from arrivals: Arrivals<Content>) -> Content? {
    guard let place else { preconditionFailure("nobody asked what comes next") }
    let (part, number, content) = arrivals[place]
    self.place = place + 1
    guard parts.contains(part.kind), arrivals.isNew(part, number, after: seen) else { return nil }
    seen.advance(part, to: number)
    return content
  }

  /// Goes past something that was read from the disk; whether it is new to the follower.
  package mutating func take(
    _ part: PositionPart, to number: UInt64, operationCount: Int
  ) -> Bool {
    operationsRead += operationCount
    guard seen[part] < number else { return false }
    seen.advance(part, to: number)
    return true
  }

  /// Goes on behind a position which has behind it all arrivals before `place`. After a reset that
  /// is done for the parts that it named.
  package mutating func move(
    _ moved: PositionParts, to position: SwarmPosition, before place: UInt64
  ) {
    var next = position.limited(to: parts.intersection(moved))
    next.join(seen.limited(to: parts.subtracting(moved)))
    seen = next
    operationsRead = 0
    // What is left out of one part may be new in another.
    self.place = moved.isSuperset(of: parts) ? place : nil
  }
}
