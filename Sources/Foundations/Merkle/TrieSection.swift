package import Primitives

/// How a part of a trie stands in a file among the others: all leaves whose keys begin with the
/// same bits. Sections in the order of their keys cover the whole tree, so their depths alone say
/// which bits these are.
package struct TrieSection: Hashable, Sendable {
  /// The most leaves of a section. Fewer would need more memory for the hashes of all, more would
  /// take longer to check when one of them is wanted.
  package static let leavesMax = 32

  /// How many first bits of their keys the leaves share by their place.
  package let depth: Int
  /// The leaves.
  package let count: Int
  /// What they amount to.
  package let hash: Digest

  package init(depth: Int, count: Int, hash: Digest) {
    self.depth = depth
    self.count = count
    self.hash = hash
  }
}

extension SparseMerkleTrie {
  /// Makes a tree of leaves in strictly ascending order of key. One that `isPacked` leaves them in
  /// one list as if that were a file: it takes a third of the memory, and longer to change.
  package init(_ leaves: [TriePart.Leaf], isPacked: Bool = false) {
    precondition(
      zip(leaves, leaves.dropFirst()).allSatisfy { $0.key < $1.key },
      "\(leaves.count) leaves are not in order of key")
    if isPacked {
      let list = LeafList(leaves)
      self.init(Part(leaves[...], [], at: 0, in: list, below: 0), from: list)
    } else {
      self.init(Part(leaves[...], below: 0), from: nil)
    }
  }

  /// Takes up the tree that was written as `sections`, whose leaves stand in `file` one after the
  /// other. Compare its root with the one that was written.
  package init(_ sections: [TrieSection], in file: any TrieLeaves) throws(TrieFault) {
    var reader = SectionReader(sections: sections, file: file)
    self.init(try reader.part(depth: 0), from: file)
    guard reader.next == sections.count else { throw SectionReader.fault }
  }

  /// The number of leaves. O(parts).
  package var count: Int { top.count(upTo: .max) }

  /// Calls `body` with each section and its leaves, in the order of keys. What comes out of a file
  /// is not compared with its hash, which stays what it is: who reads it there does that.
  package func forEachSection(
    _ body: (TrieSection, [TriePart.Leaf]) throws -> Void
  ) throws {
    try SparseMerkleTrie.visit(top, depth: 0, body)
  }

  private static func visit(
    _ part: Part, depth: Int, _ body: (TrieSection, [TriePart.Leaf]) throws -> Void
  ) throws {
    let count = part.count(upTo: TrieSection.leavesMax)
    if count > TrieSection.leavesMax, case .inner(let node) = part {
      try visit(node.left, depth: depth + 1, body)
      try visit(node.right, depth: depth + 1, body)
      return
    }
    var leaves: [TriePart.Leaf] = []
    leaves.reserveCapacity(count)
    try part.collect(into: &leaves)
    try body(TrieSection(depth: depth, count: count, hash: part.hash), leaves)
  }
}

extension SparseMerkleTrie.Part {
  /// Makes a part of leaves that share their first `depth` bits.
  fileprivate init(_ leaves: ArraySlice<TriePart.Leaf>, below depth: Int) {
    guard let first = leaves.first else {
      self = .empty
      return
    }
    if leaves.count == 1 {
      self = .leaf(SparseMerkleTrie.Leaf(first))
      return
    }
    let middle = leaves.split(at: depth)
    self = .joined(
      Self(leaves[..<middle], below: depth + 1), Self(leaves[middle...], below: depth + 1))
  }

  /// The number of leaves, or any greater one than `limit` when it is greater.
  fileprivate func count(upTo limit: Int) -> Int {
    switch self {
    case .empty: return 0
    case .leaf: return 1
    case .stored(let stored): return Int(stored.count)
    case .inner(let node):
      let left = node.left.count(upTo: limit)
      return left > limit ? left : left + node.right.count(upTo: limit - left)
    }
  }

  fileprivate func collect(into leaves: inout [TriePart.Leaf]) throws(TrieFault) {
    switch self {
    case .empty: break
    case .leaf(let leaf): leaves.append(TriePart.Leaf(key: leaf.key, value: leaf.value))
    case .stored(let stored): leaves += try stored.unchecked()
    case .inner(let node):
      try node.left.collect(into: &leaves)
      try node.right.collect(into: &leaves)
    }
  }
}

/// Leaves in memory.
private final class LeafList: TrieLeaves {
  private let leaves: [TriePart.Leaf]

  init(_ leaves: [TriePart.Leaf]) {
    self.leaves = leaves
  }

  func leaves(at places: Range<Int>) -> [TriePart.Leaf] { Array(leaves[places]) }
}

/// Makes a tree of sections.
private struct SectionReader {
  static let fault = TrieFault("the sections do not form a tree")

  let sections: [TrieSection]
  let file: any TrieLeaves
  var next = 0
  private var place = 0

  init(sections: [TrieSection], file: any TrieLeaves) {
    self.sections = sections
    self.file = file
  }

  /// The part whose place is `depth` bits deep, from the next sections.
  mutating func part(depth: Int) throws(TrieFault) -> SparseMerkleTrie.Part {
    guard next < sections.count, (depth...256).contains(sections[next].depth) else {
      throw SectionReader.fault
    }
    let section = sections[next]
    if section.depth > depth {
      return .joined(try part(depth: depth + 1), try part(depth: depth + 1))
    }
    let places = place..<(place + section.count)
    next += 1
    place = places.upperBound
    switch section.count {
    case 0: return .empty
    case 1:
      guard let leaf = try file.leaves(at: places).first else { throw SectionReader.fault }
      return .leaf(SparseMerkleTrie.Leaf(leaf))
    case 2...TrieSection.leavesMax:
      return .stored(
        SparseMerkleTrie.Stored(places, in: file, [], count: section.count, hash: section.hash))
    default: throw SectionReader.fault
    }
  }
}
