/// The gap between the cell pointers and the cells of a B-tree leaf
/// (sqlite.org/fileformat2.html, 1.6).
///
/// When SQLite rebalances a page, it leaves copies of moved cells there, which `secure_delete` does
/// not overwrite when their rows are deleted later. The VFS therefore writes the gap as zeros.
enum UnallocatedSpace {
  /// The limit on a database's pages, 640 GiB. Overflow and free list pages begin with a page
  /// number, whose first byte is then below that of a leaf.
  static let pageCountMax = Int(indexLeaf) << 24 - 1
  private static let indexLeaf: UInt8 = 10
  private static let tableLeaf: UInt8 = 13
  private static let headerBytes = 8

  /// Returns a page with its gap zeroed; `nil` if it is no leaf, or the gap is zero already.
  static func zeroed(_ page: UnsafeRawBufferPointer) -> [UInt8]? {
    guard page.count > headerBytes, page[0] == indexLeaf || page[0] == tableLeaf else { return nil }
    let cellCount = Int(page[3]) << 8 | Int(page[4])
    let start = headerBytes + 2 * cellCount
    let end = Int(page[5]) << 8 | Int(page[6])
    guard start < end, end <= page.count, page[start..<end].contains(where: { $0 != 0 }) else {
      return nil
    }
    var copy = Array(page)
    copy.replaceSubrange(start..<end, with: repeatElement(0, count: end - start))
    return copy
  }
}
