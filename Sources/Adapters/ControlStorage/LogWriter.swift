internal import Journal
internal import Platform
internal import Records

/// Appends frames to the newest segment and drops the oldest segments.
struct LogWriter: Sendable {
  /// A segment as far as dropping it is concerned.
  private struct Segment: Sendable {
    let number: UInt64
    let byteCount: Int
    var lastIndex: UInt64
  }

  /// The segment after the newest.
  private enum Next: Sendable {
    case none
    case underway(SegmentPreparation)
    case ready(SegmentHeader, byteCount: Int)
    /// The disk was full: tried again when there is no way around it.
    case refused
  }

  private let directory: Directory
  private let life: UInt64
  private let segmentBytes: Int
  private let reserve: DiskReserve?
  private let blocks: BlockWriter
  /// The last one is written to.
  private var segments: [Segment] = []
  private var file: JournalFile
  private var chain: FrameChain<LogRecord>
  private var next = Next.none
  /// The last entry; that of the snapshot when there is none after it.
  private(set) var lastIndex: UInt64

  /// Goes on where a scan found the log to end. What the scan found is made durable first, because
  /// a killed process may have left it in the kernel's memory only; a torn frame is wiped.
  init(
    _ directory: Directory, _ scan: LogScan, life: UInt64, segmentBytes: Int, lastIndex: UInt64,
    _ blocks: BlockWriter, _ reserve: DiskReserve?
  ) throws(IOError) {
    self.directory = directory
    self.life = life
    self.segmentBytes = segmentBytes
    self.blocks = blocks
    self.reserve = reserve
    self.lastIndex = lastIndex
    chain = scan.chain
    guard let active = scan.activeIndex else {
      let header = SegmentHeader(number: 1, life: life)
      var preparation = try SegmentPreparation(directory, header, byteCount: segmentBytes)
      while try !preparation.advance(blocks) {}
      file = try JournalFile(SegmentHeader.file(1), in: directory, .durable)
      chain.move(to: SegmentHeader.byteCount, salt: header.salt)
      segments = [Segment(number: 1, byteCount: segmentBytes, lastIndex: 0)]
      return
    }
    for flaw in chain.flaws { try flaw.repair(in: directory) }
    var sizes: [Int] = []
    for segment in scan.segments[active...] {
      sizes.append(try LogWriter.recover(segment, directory, to: segmentBytes, blocks))
    }
    let newest = scan.segments[active]
    file = try JournalFile(newest.file, in: directory, .durable)
    try file.rewrite(chain.lastRange)
    chain.move(to: newest.end, salt: newest.header.salt)
    segments = scan.segments[..<active].map {
      Segment(number: $0.header.number, byteCount: $0.byteCount, lastIndex: $0.lastIndex)
    }
    segments.append(
      Segment(number: newest.header.number, byteCount: sizes[0], lastIndex: newest.lastIndex))
    if sizes.count > 1 { next = .ready(scan.segments[active + 1].header, byteCount: sizes[1]) }
  }

  /// The number of the last frame.
  var lastFrame: UInt64 { chain.lastFrame }

  /// Bytes of all segments.
  var byteCount: Int { segments.reduce(0) { $0 + $1.byteCount } }

  /// How many segments there are, the prepared one not counted.
  var segmentCount: Int { segments.count }

  private var capacity: Int { segments.last?.byteCount ?? 0 }

  // MARK: Appending

  /// Appends entries, which void those stored from the first one's index on; durable when it
  /// returns, in order: of entries that need several frames, a crash leaves the first ones.
  mutating func append(
    _ entries: [RaftEntry], hardCounter: UInt64, commit: UInt64
  ) throws(IOError) {
    var rest = entries[...]
    let limit = min(
      FrameLimits.bytesMax, segmentBytes - SegmentHeader.byteCount - DiskBlock.byteCount)
    while let first = rest.first {
      precondition(
        first.index <= lastIndex + 1, "entry \(first.index) does not follow \(lastIndex)")
      let part = Array(rest.prefix(LogRecord.prefixCount(of: rest, limit: limit)))
      rest = rest.dropFirst(part.count)
      let last = first.index + UInt64(part.count) - 1
      let payload = EncodedPayload(
        LogRecord(hardCounter: hardCounter, commit: min(commit, last), entries: part))
      if chain.end + payload.frameBytes(in: file) > capacity { try roll() }
      precondition(
        chain.end + payload.frameBytes(in: file) <= capacity,
        "a frame of \(payload.frameBytes(in: file)) bytes in \(capacity)")
      try chain.append(payload, to: file, using: blocks)
      lastIndex = last
      segments[segments.count - 1].lastIndex = max(segments[segments.count - 1].lastIndex, last)
    }
  }

