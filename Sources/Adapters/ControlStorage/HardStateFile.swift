internal import Journal
internal import Platform

/// The file with the term, vote and incarnation. Its two slots are written alternately, so a torn
/// write leaves the previous one intact. A change is mirrored to both before it is acknowledged:
/// later corruption looks like a torn write, and falling back to an older slot would forget a vote.
struct HardStateFile: Sendable {
  private let file: JournalFile
  private let blocks: BlockWriter
  private var slotIndex: Int
  private(set) var slot: HardStateSlot

  /// Opens the file and makes its recovered slots durable.
  init(
    _ directory: Directory, _ blocks: BlockWriter, _ slots: RecoveredSlots
  ) throws(IOError) {
    self.blocks = blocks
    slot = slots.newest
    slotIndex = slots.newestIndex

    file = try JournalFile(HardStateSlot.file, in: directory, .durable)
    try file.rewrite(0..<HardStateSlot.count * HardStateSlot.byteCount)
    if !slots.isMirrored { try store(slot) }
  }

  /// Atomically creates the file with the content of a slot.
  static func create(
    _ directory: Directory, _ blocks: BlockWriter, after previous: HardStateSlot
  ) throws(IOError) {
    let temporary = HardStateSlot.file + FileName.temporarySuffix
    let file = try JournalFile(temporary, in: directory, .direct)
    for slotIndex in 0..<HardStateSlot.count {
      var slot = previous
      slot.counter += UInt64(slotIndex) + 1
      try blocks.write(slot.encoded, to: file, at: slotIndex * HardStateSlot.byteCount)
    }
    try file.sync()
    try directory.rename(temporary, to: HardStateSlot.file)
  }

  /// Updates both slots, one after the other; durable on return.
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
    let nextIndex = (slotIndex + 1) % HardStateSlot.count
    try blocks.commit(next.encoded, to: file, at: nextIndex * HardStateSlot.byteCount)

    slot = next
    slotIndex = nextIndex
  }

}
