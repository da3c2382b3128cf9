internal import Configuration
internal import Glibc
internal import Platform
package import ProgramKit

/// The fsync latency of the disk that a benchmark runs on: of a block that has its place already,
/// as logs write them. Every durable write takes one at least.
package struct DiskSync: Sendable {
  private static let count = 200
  private static let blockBytes = 4_096

  /// The time that half of the syncs stayed below, in microseconds.
  let medianMicroseconds: Int
  /// The time that 99 of 100 syncs stayed below, in microseconds.
  let p99Microseconds: Int

  /// Writes blocks of a new file once more, each with a sync; the file is removed.
  init(in directory: String) throws {
    let path = Files.resolve("sync-\(getpid())", in: directory)
    let descriptor = open(path, O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw FileError(operation: "open", path: path, code: errno) }
    defer {
      close(descriptor)
      unlink(path)
    }
    let block = [UInt8](repeating: 0x5A, count: DiskSync.blockBytes)
    var times: [Int] = []
    for number in 0..<2 * DiskSync.count {
      let start = SystemClock.nanoseconds
      let isFirst = number < DiskSync.count
      let place = number % DiskSync.count * block.count
      guard pwrite(descriptor, block, block.count, place) == block.count,
        isFirst && number + 1 < DiskSync.count || fdatasync(descriptor) == 0
      else { throw FileError(operation: "write", path: path, code: errno) }
      if !isFirst { times.append(Int((SystemClock.nanoseconds - start) / 1_000)) }
    }
    times.sort()
    medianMicroseconds = Statistics.percentile(500, of: times) ?? 0
    p99Microseconds = Statistics.percentile(990, of: times) ?? 0
  }

  /// Measures the disk of `$TMPDIR`, where benchmarks have their nodes.
  package static func measure(_ console: Console) throws -> DiskSync {
    try TemporaryDirectory.with("swarmoracle-sync", console) { try DiskSync(in: $0) }
  }

  /// The figures as reports tell them.
  package static let figures: [ReportField<DiskSync>] = [
    ReportField("syncMicroseconds", "fsync on this disk takes # µs") {
      .number($0.medianMicroseconds)
    },
    ReportField("syncP99Microseconds", " (p99 #)\n") { .number($0.p99Microseconds) },
  ]
}
