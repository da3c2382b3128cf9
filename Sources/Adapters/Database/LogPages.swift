/// The committed pages of a write-ahead log, read without SQLite, which ignores the log of a
/// database that it cannot open (sqlite.org/fileformat2.html, section 4).
final class LogPages {
  private static let headerBytes = 32
  private static let frameHeaderBytes = 24

  private let file: PageSource
  private let pageBytes: Int
  /// Where the newest committed version of each page begins.
  private var offsets: [Int: Int] = [:]
  /// The size of the database after the last commit; `nil` when the log has none.
  private(set) var pageCount: Int?

  /// Reads a log up to its first invalid frame; `nil` when it cannot be opened.
  init?(_ path: String, pageBytes: Int) {
    // Most databases have no log.
    guard let file = try? PageSource(path) else { return nil }
    self.file = file
    self.pageBytes = pageBytes
    guard let header = file.read(at: 0, count: LogPages.headerBytes) else { return }
    let isBigEndian = header[3] & 1 == 1
    var sum = (LogPages.word(header, 24), LogPages.word(header, 28))
    var uncommitted: [Int: Int] = [:]
    var offset = LogPages.headerBytes
    while let frame = file.read(at: offset, count: LogPages.frameHeaderBytes + pageBytes),
      frame[8..<16] == header[16..<24]
    {
      for start in [0] + stride(from: LogPages.frameHeaderBytes, to: frame.count, by: 8) {
        let (first, second) = (LogPages.word(frame, start), LogPages.word(frame, start + 4))
        // The checksum is defined modulo 2^32.
        sum.0 &+= (isBigEndian ? first : first.byteSwapped) &+ sum.1
        sum.1 &+= (isBigEndian ? second : second.byteSwapped) &+ sum.0
      }
      guard sum == (LogPages.word(frame, 16), LogPages.word(frame, 20)) else { return }
      uncommitted[Int(LogPages.word(frame, 0))] = offset + LogPages.frameHeaderBytes
      offset += frame.count
      guard LogPages.word(frame, 4) > 0 else { continue }
      pageCount = Int(LogPages.word(frame, 4))
      offsets.merge(uncommitted) { _, newer in newer }
      uncommitted = [:]
    }
  }

  /// A page; `nil` when the log does not have it.
  func read(_ page: Int) -> [UInt8]? {
    offsets[page].flatMap { file.read(at: $0, count: pageBytes) }
  }

  /// Four bytes, big-endian.
  private static func word(_ bytes: [UInt8], _ offset: Int) -> UInt32 {
    UInt32(bytes[offset]) << 24 | UInt32(bytes[offset + 1]) << 16 | UInt32(bytes[offset + 2]) << 8
      | UInt32(bytes[offset + 3])
  }
}
