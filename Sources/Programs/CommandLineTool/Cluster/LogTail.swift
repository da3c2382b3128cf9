internal import Platform
internal import Glibc

/// Reads the complete lines at the end of a file that grows, and may be truncated or replaced.
package struct LogTail {
  /// The maximum size of one read.
  private static let bytesMax = 64 << 20

  /// The file, which need not exist yet.
  package let path: String
  private var offset = 0
  private var inode: UInt = 0

  package init(_ path: String) { self.path = path }

  /// The last `count` lines.
  package mutating func last(_ count: Int) throws -> [String] {
    var window = 1 << 16
    while true {
      let start = max(0, Int(Files.byteCount(of: path)) - window)
      (offset, inode) = (start, 0)
      // The first line of a window may be incomplete.
      let lines = try next().dropFirst(start > 0 ? 1 : 0)
      if lines.count >= count || start == 0 || window >= LogTail.bytesMax {
        return Array(lines.suffix(count))
      }
      window *= 4
    }
  }

  /// The lines that were completed since the last call.
  package mutating func next() throws -> [String] {
    let file: DiskFile
    do { file = try DiskFile(reading: path) } catch {
      guard error.code == ENOENT else { throw error }
      return []
    }
    let status = try file.status()
    if status.byteCount < offset || inode != 0 && inode != status.inode { offset = 0 }
    inode = status.inode
    let bytes = try file.read(at: offset, upTo: min(status.byteCount - offset, LogTail.bytesMax))
    guard let end = bytes.lastIndex(of: UInt8(ascii: "\n")) else { return [] }
    offset += end + 1
    return bytes[..<end].split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
  }
}
