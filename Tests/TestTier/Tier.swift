internal import Glibc

/// The extent of the seeded tests: a sample by default, and all cases with `FULL_TESTS=1`.
package enum Tier {
  package static let isFull: Bool = getenv("FULL_TESTS").map { String(cString: $0) } == "1"

  /// Returns `count` seeds in a full run, and the first quarter of them otherwise.
  package static func seeds(_ count: UInt64) -> Range<UInt64> {
    0..<(isFull ? count : (count + 3) / 4)
  }
}
