internal import NodeCore
internal import Platform
internal import Primitives
internal import Reactor

/// The state of a node's periodic health checks.
struct HealthMonitor {
  static let checkInterval = TimeSpan.seconds(1)
  /// The check interval while the node catches up.
  static let catchUpInterval = TimeSpan.milliseconds(100)
  /// The time for which the last check's result is reused.
  static let freshness = TimeSpan.milliseconds(100)
  /// The interval of disk checks, and the threshold for low space: write-ahead logs can use that
  /// much between checkpoints.
  private static let diskInterval = TimeSpan.seconds(30)
  private static let diskBytesMin: UInt64 = 256 << 20

  var timer: TimerToken?

  /// The limit on agent connections, if it is below the configured one.
  var connectionsMax: Int?
  /// The error from opening the admin socket.
  var adminFault: String?

  /// The free disk space at the last check.
  private var diskBytes = UInt64.max
  private var diskThread: WorkerThread?
  private var diskDue = Instant.origin

  /// A description of the free disk space, if it is low.
  var lowDisk: String? {
    diskBytes < HealthMonitor.diskBytesMin ? "\(diskBytes >> 20) MiB of disk space left" : nil
  }

  /// Measures free space if that is due, on another thread because the disk may be slow.
  mutating func checkDisk(
    _ directory: String, at now: Instant, _ done: @escaping @Sendable (UInt64) -> Void
  ) {
    guard diskThread == nil, diskDue <= now else { return }
    diskDue = now + HealthMonitor.diskInterval
    diskThread = WorkerThread { done(DiskSpace(of: directory).bytes) }
  }

  /// Records the result of a disk check.
  mutating func record(diskBytes: UInt64) {
    diskThread?.join()
    diskThread = nil
    self.diskBytes = diskBytes
  }
}
