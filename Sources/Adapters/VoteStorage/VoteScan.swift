internal import Journal
internal import Platform

/// The result of scanning one journal file: the frames of its generation.
struct VoteScan: Sendable {
  /// The byte offset of the first frame.
  static let framesStart = 2 * DiskBlock.byteCount

  let header: VoteFileHeader
  private(set) var records: [[UInt8]] = []
  fileprivate(set) var chain: FrameChain<VoteRecords>
  /// The last frame according to the `VoteMark`.
  let markedFrame: UInt64

  /// Reads every frame, and distinguishes a torn final write from corruption.
  init(_ name: String, _ file: [UInt8], _ header: VoteFileHeader) throws(JournalCorruption) {
    self.header = header
    markedFrame = VoteMark.lastFrame(in: file, salt: header.salt)
    chain = FrameChain(at: VoteScan.framesStart, salt: header.salt)
    while let frame = chain.peek(in: file) {
      guard chain.isContinued(by: frame) else {
        throw JournalCorruption(
          name, at: chain.end, "frame \(frame.number) follows \(chain.lastFrame)")
      }
      records += frame.payload.records
      chain.advance(past: frame, in: name)
    }
    let durableFrames = max(markedFrame, UInt64(header.checkpointFrames))
    guard chain.lastFrame >= durableFrames else {
      throw JournalCorruption(
        name, at: chain.end,
        "frame \(chain.lastFrame + 1) of \(durableFrames) is missing or modified")
    }
    // Frames of earlier generations may remain, so bytes past the end do not prove a torn write.
    _ = try chain.checkTail(of: file, named: name)
  }
}

/// Both files of a journal.
struct VoteFiles: Sendable {
  static let names = ["votes-0", "votes-1"]

  /// The content of each file; empty if it is missing.
  let bytes: [[UInt8]]
  /// The current file, or `nil` if no vote was ever recorded.
  let current: (index: Int, scan: VoteScan)?

  /// The restored blocks of frames that were acknowledged.
  private(set) var restorableBlocks: [RestorableBlock] = []

  /// Reads both files, and checks that they reach the last durable frame recorded in the
  /// `JournalMark`.
  init(_ directory: Directory) throws {
    let mark = JournalMark.read(of: directory.path)
    try self.init(VoteFiles.read(directory))
    guard let mark, let (index, scan) = current else { return }
    let end = (scan.header.generation, scan.chain.lastFrame)
    guard end >= (mark[0], mark[1]) else {
      throw JournalCorruption(
        VoteFiles.names[index], at: scan.chain.end,
        "frame \(mark[1]) of generation \(mark[0]) was durable, but is missing")
    }
    restorableBlocks = scan.chain.restorableBlocks.filter {
      (end.0, $0.frame) <= (mark[0], mark[1])
    }
  }

  private static func read(_ directory: Directory) throws(IOError) -> [[UInt8]] {
    let fileNames = try directory.names()
    return try names.map { (name) throws(IOError) in
      fileNames.contains(name) ? try JournalFile.read(name, in: directory) : []
    }
  }

  /// Determines the current file and scans it.
  init(_ bytes: [[UInt8]]) throws(JournalCorruption) {
    self.bytes = bytes
    let restored = zip(bytes, VoteFiles.names).map(VoteFileHeader.restore)
    let headers = zip(restored, bytes).map { VoteFileHeader.decode(in: $0?.block ?? $1) }
    let generations = headers.map { $0?.generation ?? 0 }
    let index = generations[0] >= generations[1] ? 0 : 1
    guard let header = headers[index] else {
      // A torn first header is followed only by zeros: any data beyond it was written after a
      // header was durable.
      for (name, file) in zip(VoteFiles.names, bytes) {
        let body = file.dropFirst(DiskBlock.byteCount)
        if let offset = body.firstIndex(where: { $0 != 0 }) {
          throw JournalCorruption(name, at: offset, "records without a header")
        }
      }
      current = nil
      return
    }
    if headers[1 - index] != nil && generations[0] == generations[1] {
      throw JournalCorruption(VoteFiles.names[index], "both files have the same generation")
    }
    var scan = try VoteScan(VoteFiles.names[index], bytes[index], header)
    if let block = restored[index] { scan.chain.restorableBlocks.append(block) }
    current = (index, scan)
  }
}
