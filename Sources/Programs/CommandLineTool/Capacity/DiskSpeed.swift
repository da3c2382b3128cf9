internal import Platform

/// A disk's durable write latency, measured with a node's write patterns.
struct DiskSpeed: Sendable {
  /// A commit of a few rows: three consecutive pages, then an fsync, like a SQLite WAL commit.
  let commit: LatencySummary
  /// A vote: one direct, synchronous block write to a preallocated file.
  let vote: LatencySummary

  private static let samples = 200
  /// The time limit, which cuts sampling short on a slow disk.
  private static let nanosecondsMax: UInt64 = 4_000_000_000
  /// Three WAL frames with a 24-byte header each, rounded up to whole blocks.
  private static let commitBytes = 16_384
  private static let blockBytes = 4_096

  /// Measures in a directory. The files are unlinked first, so even a killed process leaves nothing
  /// behind.
  init(of directory: String) throws {
    let files = try DiskSpeed.open(in: directory)
    let pages = AlignedBuffer(byteCount: DiskSpeed.commitBytes)
    let block = AlignedBuffer(byteCount: DiskSpeed.blockBytes)
    // Writes to a preallocated file need no file system metadata update.
    let zeros = AlignedBuffer(byteCount: DiskSpeed.samples * DiskSpeed.blockBytes)
    try files.votes.write(zeros, count: zeros.byteCount, at: 0)
    var commits: [UInt64] = []
    var votes: [UInt64] = []
    let deadline = SystemClock.nanoseconds + DiskSpeed.nanosecondsMax
    // Interleaved, so that background I/O affects both equally.
    for index in 0..<DiskSpeed.samples where commits.isEmpty || SystemClock.nanoseconds < deadline {
      commits.append(
        try DiskSpeed.time {
          try files.log.write(pages, count: pages.byteCount, at: index * pages.byteCount)
          try files.log.sync()
        })
      votes.append(
        try DiskSpeed.time {
          try files.votes.write(block, count: block.byteCount, at: index * block.byteCount)
        })
    }
    commit = LatencySummary(nanoseconds: commits)
    vote = LatencySummary(nanoseconds: votes)
  }

  private static func time(_ body: () throws -> Void) throws -> UInt64 {
    let start = SystemClock.nanoseconds
    try body()
    return SystemClock.nanoseconds - start
  }

  /// Opens two files in a new directory, then unlinks both and the directory.
  private static func open(in directory: String) throws -> (log: DiskFile, votes: DiskFile) {
    let folder = Directory(try Files.makeUniqueDirectory("swarmoracle-check", in: directory))
    // An empty directory that stays behind does not invalidate the measurement.
    defer { try? Files.removeTree(folder.path) }
    return (try folder.open("log", .cached), try folder.open("votes", .durable))
  }
}
