internal import NodeCore
internal import Platform
internal import Primitives
internal import Reactor

/// What a host keeps to find out what keeps its node from serving as it should, and to tell it.
struct TroubleWatch {
  /// How often it looks.
  static let period = TimeSpan.seconds(1)
  /// How often it looks while the node catches up.
  static let catchUpPeriod = TimeSpan.milliseconds(100)
  /// For how long an answer may rest on the last look.
  static let freshness = TimeSpan.milliseconds(100)
  /// How often it looks at the disk, and how little room is told: logs that wait for their
  /// checkpoints take as much for a while.
  private static let diskPeriod = TimeSpan.seconds(30)
  private static let diskBytesMin: UInt64 = 256 << 20

  var timer: TimerToken?

  /// How many agents can connect, when that is fewer than usual.
  var connectionsMax: Int?
  /// Why there is no admin socket.
  var adminFault: String?

  /// What is left on the disk, as last looked at.
  private var diskBytes = UInt64.max
  private var diskThread: WorkerThread?
  private var diskDue = Instant.origin

  /// What is left on the disk, in words, when that is little.
  var lowDisk: String? {
    diskBytes < TroubleWatch.diskBytesMin ? "\(diskBytes >> 20) MiB of disk space left" : nil
  }

  /// Looks at the disk if it is time to, on a thread of its own: a disk may take long to answer.
  mutating func lookAtDisk(
    _ directory: String, at now: Instant, _ done: @escaping @Sendable (UInt64) -> Void
  ) {
    guard diskThread == nil, diskDue <= now else { return }
    diskDue = now + TroubleWatch.diskPeriod
    diskThread = WorkerThread { done(DiskSpace(of: directory).bytes) }
  }

  /// Takes what was seen of the disk.
  mutating func take(diskBytes: UInt64) {
    diskThread?.join()
    diskThread = nil
    self.diskBytes = diskBytes
  }
}
