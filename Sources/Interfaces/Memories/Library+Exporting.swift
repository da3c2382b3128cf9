package import MemoryCore
internal import OperationCore
internal import Primitives
package import Records

/// One page of an export, without its texts.
package struct ExportPage: Sendable {
  /// The time of the export's snapshot, in milliseconds since 1970.
  package let asOfMilliseconds: UInt64
  /// The memories.
  package let entries: [SpaceExport.Entry]
  /// Where the next page begins; `nil` after the last.
  package let next: SpaceExport.Cursor?
}

/// Exporting: pages of a space from its cards alone, so any node can serve them.
extension Library {
  /// Exports whose order is kept between pages. Beyond that, a page has to order its space again.
  private static let exportsMax = 4
  /// Memories, uses, links and observations on one page.
  private static let pageItemsMax = 1_000

  /// Returns the first page of a space, or the page that follows an earlier one; `nil` if this node
  /// has not received the memory at which that begins.
  package func export(
    _ space: SpaceID, continuing earlier: (asOf: UInt64, cursor: SpaceExport.Cursor)?
  ) throws -> ExportPage? {
    let contents = try contents(of: space)
    // The hybrid clock can be ahead of the wall clock, and every acknowledged write must be there.
    let asOf = earlier?.asOf ?? max(now, contents.latestMilliseconds)
    let place = exports.firstIndex { $0.space == space && $0.order.asOfMilliseconds == asOf }
    let kept = place.map { exports.remove(at: $0).order }
    let order =
      (earlier == nil ? nil : kept) ?? SpaceExport(of: contents, asOfMilliseconds: asOf, now: now)
    guard
      let page = order.page(
        at: earlier?.cursor, of: contents, itemsMax: Library.pageItemsMax,
        textBytesMax: Parcel.textBytesMax)
    else { return nil }
    if page.next != nil { exports = exports.suffix(Library.exportsMax - 1) + [(space, order)] }
    return ExportPage(asOfMilliseconds: asOf, entries: page.entries, next: page.next)
  }
}
