internal import Journal
internal import Platform

/// Preallocates a segment in small steps, before it is needed.
///
/// The file is zero-filled, not just reserved: the first write to a reserved block changes the
/// extent map, which would cost a file system journal commit for every block of the log. The file
/// gets its final name once it is complete.
struct SegmentPreparation: Sendable {
  /// The bytes written per step, which bounds how long a log write is delayed.
  static let stepBytes = 128 * 1_024

  let header: SegmentHeader
  let byteCount: Int
  private let file: JournalFile
  private let directory: Directory
  private var offset = 0

  /// Creates the file and reserves its space.
  init(
    _ directory: Directory, _ header: SegmentHeader, byteCount: Int
  ) throws(IOError) {
    self.header = header
    self.byteCount = byteCount
    self.directory = directory
    let temporary = SegmentPreparation.file(header.number)
    try directory.remove(temporary)
    file = try JournalFile(temporary, in: directory, .direct)
    try file.reserve(byteCount)
  }

  private static func file(_ number: UInt64) -> String {
    SegmentHeader.file(number) + FileName.temporarySuffix
  }

  /// Removes a partial segment that cannot be finished.
  static func discard(_ number: UInt64, _ directory: Directory) throws(IOError) {
    try directory.remove(file(number))
  }

  /// Runs one step and returns whether the segment is complete.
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
