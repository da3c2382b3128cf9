internal import Journal
internal import Platform

/// The file with term, vote and incarnation: two slots, written in turn, so that a torn write
/// leaves the one before. As soon as there is time the other slot is made to say the same: a slot
/// that goes bad later looks like a torn one, and the one before it would have forgotten a vote.
struct HardStateFile: Sendable {
  private let file: JournalFile
  private let blocks: BlockWriter
  private var place: Int
  private(set) var slot: HardStateSlot
  /// Whether both slots say the same.
  private(set) var isMirrored: Bool

  /// Opens the file whose slots were found, and makes durable what was found.
  init(
    _ directory: Directory, _ blocks: BlockWriter, _ found: FoundSlots
  ) throws(IOError) {
    self.blocks = blocks
    slot = found.newest
    place = found.place
    isMirrored = found.isMirrored
    file = try JournalFile(HardStateSlot.file, in: directory, .durable)
    try file.sync()
  }

  /// Makes the file for a new life of a log; it appears whole or not at all.
  static func create(
    _ directory: Directory, _ blocks: BlockWriter, life: UInt64
  ) throws(IOError) {
    let passing = HardStateSlot.file + FileName.unfinished
    let file = try JournalFile(passing, in: directory, .direct)
    for place in 0..<HardStateSlot.count {
      let slot = HardStateSlot(counter: UInt64(place) + 1, life: life)
      try blocks.write(slot.encoded, to: file, at: place * HardStateSlot.byteCount)
    }
    try file.sync()
    try directory.rename(passing, to: HardStateSlot.file)
  }

  /// Writes the slot after the newest; durable when it returns.
  mutating func write(
    _ change: (inout HardStateSlot) -> Void
  ) throws(IOError) {
    var next = slot
    change(&next)
    next.counter += 1
    let nextPlace = (place + 1) % HardStateSlot.count
    try blocks.commit(next.encoded, to: file, at: nextPlace * HardStateSlot.byteCount)
    isMirrored = next.says(slot)
    slot = next
    place = nextPlace
  }

  /// Writes the newest slot into the other place.
  mutating func mirror() throws(IOError) {
    try write { _ in }
  }
}
