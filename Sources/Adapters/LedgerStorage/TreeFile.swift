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
package final class TreeFile: TrieIndex {
  /// The file's name beside `ledger.db`.
  static let name = "rows.tree"
  private static let magic = Array("so.tree1".utf8)
  private static let leafBytes = 64
  private static let sectionBytes = 36
  private static let endBytes = 32

  /// The disk space left free for essential writes.
  package static let freeBytesMin: UInt64 = 64 << 20

  /// The executed height of the trie, including the edits in its index.
  package var height: UInt64 { index?.height ?? leavesHeight }
  let leavesHeight: UInt64
  let index: TreeIndexFile?
  package var slotCount: Int { index?.slotCount ?? 0 }
  /// The number of leaves.
  package let count: Int
  package let sectionCount: Int
  /// The edits of the tries that this file backs.
  package var editLog: (any TrieEditLog)? { edits }
  let edits: TreeEditLog
  private let file: StoredFile

  private init(
    _ file: StoredFile, height: UInt64, count: Int, sectionCount: Int, index: TreeIndexFile? = nil
  ) {
    edits = TreeEditLog(in: Files.parent(of: file.path), after: index)
    self.index = index
    self.file = file
    self.sectionCount = sectionCount
    self.count = count
    leavesHeight = height
  }

  /// Returns the file's path in a ledger's directory.
  package static func path(in directory: String) -> String { "\(directory)/\(name)" }

  private static func sectionsPath(in directory: String) -> String { "\(directory)/rows.sections" }

  /// Reads a range of the index's slots.
  package func slots(at indexes: Range<Int>) throws(TrieFileError) -> [UInt8] {
    try index?.slots(at: indexes) ?? []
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
    let leaves = Int(clamping: number(end, at: 16))
    let sections = Int(clamping: number(end, at: 24))
    guard leaves <= size / leafBytes, sections <= size / sectionBytes,
      leaves * leafBytes + sections * sectionBytes + endBytes == size
    else { throw TrieFileError("\(path) is incomplete") }
    return try TreeFile(file, height: number(end, at: 8), count: leaves, sectionCount: sections)
      .tree(in: directory)
  }

  private func tree(in directory: String) throws(TrieFileError) -> SparseMerkleTrie {
    let index = TreeIndexFile(of: self, in: directory)
    let file = TreeFile(
      file, height: leavesHeight, count: count, sectionCount: sectionCount, index: index)
    return try index == nil ? SparseMerkleTrie(in: file) : SparseMerkleTrie(indexedBy: file)
  }

  static func number(_ bytes: [UInt8], at offset: Int) -> UInt64 {
    bytes[offset..<(offset + 8)].reversed().reduce(0) { $0 << 8 | UInt64($1) }
  }

  private static func section(_ bytes: [UInt8], at offset: Int) -> TrieSection {
    func number(_ offset: Int) -> Int { Int(bytes[offset]) | Int(bytes[offset + 1]) << 8 }
    return TrieSection(
      depth: number(offset), count: number(offset + 2), hash: digest(bytes, at: offset + 4))
  }

  // MARK: Writing

  /// Durably writes the trie of a height, replacing the previous files. With `isIndexOnly`, a
  /// trie that has a file keeps it.
  ///
  /// - Returns: an equal trie backed by the file.
  /// - Throws: `TrieFileError` if a part cannot be read; `IOError`, also if less than
  ///   `freeBytesMin` would remain; or the error of `checkAbort`, which is polled periodically. The
  ///   partial file is then removed; the previous one stays until a new one is complete.
  package static func write(
    _ tree: SparseMerkleTrie, height: UInt64, in directory: String,
    isIndexOnly: Bool = false, freeBytesMin: UInt64 = TreeFile.freeBytesMin,
    checkAbort: @escaping () throws -> Void = {}
  ) throws -> SparseMerkleTrie {
    func check(needing byteCount: Int) throws {
      try checkAbort()
      let freeBytes = DiskSpace(of: directory).bytes
      guard freeBytes >= freeBytesMin, freeBytes - freeBytesMin >= UInt64(max(0, byteCount)) else {
        throw IOError(code: ENOSPC, operation: "write \(path(in: directory))")
      }
    }
    do {
      let existing = isIndexOnly ? tree.file as? TreeFile : nil
      // Sections have about five leaves each, and are written twice.
      let byteCount = tree.count * (leafBytes + 2 * sectionBytes / 5)
      let output =
        try existing == nil
        ? TreeOutput(path(in: directory)) { try check(needing: byteCount - $0) } : nil
      guard let file = try output.map({ try writeLeaves(of: tree, height, to: $0) }) ?? existing
      else { preconditionFailure("the tree of height \(height) has no file") }
      let index = try TreeOutput(TreeIndexFile.path(in: directory)) { _ in try check(needing: 0) }
      try TreeIndexFile.write(of: file, height: height, to: index) {
        try existing == nil ? $0.write(file) : $0.write(tree)
      }
      try output?.install()
      try index.install()
      return try file.tree(in: directory)
    } catch {
      // The original error matters more, and the next startup retries the removal.
      try? removeUnfinished(from: directory)
      throw error
    }
  }

  private static func writeLeaves(
    of tree: SparseMerkleTrie, _ height: UInt64, to output: TreeOutput
  )
    throws -> TreeFile
  {
    let sections = try TreeOutput(sectionsPath(in: Files.parent(of: output.file.path))) { _ in }
    var count = 0
    var sectionCount = 0
    try tree.forEachSection { section, leaves in
      count += section.count
      sectionCount += 1
      try sections.append {
        $0.write(UInt16(section.depth))
        $0.write(UInt16(section.count))
        $0.write(section.hash)
      }
      try output.append {
        for leaf in leaves {
          $0.write(leaf.key)
          $0.write(leaf.value)
        }
      }
    }
    try output.append(moving: sections)
    try output.append {
      $0.writeRaw(magic)
      for number in [height, UInt64(count), UInt64(sectionCount)] { $0.write(number) }
    }
    try output.flush()
    return TreeFile(output.file, height: height, count: count, sectionCount: sectionCount)
  }

  /// Removes the files, so that startup rebuilds the trie.
  package static func remove(from directory: String) throws(IOError) {
    try Files.removeIfPresent(TreeIndexFile.path(in: directory))
    try Files.removeIfPresent(path(in: directory))
  }

  /// Removes partial files left by an earlier process.
  static func removeUnfinished(from directory: String) throws(IOError) {
    for path in [
      path(in: directory), TreeIndexFile.path(in: directory), sectionsPath(in: directory),
    ] {
      try Files.removeIfPresent(path + ".new")
    }
    try Files.removeIfPresent(TreeEditLog.path(in: directory))
  }
}
