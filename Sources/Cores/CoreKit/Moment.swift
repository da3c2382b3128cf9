package import Primitives

/// A reading of a node's clocks.
package struct Moment: Hashable, Sendable {
  /// The monotonic time, used for deadlines.
  package var instant: Instant
  /// Milliseconds since 1970, used for timestamps. A driver passes the host's wall clock, which may
  /// jump; a node's cores receive the cluster time instead.
  package var wallMilliseconds: UInt64
  /// The local clock reading that this node reports to its peers.
  package var reportedMilliseconds: UInt64

  /// Creates a reading. The reported time defaults to `wallMilliseconds`.
  package init(instant: Instant, wallMilliseconds: UInt64, reportedMilliseconds: UInt64? = nil) {
    self.instant = instant
    self.wallMilliseconds = wallMilliseconds
    self.reportedMilliseconds = reportedMilliseconds ?? wallMilliseconds
  }
}
