/// The policy that selects the heights at which to write a snapshot.
///
/// A snapshot costs O(rows), however little has changed. Eligible heights are therefore skipped
/// until there has been one operation per 8 to 16 rows: snapshots then cost a fixed fraction of
/// execution, and a joining node replays no more than that. Nodes decide identically once each has
/// evaluated two consecutive heights, so they converge again after one was down or busy.
package struct SnapshotCadence: Sendable {
  /// The row count up to which a snapshot is too cheap to skip.
  static let smallStateRows: UInt64 = 65_536
  /// The maximum interval in eligible heights, so that history below a snapshot can be pruned.
  static let heightsMax: UInt64 = 16

  /// The operation count at the last evaluated height.
  private var lastOperationCount: UInt64?

  package init() {}

  /// Returns whether to snapshot at the `multiple`-th eligible height (from 1), given its row count
  /// and cumulative operation count.
  package mutating func isDue(
    _ multiple: UInt64, rows: UInt64, operations: UInt64
  ) -> Bool {
    defer { lastOperationCount = operations }
    guard let lastOperationCount, rows > SnapshotCadence.smallStateRows,
      multiple % SnapshotCadence.heightsMax != 0
    else { return true }
    // A power of two rarely changes, so all nodes cross the same boundaries.
    let unit = UInt64(1) << UInt64(63 - (rows / 8).leadingZeroBitCount)
    return operations / unit != lastOperationCount / unit
  }
}
