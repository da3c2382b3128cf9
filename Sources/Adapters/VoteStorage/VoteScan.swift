internal import Journal
internal import Platform

/// One file of the journal, as it was found: the frames of its generation.
struct VoteScan: Sendable {
  /// Where frames begin.
  static let framesStart = 2 * DiskBlock.byteCount

  let header: VoteFileHeader
  private(set) var records: [[UInt8]] = []
  private(set) var chain: FrameChain<VoteRecords>
  /// What the mark says.
  let markedFrame: UInt64

  /// Reads every frame, and tells a torn write at the end from damage.
  init(_ name: String, _ file: [UInt8], _ header: VoteFileHeader) throws(JournalCorruption) {
    self.header = header
    markedFrame = VoteMark.lastFrame(in: file, salt: header.salt)
    chain = FrameChain(at: VoteScan.framesStart, salt: header.salt)
    while let frame = chain.peek(in: file) {
      guard chain.isContinued(by: frame) else {
        throw JournalCorruption(name, at: chain.end, "frame \(frame.number) follows \(chain.lastFrame)")
      }
      records += frame.payload.records
      chain.advance(past: frame, in: name)
    }
    let known = max(markedFrame, UInt64(header.checkpointFrames))
    guard chain.lastFrame >= known else {
      throw JournalCorruption(
        name, at: chain.end, "frame \(chain.lastFrame + 1) of \(known) is missing or modified")
    }
    // Frames of earlier generations may remain, so bytes behind the end do not prove a torn write.
    _ = try chain.checkTail(of: file, named: name)
  }
}

/// Both files of a journal.
struct VoteFiles: Sendable {
  static let names = ["votes-0", "votes-1"]

  /// Their bytes; none for a file that is missing.
  let bytes: [[UInt8]]
  /// The one that counts, or `nil` when no vote was ever recorded.
  let current: (place: Int, scan: VoteScan)?

  /// The restored blocks of frames that were acknowledged.
  private(set) var flaws: [RestorableBlock] = []

  /// Reads a directory, and compares it with its mark.
  init(_ directory: Directory) throws {
    let mark = JournalMark.read(of: directory.path)
    try self.init(VoteFiles.read(directory))
    guard let mark, let (place, scan) = current else { return }
    let reached = (scan.header.generation, scan.chain.lastFrame)
    guard reached >= (mark[0], mark[1]) else {
      throw JournalCorruption(
        VoteFiles.names[place], at: scan.chain.end,
        "frame \(mark[1]) of generation \(mark[0]) was durable, but is missing")
    }
    flaws = scan.chain.restorableBlocks.filter { (reached.0, $0.frame) <= (mark[0], mark[1]) }
  }

  private static func read(_ directory: Directory) throws(IOError) -> [[UInt8]] {
    let present = try directory.names()
    return try names.map { (name) throws(IOError) in
      present.contains(name) ? try JournalFile.read(name, in: directory) : []
    }
  }

  /// Finds out which file counts and reads it.
  init(_ bytes: [[UInt8]]) throws(JournalCorruption) {
    self.bytes = bytes
    let headers = bytes.map { VoteFileHeader.found(in: $0) }
    let generations = headers.map { $0?.generation ?? 0 }
    let place = generations[0] >= generations[1] ? 0 : 1
    guard let header = headers[place] else {
      // A torn first header stands before nothing but zeros: whatever is beyond was written after
      // a header was durable.
      for (name, file) in zip(VoteFiles.names, bytes) {
        let rest = file.dropFirst(DiskBlock.byteCount)
        if let offset = rest.firstIndex(where: { $0 != 0 }) {
          throw JournalCorruption(name, at: offset, "records without a header")
        }
      }
      current = nil
      return
    }
    if headers[1 - place] != nil && generations[0] == generations[1] {
      throw JournalCorruption(VoteFiles.names[place], "both files have the same generation")
    }
    current = (place, try VoteScan(VoteFiles.names[place], bytes[place], header))
  }
}
