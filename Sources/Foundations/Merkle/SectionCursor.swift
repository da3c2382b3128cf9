internal import Primitives
internal import Synchronization

/// A cursor over the sections (small subtrees) of a file-backed `TriePage`. The sections have been
/// verified against the page's hash.
struct SectionCursor {
  private let file: any TrieFile
  private(set) var table: PageTable
  /// Running totals over the consumed sections; `written` is the file index of the next stored
  /// leaf.
  private var consumed = (sections: 0, leaves: 0, written: 0, changes: 0)

  /// Starts at the first section of `table`, the edited replacement for the page's table.
  init(_ table: PageTable, replacing page: TriePage) {
    (file, self.table) = (page.file, table)
    consumed.written = Int(page.firstLeaf)
  }

  /// Begins at the first section of a page.
  init(_ page: TriePage, depth: Int) throws(TrieFileError) {
    self.init(PageTable(changes: page.changes), replacing: page)
    switch page.sections.withLock({ $0 }) {
    case .cached(let sections):
      table.sections = sections
      return
    case .evicted: table.sections = try page.computeSections(depth: depth)
    case .stored(let first, let count):
      table.sections = try file.sections(at: Int(first)..<Int(first) + Int(count)).map {
        let count = UInt16(clamping: $0.count)
        return TriePage.Section(
          hash: $0.hash, depth: UInt16(clamping: $0.depth), count: count, writtenCount: count,
          changeCount: 0)
      }
    }
    var end = self
    guard try end.hashSubtree(depth: depth).hash == page.hash, end.isAtEnd,
      end.consumed.leaves == page.count
    else { throw .sections }
  }

  var isAtEnd: Bool { consumed.sections == table.sections.count }
  var section: TriePage.Section { table.sections[consumed.sections] }
  var changes: ArraySlice<PageChange> {
    table.changes[consumed.changes..<consumed.changes + Int(section.changeCount)]
  }
  var corruptionError: TrieFileError { .leaves(from: consumed.written) }

  // MARK: Moving

  mutating func advance() {
    let section = section
    consumed.sections += 1
    consumed.leaves += Int(section.count)
    consumed.written += Int(section.writtenCount)
    consumed.changes += Int(section.changeCount)
  }

  /// Advances past the next subtree and returns its hash.
  mutating func hashSubtree(depth: Int) throws(TrieFileError) -> TrieSummary {
    guard !isAtEnd, (depth...256).contains(Int(section.depth)) else { throw .sections }
    guard section.depth == depth else {
      return .joined(try hashSubtree(depth: depth + 1), try hashSubtree(depth: depth + 1))
    }
    defer { advance() }
    return section.summary
  }

  mutating func skipSubtree(depth: Int) {
    guard section.depth > depth else { return advance() }
    skipSubtree(depth: depth + 1)
    skipSubtree(depth: depth + 1)
  }

  /// Advances past the next subtree and copies it into another table.
  mutating func copySubtree(depth: Int, into other: inout PageTable) throws(TrieFileError)
    -> TrieSummary
  {
    let start = consumed
    let summary = try hashSubtree(depth: depth)
    other.sections += table.sections[start.sections..<consumed.sections]
    other.changes += table.changes[start.changes..<consumed.changes]
    return summary
  }

  /// Advances past the next subtree and returns it, split into pages.
  mutating func takeSubtree(depth: Int, hash: Digest? = nil) throws(TrieFileError)
    -> SparseMerkleTrie.Node
  {
    var start = self
    skipSubtree(depth: depth)
    let from = start.consumed
    let count = consumed.leaves - start.consumed.leaves
    if count > TriePage.leavesMax {
      return try .joined(start.takeSubtree(depth: depth + 1), start.takeSubtree(depth: depth + 1))
    }
    guard count > 0 else { return .empty }
    guard count > 1 else {
      while start.section.count == 0 { start.advance() }
      return SparseMerkleTrie.Node(try start.leaves()[...], below: depth)
    }
    let hash = if let hash { hash } else { try start.hashSubtree(depth: depth).hash }
    return .page(
      TriePage(
        from.written..<consumed.written, in: file,
        .cached(Array(table.sections[from.sections..<consumed.sections])),
        changes: Array(table.changes[from.changes..<consumed.changes]), count: count,
        hash: hash))
  }

  // MARK: Reading the current section

  /// Returns the section's stored leaves, its edits and the resulting leaves. Checks that their
  /// keys ascend and share the section's prefix with `key`, but does not verify the hash.
  func read(near key: Digest?) throws(TrieFileError) -> (
    written: [TrieSummary.Leaf], edits: [TrieEdit], leaves: [TrieSummary.Leaf]
  ) {
    let indexes = consumed.written..<consumed.written + Int(section.writtenCount)
    let writtenLeaves = indexes.isEmpty ? [] : try file.leaves(at: indexes)
    let edits = try file.edits(of: changes)
    let leaves = writtenLeaves.applying(edits[...])
    guard writtenLeaves.count == indexes.count, leaves.count == section.count,
      leaves.areSubtree(at: Int(section.depth), near: key)
    else { throw corruptionError }
    return (writtenLeaves, edits, leaves)
  }

  /// Returns the section's leaves, verified against its hash.
  func leaves(near key: Digest? = nil) throws(TrieFileError) -> [TrieSummary.Leaf] {
    let leaves = try read(near: key).leaves
    guard TrieSummary(of: leaves[...], below: Int(section.depth)).hash == section.hash else {
      throw corruptionError
    }
    return leaves
  }
}
