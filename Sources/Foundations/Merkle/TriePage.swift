internal import Primitives

/// A subtree whose leaves are adjacent in a file.
///
/// Memory has only its hash until it is edited, and then also its sections and changes, as two flat
/// arrays: nodes would take four times as much.
final class TriePage: Sendable {
  /// A `TrieSection` with its share of the page's written leaves and changes.
  struct Section {
    let hash: Digest
    let depth: UInt16
    let count: UInt16
    let writtenCount: UInt16
    let changeCount: UInt16

    var amount: TriePart { count == 0 ? .empty : count == 1 ? .leaf(hash) : .inner(hash) }
    var stored: TrieSection { TrieSection(depth: Int(depth), count: Int(count), hash: hash) }
  }

  enum Sections {
    /// Their indexes in the file.
    case stored(Range<Int>)
    case edited([Section])
  }

  /// The most leaves. An edit hashes each of its sections once.
  static let leavesMax = 64

  let file: any TrieFile
  let hash: Digest
  let changes: [TrieEdit]
  let sections: Sections
  let count: UInt8
  private let writtenCount: UInt8
  let firstLeaf: UInt32

  init(
    _ written: Range<Int>, in file: any TrieFile, _ sections: Sections, changes: [TrieEdit],
    count: Int, hash: Digest
  ) {
    precondition((2...Self.leavesMax).contains(count), "T3: a page of \(count) leaves")
    (self.file, self.sections, self.changes, self.hash) = (file, sections, changes, hash)
    (firstLeaf, writtenCount) = (UInt32(written.lowerBound), UInt8(written.count))
    self.count = UInt8(count)
  }

  /// All leaves, not compared with the hash.
  func uncheckedLeaves() throws(TrieFault) -> [TriePart.Leaf] {
    let written = try file.leaves(at: Int(firstLeaf)..<Int(firstLeaf) + Int(writtenCount))
    let leaves = merged(written[...], changes[...], TriePart.Leaf.init)
    guard leaves.count == count else { throw .leaves(from: Int(firstLeaf)) }
    return leaves
  }
}

/// The sections of a subtree and their changes, both in the order of their keys. Only written
/// leaves have a removal among the changes.
struct PageTable {
  var sections: [TriePage.Section] = []
  var changes: [TrieEdit] = []

  /// Adds the sections of a subtree, whose `leaves` result from `written` and `changes`.
  mutating func append(
    _ leaves: ArraySlice<TriePart.Leaf>, written: ArraySlice<TriePart.Leaf>,
    changes: ArraySlice<TrieEdit>, depth: Int, hash: Digest? = nil
  ) {
    guard leaves.count > TrieSection.leavesMax else {
      sections.append(
        TriePage.Section(
          hash: hash ?? TriePart(of: leaves, below: depth).hash, depth: UInt16(depth),
          count: UInt16(leaves.count), writtenCount: UInt16(written.count),
          changeCount: UInt16(changes.count)))
      return self.changes += changes
    }
    let (leaf, old) = (leaves.split(at: depth), written.split(at: depth))
    let change = changes.split(at: depth)
    append(leaves[..<leaf], written: written[..<old], changes: changes[..<change], depth: depth + 1)
    append(leaves[leaf...], written: written[old...], changes: changes[change...], depth: depth + 1)
  }

  /// Joins the sections from an index on, which form a subtree, if they are two that fit into one.
  mutating func join(from index: Int, hash: Digest) {
    guard sections.count == index + 2 else { return }
    let (left, right) = (sections[index], sections[index + 1])
    guard left.count + right.count <= TrieSection.leavesMax else { return }
    sections.removeLast()
    sections[index] = TriePage.Section(
      hash: hash, depth: left.depth - 1, count: left.count + right.count,
      writtenCount: left.writtenCount + right.writtenCount,
      changeCount: left.changeCount + right.changeCount)
  }
}
