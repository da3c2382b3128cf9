/// The clock and the disk of a simulated host, with their faults.
///
/// Safe: one thread runs at a time (V1).
package final class VirtualMachine: @unchecked Sendable {
  /// 2027-01-15, in nanoseconds since 1970.
  private static let epoch: Int64 = 1_800_000_000_000_000_000

  package let directory: String
  /// The variables of the processes that start from now on.
  package var environment: [String: String] = [:]
  package var clockOffsetMilliseconds: Int64 = 0
  package var clockDriftMillionths: Int64 = 0
  /// In nanoseconds.
  package var syncLatency: ClosedRange<UInt64>
  /// The latencies that a sync has on top, each until a monotonic time at most.
  package var slowdowns: [(nanoseconds: UInt64, until: UInt64)] = []
  /// The space that is left; `nil` for plenty.
  package var freeBytes: Int?
  package var failsNextSync = false
  /// The share of the Raft log's syncs during which the power fails.
  package var crashPointMillionths: UInt64 = 0
  /// Whether a fault has struck after which a node may stop.
  package var hasFailed = false
  /// A host without power does not even refuse packets.
  var isPowered = true

  init(_ directory: String, syncLatency: ClosedRange<UInt64>) {
    self.directory = directory
    self.syncLatency = syncLatency
  }

  func wallNanoseconds(elapsed: UInt64) -> UInt64 {
    let offset =
      Int128(clockOffsetMilliseconds) * 1_000_000
      + Int128(Int64(elapsed / 1_000_000) * clockDriftMillionths)
    return UInt64(clamping: Int128(Self.epoch) + Int128(elapsed) + offset)
  }
}
