internal import Journal
internal import Platform
internal import Records

/// Appends frames to the newest segment and drops the oldest segments.
struct LogWriter: Sendable {
  /// The segment metadata needed for compaction.
  private struct Segment: Sendable {
    let number: UInt64
    let byteCount: Int
    var lastIndex: UInt64
  }

  /// The segment after the newest.
  private enum NextSegment: Sendable {
    case none
    case preparing(SegmentPreparation)
    case ready(SegmentHeader, byteCount: Int)
    /// The disk was full; retried once the segment is needed.
    case deferred
  }

  private let directory: Directory
  private let raftIncarnation: UInt64
  private let segmentBytes: Int
  private let reserve: DiskReserve?
  private let blocks: BlockWriter
  /// The last segment is the active one.
  private var segments: [Segment] = []
  private var file: JournalFile
  private var chain: FrameChain<LogRecord>
  private var next = NextSegment.none
  /// The index of the last entry, or of the snapshot if no entry follows it.
  private(set) var lastIndex: UInt64

  /// Resumes at the end of a scanned log. The recovered data is synced first, because a killed
  /// process may have left it only in the page cache; a torn frame is wiped.
  init(
    _ directory: Directory, _ scan: LogScan, raftIncarnation: UInt64, segmentBytes: Int,
    lastIndex: UInt64,
    _ blocks: BlockWriter, _ reserve: DiskReserve?
  ) throws(IOError) {
    self.directory = directory
    self.raftIncarnation = raftIncarnation
    self.segmentBytes = segmentBytes
    self.blocks = blocks
    self.reserve = reserve
    self.lastIndex = lastIndex
    chain = scan.chain
    guard let active = scan.activeIndex else {
      let header = SegmentHeader(number: 1, raftIncarnation: raftIncarnation)
      var preparation = try SegmentPreparation(directory, header, byteCount: segmentBytes)
      while try !preparation.advance(blocks) {}
      file = try JournalFile(SegmentHeader.file(1), in: directory, .durable)
      chain.move(to: SegmentHeader.byteCount, salt: header.salt)
      segments = [Segment(number: 1, byteCount: segmentBytes, lastIndex: 0)]
      return
    }
    for block in chain.restorableBlocks { try block.repair(in: directory) }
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

  /// The number of segments, excluding a preallocated one.
  var segmentCount: Int { segments.count }

  private var capacity: Int { segments.last?.byteCount ?? 0 }

  // MARK: Appending

  /// Appends entries, superseding stored ones from the first one's index on; durable on return. If
  /// they span several frames, a crash leaves a prefix.
  mutating func append(
    _ entries: [RaftEntry], slotCounter: UInt64, commit: UInt64
  ) throws(IOError) {
    var remaining = entries[...]
    let limit = min(
      FrameLimits.bytesMax, segmentBytes - SegmentHeader.byteCount - DiskBlock.byteCount)
    while let first = remaining.first {
      precondition(
        first.index <= lastIndex + 1, "entry \(first.index) does not follow \(lastIndex)")
      let part = Array(remaining.prefix(LogRecord.prefixCount(of: remaining, limit: limit)))
      remaining = remaining.dropFirst(part.count)
      let last = first.index + UInt64(part.count) - 1
      let payload = EncodedPayload(
        LogRecord(slotCounter: slotCounter, commit: min(commit, last), entries: part))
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

  /// Whether idle time should be used to preallocate the next segment. Only a segment with a frame
  /// gets a successor, because two empty ones indicate lost frames.
  var wantsPreparation: Bool {
    switch next {
    case .none: chain.end > SegmentHeader.byteCount
    case .preparing: true
    case .ready, .deferred: false
    }
  }

  /// Whether preallocation can no longer wait for idle time.
  var needsPreparation: Bool { wantsPreparation && chain.end > capacity / 2 }

  /// Runs one preallocation step. A full disk is not a failure until the active segment is full.
  mutating func prepare() throws(IOError) {
    do throws(IOError) {
      try advancePreparation()
    } catch {
      guard error.isDiskFull else { throw error }
      next = .deferred
    }
  }

  private mutating func advancePreparation() throws(IOError) {
    do throws(IOError) {
      try runPreparationStep()
    } catch {
      // Free the space used by the partial segment.
      if error.isDiskFull {
        try SegmentPreparation.discard((segments.last?.number ?? 0) + 1, directory)
      }
      throw error
    }
  }

  private mutating func runPreparationStep() throws(IOError) {
    switch next {
    case .ready:
      return
    case .none, .deferred:
      let number = (segments.last?.number ?? 0) + 1
      next = .preparing(
        try SegmentPreparation(
          directory, SegmentHeader(number: number, raftIncarnation: raftIncarnation),
          byteCount: segmentBytes))
    case .preparing(var preparation):
      next = .none
      if try preparation.advance(blocks) {
        next = .ready(preparation.header, byteCount: preparation.byteCount)
      } else {
        next = .preparing(preparation)
      }
    }
  }

  /// Switches to the next segment.
  private mutating func roll() throws(IOError) {
    while true {
      if case .ready(let header, let byteCount) = next {
        file = try JournalFile(SegmentHeader.file(header.number), in: directory, .durable)
        chain.move(to: SegmentHeader.byteCount, salt: header.salt)
        segments.append(Segment(number: header.number, byteCount: byteCount, lastIndex: 0))
        next = .none
        return
      }
      try reserve.retryWhileFull(\.isDiskFull) { () throws(IOError) in
        try advancePreparation()
      }
    }
  }

  // MARK: Compaction

  /// Removes segments with no entry after `index`, oldest first. The newest is kept, because frame
  /// numbers continue from it. Each removal is durable before the next.
  mutating func drop(through index: UInt64) throws(IOError) {
    while segments.count > 1, let oldest = segments.first, oldest.lastIndex <= index {
      try directory.remove(SegmentHeader.file(oldest.number))
      try directory.sync()
      segments.removeFirst()
    }
  }

  /// Discards all entries after a snapshot is installed, and removes the obsolete segments.
  mutating func discardEntries(before snapshot: UInt64) throws(IOError) {
    for index in segments.indices { segments[index].lastIndex = 0 }
    lastIndex = snapshot
    try drop(through: 0)
  }

  // MARK: Opening

  /// Wipes a segment's torn tail, extends it to full size and syncs it; returns its size.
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
