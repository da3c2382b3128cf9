package import Primitives

/// A memory's sort key, which is the same on every node.
package struct ListPosition: Hashable, Comparable, Sendable {
  /// The memory's event time, in milliseconds since 1970.
  package var time: Int64
  /// The HLC write time, which orders memories within a batch.
  package var sequence: Int64
  /// A value that orders memories written at the same time.
  package var tiebreaker: Int64

  package init(time: Int64, sequence: Int64, tiebreaker: Int64) {
    self.time = time
    self.sequence = sequence
    self.tiebreaker = tiebreaker
  }

  /// Derives the tiebreaker from the memory's ID.
  package init(time: Int64, sequence: Int64, of memory: MemoryID) {
    self.init(
      time: time, sequence: sequence, tiebreaker: Int64(bitPattern: memory.high ^ memory.low))
  }

  /// Restores a position from a time and its `rank()`.
  package init<Kind>(time: Int64, rank: Identifier<Kind>) {
    self.init(
      time: time, sequence: Int64(bitPattern: rank.high), tiebreaker: Int64(bitPattern: rank.low))
  }

  /// Returns the order among memories with the same time, encoded for cursors.
  package func rank<Kind>() -> Identifier<Kind> {
    Identifier(high: UInt64(bitPattern: sequence), low: UInt64(bitPattern: tiebreaker))
  }

  package static func < (left: ListPosition, right: ListPosition) -> Bool {
    (left.time, left.sequence, left.tiebreaker) < (right.time, right.sequence, right.tiebreaker)
  }
}