  // MARK: The next segment

  /// Whether a step of preparing the next segment is worth doing when there is nothing else to do.
  /// Only a segment with a frame has a successor: two empty ones are a sign of lost frames.
  var wantsPreparation: Bool {
    switch next {
    case .none: chain.end > SegmentHeader.byteCount
    case .underway: true
    case .ready, .refused: false
    }
  }

  /// Whether such a step must not wait any longer.
  var needsPreparation: Bool { wantsPreparation && chain.end > capacity / 2 }

  /// Does a step. A disk that is full is no failure before the newest segment is.
  mutating func prepare() throws(IOError) {
    do throws(IOError) {
      try advancePreparation()
    } catch {
      guard error.isDiskFull else { throw error }
      next = .refused
    }
  }

  private mutating func advancePreparation() throws(IOError) {
    do throws(IOError) {
      try takePreparationStep()
    } catch {
      // What there was of room went into a part of the segment.
      if error.isDiskFull {
        try SegmentPreparation.giveUp((segments.last?.number ?? 0) + 1, directory)
      }
      throw error
    }
  }

  private mutating func takePreparationStep() throws(IOError) {
    switch next {
    case .ready:
      return
    case .none, .refused:
      let number = (segments.last?.number ?? 0) + 1
      next = .underway(
        try SegmentPreparation(
          directory, SegmentHeader(number: number, life: life), byteCount: segmentBytes))
    case .underway(var preparation):
      next = .none
      if try preparation.advance(blocks) {
        next = .ready(preparation.header, byteCount: preparation.byteCount)
      } else {
        next = .underway(preparation)
      }
    }
  }

  /// Goes on in the next segment.
  private mutating func roll() throws(IOError) {
    while true {
      if case .ready(let header, let byteCount) = next {
        file = try JournalFile(SegmentHeader.file(header.number), in: directory, .durable)
        chain.move(to: SegmentHeader.byteCount, salt: header.salt)
        segments.append(Segment(number: header.number, byteCount: byteCount, lastIndex: 0))
        next = .none
        return
      }
      try reserve.whenRoom(\.isDiskFull) { () throws(IOError) in
        try advancePreparation()
      }
    }
  }

  // MARK: Dropping

  /// Removes segments that hold nothing after an index, oldest first; the newest stays, because
  /// frames are counted on from its last. Each removal is durable before the next.
  mutating func drop(through index: UInt64) throws(IOError) {
    while segments.count > 1, let oldest = segments.first, oldest.lastIndex <= index {
      try directory.remove(SegmentHeader.file(oldest.number))
      try directory.sync()
      segments.removeFirst()
    }
  }

  /// Forgets all entries, whose place a snapshot up to an index has taken, and removes the segments
  /// that hold nothing else.
  mutating func voidEntries(before snapshot: UInt64) throws(IOError) {
    for place in segments.indices { segments[place].lastIndex = 0 }
    lastIndex = snapshot
    try drop(through: 0)
  }

  // MARK: Opening

  /// Makes a segment durable as it was found, wipes what is torn and gives it its full size;
  /// returns that.
  private static func recover(
    _ segment: LogScan.Segment, _ directory: Directory, to segmentBytes: Int,
    _ blocks: BlockWriter
  ) throws(IOError) -> Int {
    let file = try JournalFile(segment.file, in: directory, .direct)
    let size = max(DiskBlock.roundUp(segment.byteCount), segmentBytes, segment.end)
    if segment.isTorn || segment.byteCount < size {
      try blocks.zero(file, from: segment.end, to: size)
    }
    try file.sync()
    return size
  }
}
