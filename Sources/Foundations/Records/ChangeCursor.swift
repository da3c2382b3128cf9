internal import Primitives

/// A position in the ledger's rows, ordered by the height of their last change, table and key.
///
/// A node knows no heights below its *floor*, where it imported its state, and reports all earlier
/// changes at that height. So `position` is valid on another node only if that node has the same
/// floor, or if `height` is above both floors.
package struct ChangeCursor: Hashable, Sendable, CustomStringConvertible {
  /// A row within one height.
  package struct Position: Hashable, Comparable, Sendable {
    /// The table's number.
    package let table: UInt16
    /// The key in its stored form.
    package let key: [UInt8]

    package init(table: UInt16, key: [UInt8]) { (self.table, self.key) = (table, key) }

    package static func < (left: Position, right: Position) -> Bool {
      left.table != right.table
        ? left.table < right.table : left.key.lexicographicallyPrecedes(right.key)
    }
  }

  /// The first word of the chain's ID.
  package let chain: UInt64
  /// The first height that is not complete.
  package var height: UInt64
  /// The floor of the node that issued it.
  package var floor: UInt64 = 0
  /// The height below which the reader accepts that retention has removed rows.
  package var waivedHeight: UInt64 = 0
  /// The last row read at height `max(height, floor)`, unless `isBeforePosition`.
  package var position: Position?
  /// The number read of the deferred rows that precede the row at `position`, or 0 once that row is
  /// read too; `nil` if no row was ever deferred for this reader.
  package var deferredCount: Int?

  /// Whether the row at `position` is still to be read.
  package var isBeforePosition: Bool { (deferredCount ?? 0) > 0 }

  package init(on chain: ChainID, from height: UInt64 = 0) {
    (self.chain, self.height) = (chain.digest.words.0, height)
  }

  /// Parses a `description`.
  package init?(_ text: String) {
    var parts = text.split(separator: ".", omittingEmptySubsequences: false)
    if parts.count == 5 || parts.count == 7 {
      guard let count = UInt16(parts.removeLast()), count == 0 || parts.count == 6 else {
        return nil
      }
      deferredCount = Int(count)
    }
    let numbers = parts.dropFirst().prefix(3).compactMap { UInt64($0) }.filter {
      $0 <= BlockLimits.numberMax
    }
    guard parts.count == 4 || parts.count == 6, numbers.count == 3,
      let chain = UInt64(parts[0], radix: 16)
    else { return nil }
    self.chain = chain
    height = numbers[0]
    floor = numbers[1]
    waivedHeight = numbers[2]
    guard parts.count == 6 else { return }
    guard let table = UInt16(parts[4]), let key = Base64.bytes(urlText: parts[5]) else {
      return nil
    }
    position = Position(table: table, key: key)
  }

  package var description: String {
    "\(String(chain, radix: 16)).\(height).\(floor).\(waivedHeight)"
      + (position.map { ".\($0.table).\(Base64.urlText($0.key))" } ?? "")
      + (deferredCount.map { ".\($0)" } ?? "")
  }

  /// Rebases the cursor onto a node's floor, which may replay its incomplete height.
  package func at(floor: UInt64) -> ChangeCursor {
    var cursor = self
    if floor != self.floor, height <= max(floor, self.floor) {
      cursor.position = nil
      if isBeforePosition { cursor.deferredCount = 0 }
    }
    cursor.floor = floor
    return cursor
  }
}

/// A page of the rows that have changed after a cursor.
package struct ChangePage: Sendable {
  /// The current version of each row, with the cursor after it.
  package var changes: [(cursor: ChangeCursor, value: Row)]
  /// The cursor after the page.
  package var next: ChangeCursor
  /// The last executed height.
  package let head: UInt64
  /// The node's floor.
  package let floor: UInt64

  package init(after cursor: ChangeCursor, head: UInt64, floor: UInt64) {
    (changes, next, self.head, self.floor) = ([], cursor, head, floor)
  }

  /// Keeps only the first `count` changes; `count` must be positive.
  package mutating func truncate(to count: Int) {
    guard count < changes.count else { return }
    changes.removeSubrange(count...)
    next = changes[count - 1].cursor
  }
}

extension BlockHeader {
  /// The pseudo-table for blocks in the change feed. It sorts last within a height.
  package static let schema = TableSchema(
    number: .max, name: "block",
    columns: [
      .init("height", .integer), .init("hash", .bytes), .init("time", .integer),
      .init("proposer", .bytes), .init("executed_root", .bytes),
    ], keyColumnCount: 1, residency: .diskOnly, lifetime: .period)
}
