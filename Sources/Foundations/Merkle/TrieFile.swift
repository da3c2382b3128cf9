internal import Primitives

/// An immutable file with the leaves of a trie in ascending order of key, and their sections.
package protocol TrieFile: AnyObject, Sendable {
  /// The number of leaves.
  var count: Int { get }
  var sectionCount: Int { get }
  /// The log for later edits; if `nil`, they stay in memory.
  var editLog: (any TrieEditLog)? { get }

  /// Reads a range of leaves; the caller verifies them.
  func leaves(at indexes: Range<Int>) throws(TrieFileError) -> [TrieSummary.Leaf]
  /// Reads a range of sections; the caller verifies them.
  func sections(at indexes: Range<Int>) throws(TrieFileError) -> [TrieSection]
}

/// The error of a `TrieFile` that is unreadable or corrupt.
package struct TrieFileError: Error, Hashable, Sendable, CustomStringConvertible {
  static let sections = TrieFileError("the sections do not form the tree")
  static let index = TrieFileError("the index does not form the tree")

  package let description: String

  package init(_ description: String) {
    self.description = description
  }

  static func leaves(from index: Int) -> TrieFileError {
    TrieFileError("the leaves from index \(index) on differ from those written")
  }
}

extension SparseMerkleTrie {
  /// Opens a file-backed trie. The caller must compare its root with the expected one.
  package init(in file: any TrieFile) throws(TrieFileError) {
    do { self.init(try SectionScan.root(of: file) { $0 }, from: file) } catch {
      throw error as? TrieFileError ?? .sections
    }
  }
}

/// A pass over all sections of a file, which groups them into pages.
struct SectionScan {
  typealias Node = SparseMerkleTrie.Node

  private static let readAheadMax = 1_024

  let file: any TrieFile
  /// Maps each subtree that is not part of a page.
  let store: (Node) throws -> Node
  var next = (section: 0, leaf: 0)
  var readAhead: ArraySlice<TrieSection> = []

  static func root(of file: any TrieFile, storing store: @escaping (Node) throws -> Node) throws
    -> Node
  {
    var scan = SectionScan(file: file, store: store)
    let root = try scan.subtree(depth: 0)
    guard scan.next == (file.sectionCount, file.count) else { throw TrieFileError.sections }
    return root
  }

  private mutating func subtree(depth: Int) throws -> Node {
    if readAhead.isEmpty, next.section < file.sectionCount {
      readAhead = try file.sections(
        at: (next.section..<file.sectionCount).prefix(Self.readAheadMax))[...]
    }
    guard let section = readAhead.first, (depth...256).contains(section.depth),
      section.count <= min(TrieSection.storedLeavesMax, file.count - next.leaf)
    else { throw TrieFileError.sections }
    let start = next
    var hash = section.hash
    if section.depth > depth {
      let joined = Node.joined(try subtree(depth: depth + 1), try subtree(depth: depth + 1))
      guard (2...TriePage.leavesMax).contains(next.leaf - start.leaf) else {
        return try store(joined)
      }
      hash = joined.hash
    } else {
      readAhead.removeFirst()
      next = (next.section + 1, next.leaf + section.count)
      if section.count == 0 { return .empty }
      if section.count == 1 {
        return Node(try file.leaves(at: start.leaf..<next.leaf)[...], below: depth)
      }
    }
    guard let count = UInt16(exactly: next.section - start.section) else {
      throw TrieFileError.sections
    }
    return .page(
      TriePage(
        start.leaf..<next.leaf, in: file, .stored(first: UInt32(start.section), count: count),
        changes: [],
        count: next.leaf - start.leaf, hash: hash))
  }
}

/// A `TrieFile` in memory.
final class LeafList: TrieFile {
  private let leaves: [TrieSummary.Leaf]
  private let sections: [TriePage.Section]

  init(_ leaves: [TrieSummary.Leaf]) {
    var table = PageTable()
    table.append(leaves[...], written: leaves[...], changes: [], depth: 0)
    (self.leaves, sections) = (leaves, table.sections)
  }

  var count: Int { leaves.count }
  var sectionCount: Int { sections.count }
  var editLog: (any TrieEditLog)? { nil }

  func leaves(at indexes: Range<Int>) -> [TrieSummary.Leaf] { Array(leaves[indexes]) }
  func sections(at indexes: Range<Int>) -> [TrieSection] { sections[indexes].map(\.stored) }
}
