internal import Database
internal import LaneStorage
internal import Platform
internal import ProgramKit
internal import Records

/// The location of a byte that belongs to a live row in a database file.
struct FlipTarget {
  let file: DatabaseFile
  /// The byte's offset in the file.
  let offset: Int

  /// Returns the table to corrupt. Both tables are append-only, so the page is not rewritten before
  /// a scrub reads it.
  private static func table(of file: DatabaseFile) -> String {
    switch file {
    case .log: "bundles"
    case .state: "answer_row"
    }
  }

  /// Walks the file's B-tree to choose a byte in the middle of the middle row.
  ///
  /// The WAL is checkpointed first, which is allowed while a node has the database open.
  init(_ file: DatabaseFile, in directory: String) throws {
    let path = "\(directory)/\(file.name)"
    let root = try FlipTarget.prepare(path, FlipTarget.table(of: file))
    let pages = PageFile(file: try PageSource(path))
    var page = root
    for _ in 0..<32 {
      let content = try pages.read(page)
      switch content[0] {
      case PageFile.tableInterior: page = try PageFile.middleChild(content)
      case PageFile.tableLeaf:
        self.file = file
        offset = (page - 1) * PageFile.pageBytes + (try PageFile.middleOfMiddleCell(content))
        return
      // open set: bytes of a file
      default: throw WorkFailure("page \(page) of \(path) is not a table page")
      }
    }
    throw WorkFailure("the page tree of \(path) has no reachable leaf")
  }

  /// Checkpoints the WAL, and returns the table's root page.
  private static func prepare(_ path: String, _ table: String) throws -> Int {
    let connection = try SQLiteFile(path: path).open(.writer)
    _ = try connection.checkpointPassively()
    guard
      let root = try connection.integer(
        "SELECT rootpage FROM sqlite_schema WHERE type = 'table' AND name = ?", [.text(table)])
    else { throw WorkFailure("\(path) has no table \(table)") }
    return Int(root)
  }

  /// Flips a bit of the byte on disk, and returns the old and new values.
  func flip(in directory: String) throws -> (old: UInt8, new: UInt8) {
    let disk = try DiskFile(updating: "\(directory)/\(file.name)")
    guard let old = try disk.read(at: Int(offset), upTo: 1).first else {
      throw WorkFailure("\(disk.path) ends before byte \(offset)")
    }
    try disk.write([old ^ 0x10], at: Int(offset))
    try disk.sync()
    return (old, old ^ 0x10)
  }
}

/// A reader for the on-disk pages of a database file (sqlite.org/fileformat2.html).
private struct PageFile {
  static let pageBytes = 4_096
  static let tableInterior: UInt8 = 5
  static let tableLeaf: UInt8 = 13

  let file: PageSource

  func read(_ page: Int) throws -> [UInt8] {
    let start = (page - 1) * PageFile.pageBytes
    guard page > 1, let bytes = file.read(at: start, count: PageFile.pageBytes) else {
      throw WorkFailure("page \(page) is not in the file yet; let the clients write more")
    }
    return bytes
  }

  private static func number(_ page: [UInt8], _ offset: Int, _ count: Int) -> Int {
    page[offset..<(offset + count)].reduce(0) { $0 << 8 | Int($1) }
  }

  /// Returns the offset of the middle cell in a page whose cell pointer array starts at `pointers`.
  private static func middleCell(_ page: [UInt8], pointers: Int, bytesMin: Int) throws -> Int {
    let count = number(page, 3, 2)
    guard count > 0, pointers + count * 2 <= pageBytes else {
      throw WorkFailure("a page holds no rows; let the clients write more")
    }
    let cell = number(page, pointers + count / 2 * 2, 2)
    guard cell < pageBytes - bytesMin else { throw WorkFailure("a page's rows are too short") }
    return cell
  }

  static func middleChild(_ page: [UInt8]) throws -> Int {
    number(page, try middleCell(page, pointers: 12, bytesMin: 4), 4)
  }

  /// Returns the offset of the middle of the middle row's local payload.
  static func middleOfMiddleCell(_ page: [UInt8]) throws -> Int {
    let cell = try middleCell(page, pointers: 8, bytesMin: 64)
    var length = 0
    var offset = cell
    for _ in 0..<9 {
      length = length << 7 | Int(page[offset] & 0x7f)
      offset += 1
      if page[offset - 1] < 0x80 { break }
    }
    // A long row continues in overflow pages; its local payload is never shorter than this.
    let local = min(length, 400, pageBytes - offset - 9)
    return offset + 9 + local / 2
  }
}
