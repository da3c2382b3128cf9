package import Primitives

/// A place in the order of memories, which is the same at every node.
package struct ListPosition: Hashable, Comparable, Sendable {
  /// When the memory happened, in milliseconds since 1970.
  package var time: Int64
  /// When it was written, by the hybrid clock: the order within a batch.
  package var sequence: Int64
  /// Tells apart memories that were written at the same time.
  package var tie: Int64

  package init(time: Int64, sequence: Int64, tie: Int64) {
    self.time = time
    self.sequence = sequence
    self.tie = tie
  }

  /// The place of a memory.
  package init(time: Int64, sequence: Int64, of memory: MemoryID) {
    self.init(time: time, sequence: sequence, tie: Int64(bitPattern: memory.high ^ memory.low))
  }

  /// Takes a time and what `rank()` gives.
  package init<Kind>(time: Int64, rank: Identifier<Kind>) {
    self.init(time: time, sequence: Int64(bitPattern: rank.high), tie: Int64(bitPattern: rank.low))
  }

  /// The place among those of the same time, in the form that cursors carry.
  package func rank<Kind>() -> Identifier<Kind> {
    Identifier(high: UInt64(bitPattern: sequence), low: UInt64(bitPattern: tie))
  }

  package static func < (left: ListPosition, right: ListPosition) -> Bool {
    (left.time, left.sequence, left.tie) < (right.time, right.sequence, right.tie)
  }
}
