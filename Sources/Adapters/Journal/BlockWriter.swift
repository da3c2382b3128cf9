internal import Encryption
internal import Glibc
package import Platform

/// The count and duration of disk syncs. No decision depends on them.
package struct SyncStatistics: Hashable, Sendable {
  /// Completed syncs.
  package fileprivate(set) var count: UInt64 = 0
  /// Their total duration.
  package fileprivate(set) var nanoseconds: UInt64 = 0
  /// The duration of the longest.
  package fileprivate(set) var longestNanoseconds: UInt64 = 0

  package init() {}
}

/// The aligned memory through which one journal writes its files, and its sync statistics.
///
/// Safe: the thread that opens a journal uses it until the writer thread starts, and from then on
/// only the writer thread does.
package final class BlockWriter: @unchecked Sendable {
  /// The syncs so far.
  package private(set) var syncs = SyncStatistics()
  private let buffer = AlignedBuffer(byteCount: FrameLimits.storedBytesMax)
  private let zeros: AlignedBuffer

  /// Allocates the memory; `zero` writes `zeroStepBytes` at a time.
  package init(zeroStepBytes: Int = FrameLimits.bytesMax) {
    zeros = AlignedBuffer(byteCount: zeroStepBytes)
  }

  /// Writes whole blocks, no more than the largest frame.
  package func write(_ blocks: [UInt8], to file: JournalFile, at offset: Int) throws(IOError) {
    if let encrypted = file.encryptedFile {
      return try encrypted.write(
        blocks, stride: DiskBlock.byteCount, at: offset / DiskBlock.byteCount)
    }
    buffer.fill(blocks)
    try file.file.write(buffer, count: blocks.count, at: offset)
  }

  /// Writes whole blocks to a file in `durable` mode, which counts as a sync.
  package func commit(_ blocks: [UInt8], to file: JournalFile, at offset: Int) throws(IOError) {
    try measure { () throws(IOError) in try write(blocks, to: file, at: offset) }
  }

  /// Overwrites a range of whole blocks with zeros.
  package func zero(_ file: JournalFile, from start: Int, to end: Int) throws(IOError) {
    for offset in stride(from: start, to: end, by: zeros.byteCount) {
      let write = { [zeros] () throws(IOError) in
        try file.file.write(zeros, count: min(zeros.byteCount, end - offset), at: offset)
      }
      if let encrypted = file.encryptedFile {
        try encrypted.exclusively(write)
      } else {
        try write()
      }
    }
  }

  /// Runs `body` and counts it as one sync.
  package func measure<Value>(_ body: () throws(IOError) -> Value) throws(IOError) -> Value {
    let start = SystemClock.nanoseconds
    let value = try body()
    let elapsed = SystemClock.nanoseconds - start
    syncs.count += 1
    syncs.nanoseconds += elapsed
    syncs.longestNanoseconds = max(syncs.longestNanoseconds, elapsed)
    return value
  }

  /// Whether all bytes are zero, as in blocks that were never written.
  package static func isZero(_ bytes: ArraySlice<UInt8>) -> Bool {
    bytes.withUnsafeBytes { bytes in
      guard let start = bytes.baseAddress, !bytes.isEmpty else { return true }
      // If every byte equals its successor, all equal the first.
      return unsafe bytes[0] == 0 && memcmp(start, start + 1, bytes.count - 1) == 0
    }
  }
}
