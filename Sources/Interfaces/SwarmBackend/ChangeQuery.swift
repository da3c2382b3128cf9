package import SwarmQueries
package import Records

/// A read of the change feed, which renders its rows on the reader's thread.
package protocol ChangeQuery: Sendable {
  var after: ChangeCursor { get }
  var tableNumbers: [UInt16] { get }
  var limit: Int { get }

  /// Returns the stored changes in the order that the reader gets, without those that it may not
  /// see yet. `read` uses the same commit as the page.
  func arranged<Failure>(
    _ stored: ChangePage, reading read: ([FinalRowQuery]) throws(Failure) -> [[Row]]
  ) throws(Failure) -> ChangePage

  /// The other rows that `render` needs from the same commit as the page.
  func lookups(for page: ChangePage) -> [FinalRowQuery]

  /// Renders a page, up to `PageLimits.bytesMax`. `complete` restores the texts of abridged rows,
  /// which are stored without them.
  func render(_ page: ChangePage, _ lookupRows: [[Row]], complete: ([Row]) throws -> [Row]) throws
    -> FeedPage
}

/// A rendered page of the change feed.
package struct FeedPage: Sendable {
  /// A JSON array.
  package let changes: [UInt8]
  package let next: ChangeCursor
  package let head: UInt64
  package let floor: UInt64
  package let retentionHeight: UInt64

  package init(_ page: ChangePage, changes: [UInt8], retentionHeight: UInt64) {
    next = page.next
    head = page.head
    floor = page.floor
    self.changes = changes
    self.retentionHeight = retentionHeight
  }

  package var isEmpty: Bool { changes.count == 2 }
}
