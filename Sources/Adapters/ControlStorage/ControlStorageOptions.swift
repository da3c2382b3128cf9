package import Platform

/// The limits and sizes of a node's control storage.
package struct ControlStorageOptions: Sendable {
  /// The maximum number of steps queued for the writer thread.
  package var queuedStepsMax = 4_096
  /// The limit on queued bytes of entries and snapshots. A step of any size is accepted while the
  /// queue is below it, so an empty queue accepts even the largest.
  package var queuedBytesMax = 32 * 1_048_576
  /// The size of a segment of the log, in bytes: a multiple of 4,096.
  package var segmentBytes = 8 * 1_048_576
  /// Lets writes wait for free space when the disk is full; without it storage fails.
  package var reserve: DiskReserve?
  /// A hook called before each mutating file operation, to inject crashes and full disks in tests.
  package var interception: FileInterception?

  /// The smallest segment: one that holds the largest entry.
  package static let segmentBytesMin =
    SegmentHeader.byteCount + LogRecord.entryBytesMax + DiskBlock.byteCount

  package init() {}

  /// Traps on invalid sizes.
  func check() {
    precondition(
      segmentBytes >= ControlStorageOptions.segmentBytesMin
        && segmentBytes.isMultiple(of: DiskBlock.byteCount), "segments of \(segmentBytes) bytes")
  }
}
