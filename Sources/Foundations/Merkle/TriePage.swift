internal import Primitives

/// A file that has the sections of a trie beside its leaves.
package protocol TrieFile: TrieLeaves {
  /// The number of sections.
  var sectionCount: Int { get }
  /// The sections at some indexes; the caller checks them.
  func sections(at indexes: Range<Int>) throws(TrieFault) -> [TrieSection]
}

extension SparseMerkleTrie {
  /// Adjacent sections of a file that form a subtree. Memory has only its hash, and the sections
  /// that were edited since.
  final class Page: Sendable {
    /// The place of a page in the tree and in its file.
    struct Extent {
      let depth: UInt16
      let sectionCount: UInt16
      let firstSection: UInt32
      let firstLeaf: UInt32

      var sections: Range<Int> { Int(firstSection)..<Int(firstSection) + Int(sectionCount) }
    }

    /// The most leaves that it has in the file. An edit hashes each of its sections once.
    static let leavesMax = 64

    let file: any TrieFile
    let extent: Extent
    let count: UInt32
    /// The parts that replace sections, by ascending index in the file.
    let edited: [(index: Int, part: Part)]
    let hash: Digest

    init(
      _ extent: Extent, in file: any TrieFile, edited: [(index: Int, part: Part)], count: Int,
      hash: Digest
    ) {
      (self.file, self.extent, self.edited) = (file, extent, edited)
      (self.count, self.hash) = (UInt32(count), hash)
    }

    /// The same subtree with its nodes in memory, checked against the hash.
    func expanded() throws(TrieFault) -> Part {
      var reader = SectionReader(self)
      let part = try reader.part(depth: Int(extent.depth))
      guard part.hash == hash, part.count(upTo: .max) == count else { throw SectionReader.fault }
      return part
    }
  }
}

extension SparseMerkleTrie.Part {
  /// Returns the node of a part that has two halves, and replaces a page by its nodes.
  mutating func expand() throws(TrieFault) -> SparseMerkleTrie.Inner? {
    if case .page(let page) = self { self = try page.expanded() }
    guard case .inner(let node) = self else { return nil }
    return node
  }
}

/// A cursor over the sections of a file, or of one page.
struct SectionReader {
  typealias Part = SparseMerkleTrie.Part
  typealias Page = SparseMerkleTrie.Page

  /// A section, with the part that replaces it if it was edited.
  struct Entry {
    let index: Int
    let places: Range<Int>
    let hash: Digest
    let edited: Part?

    var amount: TriePart {
      edited?.amount ?? (places.isEmpty ? .empty : places.count == 1 ? .leaf(hash) : .inner(hash))
    }
  }

  static let fault = TrieFault("the sections do not form the tree")
  private static let aheadMax = 1_024

  private let file: any TrieFile
  private var indexes: Range<Int>
  private var ahead: ArraySlice<TrieSection> = []
  private var edited: ArraySlice<(index: Int, part: Part)> = []
  private var place = 0

  init(_ file: any TrieFile) { (self.file, indexes) = (file, 0..<file.sectionCount) }

  init(_ page: Page) {
    (file, indexes) = (page.file, page.extent.sections)
    (edited, place) = (page.edited[...], Int(page.extent.firstLeaf))
  }

  var isAtEnd: Bool { indexes.isEmpty && place == file.count }

  /// Takes the next section if it is the whole subtree at a depth; `nil` if that has two halves.
  mutating func entry(depth: Int) throws(TrieFault) -> Entry? {
    if ahead.isEmpty, !indexes.isEmpty {
      ahead = try file.sections(at: indexes.prefix(Self.aheadMax))[...]
    }
    guard let section = ahead.first, (depth...256).contains(section.depth),
      section.count <= min(TrieSection.legacyLeavesMax, file.count - place)
    else { throw Self.fault }
    guard section.depth == depth else { return nil }
    ahead.removeFirst()
    let index = indexes.removeFirst()
    place += section.count
    return Entry(
      index: index, places: place - section.count..<place, hash: section.hash,
      edited: edited.first?.index == index ? edited.removeFirst().part : nil)
  }

  func part(of entry: Entry) throws(TrieFault) -> Part {
    if let part = entry.edited { return part }
    if entry.places.isEmpty { return .empty }
    guard entry.places.count == 1 else {
      return .stored(
        SparseMerkleTrie.Stored(
          entry.places, in: file, [], count: entry.places.count, hash: entry.hash))
    }
    guard let leaf = try file.leaves(at: entry.places).first else { throw Self.fault }
    return .leaf(SparseMerkleTrie.Leaf(leaf))
  }

  /// The next subtree, with all its nodes.
  mutating func part(depth: Int) throws(TrieFault) -> Part {
    if let entry = try entry(depth: depth) { return try part(of: entry) }
    return .joined(try part(depth: depth + 1), try part(depth: depth + 1))
  }

  /// The next subtree, down to the largest pages.
  mutating func pages(depth: Int) throws(TrieFault) -> Part {
    let start = (section: indexes.lowerBound, leaf: place)
    if let entry = try entry(depth: depth) { return try part(of: entry) }
    let whole = Part.joined(try pages(depth: depth + 1), try pages(depth: depth + 1))
    guard (TrieSection.leavesMax + 1...Page.leavesMax).contains(place - start.leaf),
      let sectionCount = UInt16(exactly: indexes.lowerBound - start.section)
    else { return whole }
    let extent = Page.Extent(
      depth: UInt16(depth), sectionCount: sectionCount, firstSection: UInt32(start.section),
      firstLeaf: UInt32(start.leaf))
    return .page(Page(extent, in: file, edited: [], count: place - start.leaf, hash: whole.hash))
  }
}
