internal import Journal
internal import Platform

/// Makes a segment in small steps, before it is needed.
///
/// It is filled with zeros instead of being reserved only: the first write into reserved room
/// changes the file's map, which a file system with a journal makes durable with a commit of its
/// own, for every block of the log. The name appears when the file is whole.
struct SegmentPreparation: Sendable {
  /// What one step writes, in bytes: as long may a step of the owner have to wait.
  static let stepBytes = 128 * 1_024

  let header: SegmentHeader
  let byteCount: Int
  private let file: JournalFile
  private let directory: Directory
  private var offset = 0

  /// Makes the file and reserves its room.
  init(
    _ directory: Directory, _ header: SegmentHeader, byteCount: Int
  ) throws(IOError) {
    self.header = header
    self.byteCount = byteCount
    self.directory = directory
    let passing = SegmentPreparation.file(header.number)
    try directory.remove(passing)
    file = try JournalFile(passing, in: directory, .direct)
    try file.reserve(byteCount)
  }

  private static func file(_ number: UInt64) -> String {
    SegmentHeader.file(number) + FileName.unfinished
  }

  /// Removes what there is of a segment that cannot be finished.
  static func giveUp(_ number: UInt64, _ directory: Directory) throws(IOError) {
    try directory.remove(file(number))
  }

  /// Does a step and says whether it was the last.
  mutating func advance(_ blocks: BlockWriter) throws(IOError) -> Bool {
    if offset == 0 {
      try blocks.write(header.encoded, to: file, at: 0)
      offset = SegmentHeader.byteCount
    }
    let count = min(SegmentPreparation.stepBytes, byteCount - offset)
    if count > 0 {
      try blocks.zero(file, from: offset, to: offset + count)
      offset += count
      return false
    }
    try file.sync()
    try directory.rename(file.name, to: SegmentHeader.file(header.number))
    return true
  }
}
