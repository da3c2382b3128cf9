/// The committed pages of a write-ahead log, read without SQLite, which ignores the log of a
/// database that it cannot open (sqlite.org/fileformat2.html, section 4).
final class LogPages {
  private static let headerBytes = 32
  private static let frameHeaderBytes = 24

  private let file: PageSource
  private let pageBytes: Int
  /// The offset of each page's newest committed version.
  private var offsets: [Int: Int] = [:]
  /// The size of the database after the last commit; `nil` when the log has none.
  private(set) var pageCount: Int?

  /// The offsets of all versions of all pages, including corrupt and uncommitted ones.
  private(set) var versions: [Int] = []
  /// Whether a frame is torn or corrupt. SQLite ignores it and all that follow.
  private(set) var hasInvalidFrame = false
  /// The offset of the first invalid frame, if a later transaction has committed after it.
  private(set) var lostCommitsOffset: Int?

  /// Reads a log, continuing past invalid frames; `nil` when it cannot be opened.
  init?(_ path: String, pageBytes: Int = 4_096) {
    // Most databases have no log.
    guard let file = try? PageSource(path) else { return nil }
    self.file = file
    self.pageBytes = pageBytes
    let frameBytes = LogPages.frameHeaderBytes + pageBytes
    let header = file.read(at: 0, count: LogPages.headerBytes).flatMap {
      LogPages.checksum(of: $0, at: [0, 8, 16], after: (0, 0)) == LogPages.pair($0, 24) ? $0 : nil
    }
    let count = file.frameCount
    hasInvalidFrame = header == nil && count > 0
    var salt = header?[16..<24]
    var checksum = header.map { LogPages.pair($0, 24) }
    var uncommitted: [Int: Int] = [:]
    var isCurrent = true
    var validEnd = LogPages.headerBytes
    var laterCommits = 0
    let starts = [0] + stride(from: LogPages.frameHeaderBytes, to: frameBytes, by: 8)
    for offset in (0..<count).map({ LogPages.headerBytes + $0 * frameBytes }) {
      let frame = file.read(at: offset, count: frameBytes)
      defer { checksum = frame.map { LogPages.pair($0, 16) } }
      salt = salt ?? frame?[8..<16]
      // Frames from before a restart of the log differ in both salts.
      guard let frame, frame[8..<12] == salt?.prefix(4) || frame[12..<16] == salt?.suffix(4) else {
        if frame == nil, isCurrent { hasInvalidFrame = true }
        isCurrent = false
        continue
      }
      let isValid =
        checksum.map {
          LogPages.checksum(of: frame, at: starts, after: $0) == LogPages.pair(frame, 16)
        }
        ?? false
      if !isValid || !isCurrent || frame[8..<16] != salt { hasInvalidFrame = true }
      if !hasInvalidFrame {
        validEnd = offset + frameBytes
      } else if isValid, LogPages.word(frame, 4) > 0 {
        laterCommits += 1
      }
      // After a torn header, the frames are an intact earlier log.
      if laterCommits > 1, header != nil { lostCommitsOffset = validEnd }
      versions.append(offset + LogPages.frameHeaderBytes)
      uncommitted[Int(LogPages.word(frame, 0))] = versions.last
      guard LogPages.word(frame, 4) > 0, isValid || checksum == nil else { continue }
      pageCount = Int(LogPages.word(frame, 4))
      offsets.merge(uncommitted) { _, newer in newer }
      uncommitted = [:]
    }
  }

  /// The page at one of `versions`.
  func read(at offset: Int) -> [UInt8]? { file.read(at: offset, count: pageBytes) }

  /// Continues the checksum, modulo 2^32, as SQLite does on little-endian machines.
  private static func checksum(
    of bytes: [UInt8], at starts: [Int], after previous: (UInt32, UInt32)
  )
    -> (UInt32, UInt32)
  {
    starts.reduce(into: previous) { checksum, start in
      checksum.0 &+= word(bytes, start).byteSwapped &+ checksum.1
      checksum.1 &+= word(bytes, start + 4).byteSwapped &+ checksum.0
    }
  }

  private static func pair(_ bytes: [UInt8], _ offset: Int) -> (UInt32, UInt32) {
    (word(bytes, offset), word(bytes, offset + 4))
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
