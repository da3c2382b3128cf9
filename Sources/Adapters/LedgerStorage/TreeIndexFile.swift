internal import Journal
internal import Merkle
internal import Platform
internal import Primitives
internal import Wire

/// The `TrieIndex` of a `TreeFile`, at its height or a later one. At two bytes per row, it can be
/// replaced far more often than that file.
///
/// ```
/// slots | "so.index" | the tree file's height, leaves and sections 24 | height 8 | edits 8
/// ```
struct TreeIndexFile {
  private static let endBytes = 48

  let height: UInt64
  let editCount: Int
  let slotCount: Int
  private let file: StoredFile

  static func path(in directory: String) -> String { "\(directory)/rows.index" }

  /// Opens the index; `nil` if it is missing or belongs to another tree file.
  init?(of tree: TreeFile, in directory: String) {
    // Without an index the tree file is scanned.
    guard let file = try? StoredFile(reading: Self.path(in: directory)),
      let size = try? file.byteCount(), size >= Self.endBytes + TrieIndexWriter.slotBytes,
      let end = file.read(at: size - Self.endBytes, count: Self.endBytes),
      end.starts(with: Self.signature(of: tree))
    else { return nil }
    self.file = file
    slotCount = (size - Self.endBytes) / TrieIndexWriter.slotBytes
    height = TreeFile.number(end, at: 32)
    editCount = min(Int(clamping: TreeFile.number(end, at: 40)), slotCount)
  }

  /// Writes an index with the slots of `fill`.
  static func write(
    of tree: TreeFile, height: UInt64, to output: TreeOutput, fill: (TrieIndexWriter) throws -> Void
  ) throws {
    let writer = TrieIndexWriter { slots in try output.append { $0.writeRaw(slots) } }
    try fill(writer)
    try output.append {
      $0.writeRaw(signature(of: tree))
      $0.write(height)
      $0.write(UInt64(writer.editCount))
    }
    try output.flush()
  }

  func slots(at indexes: Range<Int>) throws(TrieFileError) -> [UInt8] {
    let size = TrieIndexWriter.slotBytes
    guard let bytes = file.read(at: indexes.lowerBound * size, count: indexes.count * size) else {
      throw TrieFileError("\(file.path) cannot be read")
    }
    return bytes
  }

  private static func signature(of tree: TreeFile) -> [UInt8] {
    var writer = WireWriter()
    writer.writeRaw(Array("so.index".utf8))
    for number in [tree.leavesHeight, UInt64(tree.count), UInt64(tree.sectionCount)] {
      writer.write(number)
    }
    return writer.bytes
  }
}
