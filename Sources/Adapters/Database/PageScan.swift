package import Platform
package import Records

/// A reader of the records of a database that looks at every page, whatever the trees say.
///
/// For a file of which a page is destroyed that leads to others: the root of the tree, or the first
/// page. Only the form of a record is checked here (sqlite.org/fileformat2.html); whether it is
/// authentic is the business of the caller.
package final class PageScan {
  private static let pageBytes = 4_096
  private static let (tableLeaf, indexLeaf, indexInterior): (UInt8, UInt8, UInt8) = (13, 10, 2)
  /// The most bytes of an index entry that has no overflow pages.
  private var indexLocalMax: Int { (file.usableBytes - 12) * 64 / 255 - 23 }
  /// The most bytes of a row that stand on its page, and what stands there of a longer one.
  private var localMax: Int { file.usableBytes - 35 }
  private var localMin: Int { (file.usableBytes - 12) * 32 / 255 - 23 }
  /// Rows of more bytes are none of ours.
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

  /// Opens a file. With `readsLog` the committed pages of its write-ahead
  /// log take the place of the file's.
  package init(_ path: String, readsLog: Bool = false) throws(IOError) {
    log = readsLog ? LogPages(path + "-wal", pageBytes: PageScan.pageBytes) : nil
    file = try PageSource(path)
    let bytes = Files.byteCount(of: path)
    pageCount = log?.pageCount ?? Int(clamping: bytes / UInt64(PageScan.pageBytes))
  }

  /// Calls `body` with every record of tables, in order of row identifier; or with every short
  /// record of indexes, which is also where tables without row identifiers keep theirs.
  ///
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

  /// A row's bytes, those on other pages included.
  private func payload(of cell: Cell) -> [UInt8]? {
    guard let page = read(cell.page) else { return nil }
    let local = localBytes(of: cell.byteCount)
    let end = cell.offset + local
    guard end <= PageScan.pageBytes else { return nil }
    var bytes = Array(page[cell.offset..<end])
    guard local < cell.byteCount else { return bytes }
    guard end + 4 <= PageScan.pageBytes else { return nil }
    var next = PageScan.number(page, end)
    // Each page brings bytes, so a chain that bites its tail ends with the row's length.
    while bytes.count < cell.byteCount {
      guard let more = read(next) else { return nil }
      bytes += more[4..<file.usableBytes].prefix(cell.byteCount - bytes.count)
      next = PageScan.number(more, 0)
    }
    return bytes
  }

  private func localBytes(of count: Int) -> Int {
    guard count > localMax else { return count }
    let wanted = localMin + (count - localMin) % (file.usableBytes - 4)
    return wanted <= localMax ? wanted : localMin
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

  /// The bytes of a value of a serial type; `nil` for types that rows do not have.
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

  /// A number of one to nine bytes; `nil` at the end of the bytes.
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
