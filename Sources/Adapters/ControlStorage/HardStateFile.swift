internal import Journal
internal import Platform

/// The file with term, vote and incarnation: two slots, written in turn, so that a torn write
/// leaves the one before. Before a change is acknowledged the other slot is made to say the same: a
/// slot that goes bad later looks like a torn one, and the one before it would have forgotten a
/// vote.
struct HardStateFile: Sendable {
  private let file: JournalFile
  private let blocks: BlockWriter
  private var place: Int
  private(set) var slot: HardStateSlot

  /// Opens the file whose slots were found, and makes durable what was found.
  init(
    _ directory: Directory, _ blocks: BlockWriter, _ found: FoundSlots
  ) throws(IOError) {
    self.blocks = blocks
    slot = found.newest
    place = found.place

    file = try JournalFile(HardStateSlot.file, in: directory, .durable)
    try file.rewrite(0..<HardStateSlot.count * HardStateSlot.byteCount)
    if !found.isMirrored { try store(slot) }
  }

  /// Makes the file with the content of a slot; it appears whole or not at all.
  static func create(
    _ directory: Directory, _ blocks: BlockWriter, after previous: HardStateSlot
  ) throws(IOError) {
    let passing = HardStateSlot.file + FileName.unfinished
    let file = try JournalFile(passing, in: directory, .direct)
    for place in 0..<HardStateSlot.count {
      var slot = previous
      slot.counter += UInt64(place) + 1
      try blocks.write(slot.encoded, to: file, at: place * HardStateSlot.byteCount)
    }
    try file.sync()
    try directory.rename(passing, to: HardStateSlot.file)
  }

  /// Changes both slots in turn; durable when it returns.
  mutating func write(
    _ change: (inout HardStateSlot) -> Void
  ) throws(IOError) {
    var next = slot
    change(&next)
    for _ in 0..<HardStateSlot.count { try store(next) }
  }

  private mutating func store(_ content: HardStateSlot) throws(IOError) {
    var next = content
    next.counter = slot.counter + 1
    let nextPlace = (place + 1) % HardStateSlot.count
    try blocks.commit(next.encoded, to: file, at: nextPlace * HardStateSlot.byteCount)

    slot = next
    place = nextPlace
  }

}
