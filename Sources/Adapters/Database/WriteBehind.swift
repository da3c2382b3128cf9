internal import Platform

/// The limits on derived rows that wait in memory. A start recomputes them from the log, so only
/// readers and these limits make a store commit them.
package enum WriteBehind {
  /// The longest wait of so many rows, in nanoseconds. A bulk load waits longer, because each
  /// commit rewrites an index page per open question.
  package static func delayNanoseconds(rows: Int) -> UInt64 {
    rows < 1_024 ? 5_000_000_000 : 10_000_000_000
  }

  /// Whether so many rows, or bytes of them, are to be committed now.
  package static func isFull(rows: Int, bytes: Int) -> Bool { rows >= 32_768 || bytes >= 16 << 20 }

  /// Whether a disk is so full that waiting rows might not fit, so that acknowledged writes could
  /// not be read.
  package static func isShortOfRoom(_ path: String) -> Bool {
    DiskSpace(of: path).bytes < 256 << 20
  }
}
