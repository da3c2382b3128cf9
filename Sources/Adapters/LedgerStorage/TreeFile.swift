internal import Journal
internal import Glibc
package import Merkle
package import Platform
internal import Primitives
internal import Wire

/// The tree over the rows of a ledger as it was after one height, in a file that never changes: the
/// next one takes its name, and who still reads this one goes on.
///
/// ```
/// leaf      key 32 | value 32                             ascending
/// section   depth 2 | count of leaves 2 | hash 32         in the order of their leaves
/// end       "so.tree1" | height 8 | leaves 8 | sections 8
/// ```
///
/// Numbers are little-endian. Nothing has a checksum: sections lead to the root over all rows, and
/// leaves to the hash of their section.
package final class TreeFile: TrieFile {
  /// The file's name beside `ledger.db`.
  static let name = "rows.tree"
  private static let mark = Array("so.tree1".utf8)
  private static let leafBytes = 64
  private static let sectionBytes = 36
  private static let endBytes = 32
  /// Bytes that are written at once.
  private static let blockBytes = 1 << 20
  /// Bytes after which what was written is made durable: others who do the same wait for it.
  private static let syncedBytes = 16 << 20
  /// Bytes of the disk that a file leaves to what cannot do without.
  package static let roomLeft: UInt64 = 64 << 20

  /// The height after which the rows were these.
  package let height: UInt64
  /// The number of leaves.
  package let count: Int
  /// The number of sections.
  package let sectionCount: Int
  /// The edits of its trees.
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

  /// Where the file of a ledger is.
  package static func path(in directory: String) -> String { "\(directory)/\(name)" }

  /// Where it stands while it is written.
  private static func unfinishedPath(in directory: String) -> String {
    "\(path(in: directory)).new"
  }

  /// The leaves at some places.
  package func leaves(at places: Range<Int>) throws(TrieFileError) -> [TrieSummary.Leaf] {
    let bytes = file.read(
      at: places.lowerBound * TreeFile.leafBytes, count: places.count * TreeFile.leafBytes)
    guard let bytes else { throw TrieFileError("\(file.path) cannot be read") }
    return (0..<places.count).map { index in
      let place = index * TreeFile.leafBytes
      return TrieSummary.Leaf(
        key: TreeFile.digest(bytes, at: place), value: TreeFile.digest(bytes, at: place + 32))
    }
  }

  /// The sections at some indexes.
  package func sections(at indexes: Range<Int>) throws(TrieFileError) -> [TrieSection] {
    let size = TreeFile.sectionBytes
    let bytes = file.read(
      at: count * TreeFile.leafBytes + indexes.lowerBound * size, count: indexes.count * size)
    guard let bytes else { throw TrieFileError("\(file.path) cannot be read") }
    return (0..<indexes.count).map { TreeFile.section(bytes, at: $0 * size) }
  }

  static func digest(_ bytes: [UInt8], at place: Int) -> Digest {
    bytes.withUnsafeBytes { buffer in
      func word(_ offset: Int) -> UInt64 {
        UInt64(
          bigEndian: unsafe buffer.loadUnaligned(fromByteOffset: place + offset, as: UInt64.self))
      }
      return Digest(words: word(0), word(8), word(16), word(24))
    }
  }

  // MARK: Reading

  /// The tree in a ledger's directory; `nil` when there is none. Whoever takes it compares its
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
      end.starts(with: mark)
    else { throw TrieFileError("\(path) is not a tree file") }
    func number(_ place: Int) -> UInt64 {
      end[place..<(place + 8)].reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
    let (leaves, sections) = (Int(clamping: number(16)), Int(clamping: number(24)))
    guard leaves <= size / leafBytes, sections <= size / sectionBytes,
      leaves * leafBytes + sections * sectionBytes + endBytes == size
    else { throw TrieFileError("\(path) is incomplete") }
    return try SparseMerkleTrie(
      in: TreeFile(file, height: number(8), count: leaves, sectionCount: sections))
  }

  private static func section(_ bytes: [UInt8], at place: Int) -> TrieSection {
    func number(_ place: Int) -> Int { Int(bytes[place]) | Int(bytes[place + 1]) << 8 }
    return TrieSection(
      depth: number(place), count: number(place + 2), hash: digest(bytes, at: place + 4))
  }

  // MARK: Writing

  /// Writes a tree that is that of a ledger after a height, durably and in the place of the one
  /// before.
  ///
  /// - Returns: the same tree, from the file.
  /// - Throws: `TrieFileError` when a part cannot be read, `IOError`, also when the disk would have
  ///   less than `roomLeft` left, or what `checkAbort` throws, which is asked now and then. What
  ///   was begun is removed then, and the file before stays until another is whole.
  package static func write(
    _ tree: SparseMerkleTrie, height: UInt64, in directory: String,
    roomLeft: UInt64 = TreeFile.roomLeft, mayGoOn: () throws -> Void = {}
  ) throws -> SparseMerkleTrie {
    // Sections have about five leaves each.
    let byteCount = tree.count * (leafBytes + sectionBytes / 5)
    do {
      return try write(tree, height, in: directory) { place in
        try mayGoOn()
        let room = DiskSpace(of: directory).bytes
        guard room >= roomLeft, room - roomLeft >= UInt64(max(0, byteCount - place)) else {
          throw IOError(code: ENOSPC, operation: "write \(path(in: directory))")
        }
      }
    } catch {
      // A disk that does not even remove it has worse to tell; the next opening tries again.
      try? removeUnfinished(from: directory)
      throw error
    }
  }

  private static func write(
    _ tree: SparseMerkleTrie, _ height: UInt64, in directory: String,
    mayGoOn: (_ place: Int) throws -> Void
  ) throws -> SparseMerkleTrie {
    let file = try StoredFile(path: unfinishedPath(in: directory), isNew: true)
    var (sections, count) = (WireWriter(), 0)
    var block = WireWriter(capacity: blockBytes + 2 * TrieSection.leavesMax * leafBytes)
    var place = 0
    func flush() throws {
      try mayGoOn(place)
      try file.append(block.bytes, at: place)
      if place % syncedBytes + block.bytes.count >= syncedBytes { try file.sync() }
      place += block.bytes.count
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
    block.writeRaw(mark)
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

  /// Removes the file, from which a start would take the tree.
  package static func remove(from directory: String) throws(IOError) {
    try Files.removeIfPresent(path(in: directory))
  }

  /// Removes what was written of a file when its program ended.
  static func removeUnfinished(from directory: String) throws(IOError) {
    try Files.removeIfPresent(unfinishedPath(in: directory))
    try Files.removeIfPresent(TreeEditLog.path(in: directory))
  }
}
