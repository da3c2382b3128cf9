internal import Journal
internal import Glibc
package import Merkle
package import Platform
internal import Primitives
internal import Wire

/// An immutable file with a ledger's row trie at one height. The next file replaces it by a rename,
/// which does not affect open readers.
///
/// ```
/// leaf      key 32 | value 32                             ascending
/// section   depth 2 | count of leaves 2 | hash 32         in the order of their leaves
/// end       "so.tree1" | height 8 | leaves 8 | sections 8
/// ```
///
/// Numbers are little-endian. Nothing has a checksum: sections are verified against the rows root,
/// and leaves against their section's hash.
package final class TreeFile: TrieFile {
  /// The file's name beside `ledger.db`.
  static let name = "rows.tree"
  private static let magic = Array("so.tree1".utf8)
  private static let leafBytes = 64
  private static let sectionBytes = 36
  private static let endBytes = 32
  /// The size of one write.
  private static let blockBytes = 1 << 20
  /// The bytes between syncs, bounded because other files' syncs wait for them.
  private static let syncIntervalBytes = 16 << 20
  /// The disk space left free for essential writes.
  package static let freeBytesMin: UInt64 = 64 << 20

  /// The executed height of the trie.
  package let height: UInt64
  /// The number of leaves.
  package let count: Int
  package let sectionCount: Int
  /// The edits of the tries that this file backs.
  package var editLog: (any TrieEditLog)? { edits }
  let edits: TreeEditLog
  private let file: StoredFile

  private init(_ file: StoredFile, height: UInt64, count: Int, sectionCount: Int) {
    edits = TreeEditLog(in: Files.parent(of: file.path))
    self.file = file
    self.sectionCount = sectionCount
    self.count = count
    self.height = height
  }

  /// Returns the file's path in a ledger's directory.
  package static func path(in directory: String) -> String { "\(directory)/\(name)" }

  /// Returns the temporary path used while writing.
  private static func unfinishedPath(in directory: String) -> String {
    "\(path(in: directory)).new"
  }

  /// Reads a range of leaves.
  package func leaves(at indexes: Range<Int>) throws(TrieFileError) -> [TrieSummary.Leaf] {
    let bytes = file.read(
      at: indexes.lowerBound * TreeFile.leafBytes, count: indexes.count * TreeFile.leafBytes)
    guard let bytes else { throw TrieFileError("\(file.path) cannot be read") }
    return (0..<indexes.count).map { index in
      let offset = index * TreeFile.leafBytes
      return TrieSummary.Leaf(
        key: TreeFile.digest(bytes, at: offset), value: TreeFile.digest(bytes, at: offset + 32))
    }
  }

  /// Reads a range of sections.
  package func sections(at indexes: Range<Int>) throws(TrieFileError) -> [TrieSection] {
    let size = TreeFile.sectionBytes
    let bytes = file.read(
      at: count * TreeFile.leafBytes + indexes.lowerBound * size, count: indexes.count * size)
    guard let bytes else { throw TrieFileError("\(file.path) cannot be read") }
    return (0..<indexes.count).map { TreeFile.section(bytes, at: $0 * size) }
  }

  static func digest(_ bytes: [UInt8], at start: Int) -> Digest {
    bytes.withUnsafeBytes { buffer in
      func word(_ offset: Int) -> UInt64 {
        UInt64(
          bigEndian: unsafe buffer.loadUnaligned(fromByteOffset: start + offset, as: UInt64.self))
      }
      return Digest(words: word(0), word(8), word(16), word(24))
    }
  }

  // MARK: Reading

  /// Opens the trie in a ledger's directory; `nil` if there is none. The caller must verify its
  /// root.
  package static func tree(in directory: String) throws(TrieFileError) -> SparseMerkleTrie? {
    let path = path(in: directory)
    guard Files.exists(path) else { return nil }
    let file: StoredFile
    let size: Int
    do throws(IOError) {
      file = try StoredFile(reading: path)
      size = try file.byteCount()
    } catch {
      throw TrieFileError("\(error)")
    }
    guard size >= endBytes, let end = file.read(at: size - endBytes, count: endBytes),
      end.starts(with: magic)
    else { throw TrieFileError("\(path) is not a tree file") }
    func number(_ offset: Int) -> UInt64 {
      end[offset..<(offset + 8)].reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
    let (leaves, sections) = (Int(clamping: number(16)), Int(clamping: number(24)))
    guard leaves <= size / leafBytes, sections <= size / sectionBytes,
      leaves * leafBytes + sections * sectionBytes + endBytes == size
    else { throw TrieFileError("\(path) is incomplete") }
    return try SparseMerkleTrie(
      in: TreeFile(file, height: number(8), count: leaves, sectionCount: sections))
  }

  private static func section(_ bytes: [UInt8], at offset: Int) -> TrieSection {
    func number(_ offset: Int) -> Int { Int(bytes[offset]) | Int(bytes[offset + 1]) << 8 }
    return TrieSection(
      depth: number(offset), count: number(offset + 2), hash: digest(bytes, at: offset + 4))
  }

  // MARK: Writing

  /// Durably writes the trie of a height, replacing the previous file.
  ///
  /// - Returns: an equal trie backed by the file.
  /// - Throws: `TrieFileError` if a part cannot be read; `IOError`, also if less than
  ///   `freeBytesMin` would remain; or the error of `checkAbort`, which is polled periodically. The
  ///   partial file is then removed; the previous one stays until a new one is complete.
  package static func write(
    _ tree: SparseMerkleTrie, height: UInt64, in directory: String,
    freeBytesMin: UInt64 = TreeFile.freeBytesMin, checkAbort: () throws -> Void = {}
  ) throws -> SparseMerkleTrie {
    // Sections have about five leaves each.
    let byteCount = tree.count * (leafBytes + sectionBytes / 5)
    do {
      return try write(tree, height, in: directory) { offset in
        try checkAbort()
        let freeBytes = DiskSpace(of: directory).bytes
        guard freeBytes >= freeBytesMin,
          freeBytes - freeBytesMin >= UInt64(max(0, byteCount - offset))
        else {
          throw IOError(code: ENOSPC, operation: "write \(path(in: directory))")
        }
      }
    } catch {
      // The original error matters more, and the next startup retries the removal.
      try? removeUnfinished(from: directory)
      throw error
    }
  }

  private static func write(
    _ tree: SparseMerkleTrie, _ height: UInt64, in directory: String,
    checkAbort: (_ offset: Int) throws -> Void
  ) throws -> SparseMerkleTrie {
    let file = try StoredFile(path: unfinishedPath(in: directory), isNew: true)
    var (sections, count) = (WireWriter(), 0)
    var block = WireWriter(capacity: blockBytes + 2 * TrieSection.leavesMax * leafBytes)
    var offset = 0
    func flush() throws {
      try checkAbort(offset)
      try file.append(block.bytes, at: offset)
      if offset % syncIntervalBytes + block.bytes.count >= syncIntervalBytes { try file.sync() }
      offset += block.bytes.count
      block.removeAll()
    }
    try tree.forEachSection { section, leaves in
      sections.write(UInt16(section.depth))
      sections.write(UInt16(section.count))
      sections.write(section.hash)
      count += section.count
      for leaf in leaves {
        block.write(leaf.key)
        block.write(leaf.value)
      }
      if block.bytes.count >= blockBytes { try flush() }
    }
    try flush()
    let sectionCount = sections.bytes.count / sectionBytes
    swap(&block, &sections)
    block.writeRaw(magic)
    block.write(height)

    block.write(UInt64(count))
    block.write(UInt64(sectionCount))
    try flush()
    try file.sync()
    try Files.moveIfPresent(file.path, to: path(in: directory))
    try Files.syncDirectory(directory)
    return try SparseMerkleTrie(
      in: TreeFile(file, height: height, count: count, sectionCount: sectionCount))
  }

  /// Removes the file, so that startup rebuilds the trie.
  package static func remove(from directory: String) throws(IOError) {
    try Files.removeIfPresent(path(in: directory))
  }

  /// Removes partial files left by an earlier process.
  static func removeUnfinished(from directory: String) throws(IOError) {
    try Files.removeIfPresent(unfinishedPath(in: directory))
    try Files.removeIfPresent(TreeEditLog.path(in: directory))
  }
}
