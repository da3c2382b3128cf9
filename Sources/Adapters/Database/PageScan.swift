package import Platform
package import Records

/// Salvages records by scanning every page of a database, ignoring its B-tree structure.
///
/// It is for files that have lost a root page or the first page. It checks only the record format
/// (sqlite.org/fileformat2.html); the caller must verify authenticity.
package final class PageScan {
  private static let pageBytes = 4_096
  private static let (tableLeaf, indexLeaf, indexInterior): (UInt8, UInt8, UInt8) = (13, 10, 2)
  /// The maximum size of an index entry without overflow pages.
  private var indexLocalMax: Int { (file.usableBytes - 12) * 64 / 255 - 23 }
  /// The maximum and minimum payload stored on a row's own page before it overflows.
  private var localMax: Int { file.usableBytes - 35 }
  private var localMin: Int { (file.usableBytes - 12) * 32 / 255 - 23 }
  /// No row of our schemas is larger.
  private static let rowBytesMax = 1 << 20
  private static let columnCount = 10

  private let file: PageSource
  private let pageCount: Int
  private let log: LogPages?

  /// A selection of pages.
  package enum Pages {
    case current
    /// Every version in the write-ahead log, which may have rows that were deleted since.
    case logged
  }

  private struct Cell {
    let row: Int64
    let page: Int
    let offset: Int
    let byteCount: Int
  }

  /// Opens a file. With `readsLog` the committed pages of its write-ahead log override the file's.
  package init(_ path: String, readsLog: Bool = false) throws(IOError) {
    log = readsLog ? LogPages(path + "-wal", pageBytes: PageScan.pageBytes) : nil
    file = try PageSource(path)
    let bytes = Files.byteCount(of: path)
    pageCount = log?.pageCount ?? Int(clamping: bytes / UInt64(PageScan.pageBytes))
  }

  /// Calls `body` with every table record in rowid order; or, with `inIndexes`, with every index
  /// record without overflow, which includes the rows of `WITHOUT ROWID` tables.
  package func forEachRecord(
    inIndexes: Bool = false, of pages: [Pages] = [.current],
    _ body: ([ColumnValue]) throws(SQLiteError) -> Void
  ) throws(SQLiteError) {
    var cells: [Cell] = []
    let logged = pages.contains(.logged) ? log?.versions.map(-) ?? [] : []
    for page in logged + stride(from: 2, through: pages.contains(.current) ? pageCount : 0, by: 1) {
      if let content = read(page) { cells += self.cells(of: content, page, inIndexes) }
    }
    cells.sort { ($0.row, $0.page, $0.offset) < ($1.row, $1.page, $1.offset) }
    for cell in cells {
      if let record = payload(of: cell).flatMap(PageScan.record) { try body(record) }
    }
  }

  /// A page by its number or negated offset in the log; `nil` when it is unreadable.
  private func read(_ page: Int) -> [UInt8]? {
    if page < 0 { return log?.read(at: -page) }
    guard page >= 1, page <= pageCount else { return nil }
    if let content = log?.read(page) { return content }
    return file.read(at: (page - 1) * PageScan.pageBytes, count: PageScan.pageBytes)
  }

  /// The cells of a page that is a leaf of a table, or any page of an index.
  private func cells(of page: [UInt8], _ number: Int, _ inIndexes: Bool) -> [Cell] {
    let isInterior = page[0] == Self.indexInterior
    guard inIndexes ? isInterior || page[0] == Self.indexLeaf : page[0] == Self.tableLeaf else {
      return []
    }
    // An interior page has the number of a child in its header and before each cell.
    let childBytes = isInterior ? 4 : 0
    let start = 8 + childBytes
    let count = Int(page[3]) << 8 | Int(page[4])
    guard count > 0, start + count * 2 <= Self.pageBytes else { return [] }
    return (0..<count).compactMap { index in
      var offset = Int(page[start + index * 2]) << 8 | Int(page[start + 1 + index * 2])
      offset += childBytes
      guard let byteCount = Self.varint(page, &offset),
        let row = inIndexes ? 0 : Self.varint(page, &offset),
        (1...UInt64(inIndexes ? indexLocalMax : Self.rowBytesMax)).contains(byteCount)
      else { return nil }
      return Cell(
        row: Int64(bitPattern: row), page: number, offset: offset, byteCount: Int(byteCount))
    }
  }

  /// Returns a row's payload, including overflow pages.
  private func payload(of cell: Cell) -> [UInt8]? {
    guard let page = read(cell.page) else { return nil }
    let localCount = localBytes(of: cell.byteCount)
    let end = cell.offset + localCount
    guard end <= PageScan.pageBytes else { return nil }
    var bytes = Array(page[cell.offset..<end])
    guard localCount < cell.byteCount else { return bytes }
    guard end + 4 <= PageScan.pageBytes else { return nil }
    var next = PageScan.number(page, end)
    // Each page adds bytes, so even a cyclic chain ends at the row's length.
    while bytes.count < cell.byteCount {
      guard let overflow = read(next) else { return nil }
      bytes += overflow[4..<file.usableBytes].prefix(cell.byteCount - bytes.count)
      next = PageScan.number(overflow, 0)
    }
    return bytes
  }

  private func localBytes(of count: Int) -> Int {
    guard count > localMax else { return count }
    let candidate = localMin + (count - localMin) % (file.usableBytes - 4)
    return candidate <= localMax ? candidate : localMin
  }

  /// The values of a record; `nil` when it is malformed or has more columns than any of ours.
  private static func record(in payload: [UInt8]) -> [ColumnValue]? {
    var offset = 0
    guard let headerBytes = varint(payload, &offset), headerBytes <= UInt64(payload.count) else {
      return nil
    }
    var types: [UInt64] = []
    while offset < Int(headerBytes), types.count < columnCount {
      guard let type = varint(payload, &offset) else { return nil }
      types.append(type)
    }
    guard offset == Int(headerBytes) else { return nil }
    var values: [ColumnValue] = []
    for type in types {
      guard let count = byteCount(of: type), offset + count <= payload.count else { return nil }
      values.append(value(of: type, payload[offset..<(offset + count)]))
      offset += count
    }
    return values
  }

  private static func value(of type: UInt64, _ bytes: ArraySlice<UInt8>) -> ColumnValue {
    switch type {
    case 0: .null
    case 8, 9: .integer(Int64(type) - 8)
    case 1...6: .integer(bytes.reduce(bytes.first ?? 0 < 0x80 ? 0 : -1) { $0 << 8 | Int64($1) })
    case _ where type.isMultiple(of: 2): .bytes(Array(bytes))
    default: .text(String(decoding: bytes, as: UTF8.self))
    }
  }

  /// The size of a value of a serial type; `nil` for types that our rows do not use.
  private static func byteCount(of type: UInt64) -> Int? {
    switch type {
    case 0, 8, 9: 0
    case 1...4: Int(type)
    case 5: 6
    case 6: 8
    case 12...UInt64(rowBytesMax * 2 + 13): Int((type - 12) / 2)
    default: nil
    }
  }

  private static func number(_ page: [UInt8], _ offset: Int) -> Int {
    page[offset..<(offset + 4)].reduce(0) { $0 << 8 | Int($1) }
  }

  /// Decodes a varint of one to nine bytes; `nil` if it is truncated.
  private static func varint(_ bytes: [UInt8], _ offset: inout Int) -> UInt64? {
    var value: UInt64 = 0
    for index in 0..<9 {
      guard offset < bytes.count else { return nil }
      let byte = bytes[offset]
      offset += 1
      if index == 8 { return value << 8 | UInt64(byte) }
      value = value << 7 | UInt64(byte & 0x7f)
      if byte < 0x80 { return value }
    }
    return value
  }
}
