internal import Platform
package import ProgramKit

/// The fsync latency of the benchmark's disk, for a preallocated block as logs write them. Every
/// durable write needs at least one fsync.
package struct DiskSync: Sendable {
  private static let count = 200
  private static let blockBytes = 4_096

  /// The p50 latency, in microseconds.
  let medianMicroseconds: Int
  /// The p99 latency, in microseconds.
  let p99Microseconds: Int

  /// Overwrites the blocks of a temporary file, syncing after each.
  init(in directory: String) throws {
    let file = try DiskFile(creating: Files.resolve("sync", in: directory))
    try Files.remove(file.path)
    let block = [UInt8](repeating: 0x5A, count: DiskSync.blockBytes)
    for number in 0..<DiskSync.count { try file.write(block, at: number * block.count) }
    try file.sync()
    let times = try (0..<DiskSync.count).map { number in
      let start = SystemClock.nanoseconds
      try file.write(block, at: number * block.count)
      try file.sync()
      return Int((SystemClock.nanoseconds - start) / 1_000)
    }.sorted()
    medianMicroseconds = Statistics.percentile(500, of: times) ?? 0
    p99Microseconds = Statistics.percentile(990, of: times) ?? 0
  }

  /// Measures the disk of `$TMPDIR`, where benchmarks run their nodes.
  package static func measure(_ console: Console) throws -> DiskSync {
    try TemporaryDirectory.with("swarmoracle-sync", console) { try DiskSync(in: $0) }
  }

  /// The report fields.
  package static let fields: [ReportField<DiskSync>] = [
    ReportField("syncMicroseconds", "fsync on this disk takes # µs") {
      .number($0.medianMicroseconds)
    },
    ReportField("syncP99Microseconds", " (p99 #)\n") { .number($0.p99Microseconds) },
  ]
}
