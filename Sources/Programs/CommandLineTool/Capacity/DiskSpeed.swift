internal import Platform

/// How long a disk takes to keep what a node promises, measured by the writes that nodes make.
struct DiskSpeed: Sendable {
  /// A commit of a few rows: three pages behind each other, then a sync, as SQLite ends a
  /// transaction in its write-ahead log.
  let commit: Spread
  /// A vote: one block in a file that has its size, past the cache and durable at once.
  let vote: Spread

  private static let samples = 200
  /// A slow disk is known after fewer.
  private static let nanosecondsMax: UInt64 = 4_000_000_000
  /// Three frames of a write-ahead log, which have a header of 24 bytes each, in whole blocks.
  private static let commitBytes = 16_384
  private static let blockBytes = 4_096

  /// Writes into a directory. Its files have no name while that takes, so whatever ends the program
  /// leaves nothing behind.
  init(of directory: String) throws {
    let files = try DiskSpeed.open(in: directory)
    let pages = AlignedBuffer(byteCount: DiskSpeed.commitBytes)
    let block = AlignedBuffer(byteCount: DiskSpeed.blockBytes)
    // A file that has its size needs no news of the file system for what is written into it.
    let zeros = AlignedBuffer(byteCount: DiskSpeed.samples * DiskSpeed.blockBytes)
    try files.votes.write(zeros, count: zeros.byteCount, at: 0)
    var commits: [UInt64] = []
    var votes: [UInt64] = []
    let end = SystemClock.nanoseconds + DiskSpeed.nanosecondsMax
    // In turn, so that whatever else the disk does meanwhile concerns both.
    for index in 0..<DiskSpeed.samples where commits.isEmpty || SystemClock.nanoseconds < end {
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
    commit = Spread(nanoseconds: commits)
    vote = Spread(nanoseconds: votes)
  }

  private static func time(_ body: () throws -> Void) throws -> UInt64 {
    let start = SystemClock.nanoseconds
    try body()
    return SystemClock.nanoseconds - start
  }

  /// Opens two files in a directory of their own, and removes all three names at once.
  private static func open(in directory: String) throws -> (log: DiskFile, votes: DiskFile) {
    let folder = Directory(try Files.makeUniqueDirectory("swarmoracle-check", in: directory))
    // An empty directory that stays behind does not invalidate the measurement.
    defer { try? Files.removeTree(folder.path) }
    return (try folder.open("log", .cached), try folder.open("votes", .durable))
  }
}
