internal import Primitives

/// An immutable file with the leaves of a trie in ascending order of key, and their sections.
package protocol TrieFile: AnyObject, Sendable {
  /// The number of leaves.
  var count: Int { get }
  /// The number of sections.
  var sectionCount: Int { get }
  /// Where later edits go; without one they stay in memory.
  var editLog: (any TrieEditLog)? { get }

  /// The leaves at some indexes; the caller checks them.
  func leaves(at places: Range<Int>) throws(TrieFault) -> [TriePart.Leaf]
  /// The sections at some indexes; the caller checks them.
  func sections(at indexes: Range<Int>) throws(TrieFault) -> [TrieSection]
}

/// The error of a `TrieFile` that is unreadable or corrupt.
package struct TrieFault: Error, Hashable, Sendable, CustomStringConvertible {
  static let sections = TrieFault("the sections do not form the tree")

  /// What is wrong.
  package let description: String

  package init(_ description: String) {
    self.description = description
  }

  static func leaves(from index: Int) -> TrieFault {
    TrieFault("the leaves from index \(index) on differ from those written")
  }
}

extension SparseMerkleTrie {
  /// Opens the tree of a file. Compare its root with the one that was written.
  package init(in file: any TrieFile) throws(TrieFault) {
    var scan = SectionScan(file: file)
    self.init(try scan.subtree(depth: 0), from: file)
    guard scan.next == (file.sectionCount, file.count) else { throw .sections }
  }
}

/// A pass over all sections of a file, which groups them into pages.
private struct SectionScan {
  typealias Part = SparseMerkleTrie.Part

  private static let aheadMax = 1_024

  let file: any TrieFile
  var next = (section: 0, leaf: 0)
  var ahead: ArraySlice<TrieSection> = []

  mutating func subtree(depth: Int) throws(TrieFault) -> Part {
    if ahead.isEmpty, next.section < file.sectionCount {
      ahead = try file.sections(at: (next.section..<file.sectionCount).prefix(Self.aheadMax))[...]
    }
    guard let section = ahead.first, (depth...256).contains(section.depth),
      section.count <= min(TrieSection.legacyLeavesMax, file.count - next.leaf)
    else { throw .sections }
    let start = next
    var hash = section.hash
    if section.depth > depth {
      let whole = Part.joined(try subtree(depth: depth + 1), try subtree(depth: depth + 1))
      guard (2...TriePage.leavesMax).contains(next.leaf - start.leaf) else { return whole }
      hash = whole.hash
    } else {
      ahead.removeFirst()
      next = (next.section + 1, next.leaf + section.count)
      if section.count == 0 { return .empty }
      if section.count == 1 {
        return Part(try file.leaves(at: start.leaf..<next.leaf)[...], below: depth)
      }
    }
    guard let count = UInt16(exactly: next.section - start.section) else { throw .sections }
    return .page(
      TriePage(
        start.leaf..<next.leaf, in: file, .stored(first: UInt32(start.section), count: count),
        changes: [],
        count: next.leaf - start.leaf, hash: hash))
  }
}

/// A `TrieFile` in memory.
final class LeafList: TrieFile {
  private let leaves: [TriePart.Leaf]
  private let sections: [TriePage.Section]

  init(_ leaves: [TriePart.Leaf]) {
    var table = PageTable()
    table.append(leaves[...], written: leaves[...], changes: [], depth: 0)
    (self.leaves, sections) = (leaves, table.sections)
  }

  var count: Int { leaves.count }
  var sectionCount: Int { sections.count }
  var editLog: (any TrieEditLog)? { nil }

  func leaves(at places: Range<Int>) -> [TriePart.Leaf] { Array(leaves[places]) }
  func sections(at indexes: Range<Int>) -> [TrieSection] { sections[indexes].map(\.stored) }
}
