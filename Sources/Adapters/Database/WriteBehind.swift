internal import Platform

/// The limits on derived rows buffered in memory. Startup recomputes them from the log, so only
/// readers and these limits force a commit.
package enum WriteBehind {
  /// Returns the maximum commit delay for this many rows. A bulk load waits longer, because each
  /// commit rewrites an index page per open question.
  package static func delayNanoseconds(rows: Int) -> UInt64 {
    rows < 1_024 ? 5_000_000_000 : 10_000_000_000
  }

  /// Whether a buffer of this size must be committed now.
  package static func isFull(rows: Int, bytes: Int) -> Bool { rows >= 32_768 || bytes >= 16 << 20 }

  /// Whether a buffer that many small steps have filled is to be committed. Their clients would
  /// notice a long commit, whereas a bulk load fills the buffer in a few steps and prefers one.
  package static func isDue(rows: Int, steps: Int) -> Bool { rows >= 1_024 && steps >= 16 }

  /// Whether the disk is so full that buffered rows might not fit, which would make acknowledged
  /// writes unreadable.
  package static func isLowOnSpace(_ path: String) -> Bool {
    DiskSpace(of: path).bytes < 256 << 20
  }
}
