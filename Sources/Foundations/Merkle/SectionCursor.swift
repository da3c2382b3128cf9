internal import Primitives
internal import Synchronization

/// A position among the sections of a page, which are known to lead to its hash.
struct SectionCursor {
  private let file: any TrieFile
  private(set) var table: PageTable
  /// The sums over the sections that were passed; `written` counts from the start of the file.
  private var passed = (sections: 0, leaves: 0, written: 0, changes: 0)

  /// Begins at the first section of a table that replaces a page's.
  init(_ table: PageTable, replacing page: TriePage) {
    (file, self.table) = (page.file, table)
    passed.written = Int(page.firstLeaf)
  }

  /// Begins at the first section of a page.
  init(_ page: TriePage, depth: Int) throws(TrieFault) {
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
      end.passed.leaves == page.count
    else { throw .sections }
  }

  var isAtEnd: Bool { passed.sections == table.sections.count }
  var section: TriePage.Section { table.sections[passed.sections] }
  var changes: ArraySlice<PageChange> {
    table.changes[passed.changes..<passed.changes + Int(section.changeCount)]
  }
  var fault: TrieFault { .leaves(from: passed.written) }

  // MARK: Moving

  mutating func advance() {
    let section = section
    passed.sections += 1
    passed.leaves += Int(section.count)
    passed.written += Int(section.writtenCount)
    passed.changes += Int(section.changeCount)
  }

  /// Passes the next subtree and returns its hash.
  mutating func hashSubtree(depth: Int) throws(TrieFault) -> TriePart {
    guard !isAtEnd, (depth...256).contains(Int(section.depth)) else { throw .sections }
    guard section.depth == depth else {
      return .joined(try hashSubtree(depth: depth + 1), try hashSubtree(depth: depth + 1))
    }
    defer { advance() }
    return section.amount
  }

  mutating func skipSubtree(depth: Int) {
    guard section.depth > depth else { return advance() }
    skipSubtree(depth: depth + 1)
    skipSubtree(depth: depth + 1)
  }

  /// Passes the next subtree and copies it into another table.
  mutating func copySubtree(depth: Int, into other: inout PageTable) throws(TrieFault) -> TriePart {
    let start = passed
    let amount = try hashSubtree(depth: depth)
    other.sections += table.sections[start.sections..<passed.sections]
    other.changes += table.changes[start.changes..<passed.changes]
    return amount
  }

  /// Passes the next subtree and returns it, split into pages.
  mutating func takeSubtree(depth: Int, hash: Digest? = nil) throws(TrieFault)
    -> SparseMerkleTrie.Part
  {
    var start = self
    skipSubtree(depth: depth)
    let (from, count) = (start.passed, passed.leaves - start.passed.leaves)
    if count > TriePage.leavesMax {
      return try .joined(start.takeSubtree(depth: depth + 1), start.takeSubtree(depth: depth + 1))
    }
    guard count > 0 else { return .empty }
    guard count > 1 else {
      while start.section.count == 0 { start.advance() }
      return SparseMerkleTrie.Part(try start.leaves()[...], below: depth)
    }
    let hash = if let hash { hash } else { try start.hashSubtree(depth: depth).hash }
    return .page(
      TriePage(
        from.written..<passed.written, in: file,
        .cached(Array(table.sections[from.sections..<passed.sections])),
        changes: Array(table.changes[from.changes..<passed.changes]), count: count,
        hash: hash))
  }

  // MARK: Reading the present section

  /// Its leaves in the file, its changes, and the resulting leaves. Those are not hashed yet, but
  /// their keys ascend and share the section's prefix, with `key` too.
  func read(beside key: Digest?) throws(TrieFault) -> (
    written: [TriePart.Leaf], edits: [TrieEdit], leaves: [TriePart.Leaf]
  ) {
    let places = passed.written..<passed.written + Int(section.writtenCount)
    let written = places.isEmpty ? [] : try file.leaves(at: places)
    let edits = try file.edits(of: changes)
    let leaves = written.applying(edits[...])
    guard written.count == places.count, leaves.count == section.count,
      leaves.areSubtree(at: Int(section.depth), beside: key)
    else { throw fault }
    return (written, edits, leaves)
  }

  /// Its leaves, checked against its hash.
  func leaves(beside key: Digest? = nil) throws(TrieFault) -> [TriePart.Leaf] {
    let leaves = try read(beside: key).leaves
    guard TriePart(of: leaves[...], below: Int(section.depth)).hash == section.hash else {
      throw fault
    }
    return leaves
  }
}
