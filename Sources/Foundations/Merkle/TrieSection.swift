package import Primitives

/// How a part of a trie stands in a file among the others: all leaves whose keys begin with the
/// same bits. Sections in the order of their keys cover the whole tree, so their depths alone say
/// which bits these are.
package struct TrieSection: Hashable, Sendable {
  /// The most leaves of a section. Fewer would need more memory for the hashes of all, more would
  /// take longer to check when one of them is wanted.
  package static let leavesMax = 8
  /// The same in files of format version 8 and earlier. An edit splits such a section.
  static let legacyLeavesMax = 32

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
      do { try self.init(in: LeafList(leaves)) } catch { preconditionFailure("\(error)") }
    } else {
      self.init(Part(leaves[...], below: 0), from: nil)
    }
  }

  /// The number of leaves. O(parts).
  package var count: Int { top.count(upTo: .max) }

  /// Calls `body` with each section and its leaves, in the order of keys. What comes out of a file
  /// is not compared with its hash, which stays what it is: who reads it there does that.
  package func forEachSection(
    _ body: (TrieSection, ArraySlice<TriePart.Leaf>) throws -> Void
  ) throws {
    try SparseMerkleTrie.visit(top, depth: 0, body)
  }

  /// The leaves whose keys begin with the `depth` bits of `prefix`, in order. As in
  /// `forEachSection`, they are not hashed.
  package func leaves(under prefix: Int, depth: Int) throws(TrieFault) -> [TriePart.Leaf] {
    var leaves: [TriePart.Leaf] = []
    let found = descend(to: prefix, depth: depth)
    try found.part.collect(into: &leaves)
    return found.isExact ? leaves : leaves.filter { $0.key.leadingBits(depth) == prefix }
  }

  /// The hash of those leaves, as a part at that depth.
  package func hash(under prefix: Int, depth: Int) throws(TrieFault) -> Digest {
    let found = descend(to: prefix, depth: depth)
    if found.isExact { return found.part.hash }
    return TriePart(of: try leaves(under: prefix, depth: depth)[...], below: depth).hash
  }

  private func descend(to prefix: Int, depth: Int) -> (part: Part, isExact: Bool) {
    var part = top
    for shift in (0..<depth).reversed() {
      guard case .inner(let node) = part else { return (part, false) }
      part = prefix >> shift & 1 == 1 ? node.right : node.left
    }
    return (part, true)
  }

  private static func visit(
    _ part: Part, depth: Int, _ body: (TrieSection, ArraySlice<TriePart.Leaf>) throws -> Void
  ) throws {
    if case .page(let page) = part {
      var rest = try page.uncheckedLeaves()[...]
      for section in try SectionCursor(page, depth: depth).table.sections {
        try body(section.stored, rest.prefix(Int(section.count)))
        rest = rest.dropFirst(Int(section.count))
      }
    } else if case .inner(let node) = part,
      part.count(upTo: TrieSection.leavesMax) > TrieSection.leavesMax
    {
      try visit(node.left, depth: depth + 1, body)
      try visit(node.right, depth: depth + 1, body)
    } else {
      var leaves: [TriePart.Leaf] = []
      try part.collect(into: &leaves)
      try body(TrieSection(depth: depth, count: leaves.count, hash: part.hash), leaves[...])
    }
  }
}

extension SparseMerkleTrie.Part {
  /// Makes a part of leaves that share their first `depth` bits.
  init(_ leaves: ArraySlice<TriePart.Leaf>, below depth: Int) {
    guard let first = leaves.first else {
      self = .empty
      return
    }
    if leaves.count == 1 {
      self = .leaf(SparseMerkleTrie.Leaf(first.key, first.value))
      return
    }
    let middle = leaves.split(at: depth)
    self = .joined(
      Self(leaves[..<middle], below: depth + 1), Self(leaves[middle...], below: depth + 1))
  }

  /// The number of leaves, or any greater one than `limit` when it is greater.
  func count(upTo limit: Int) -> Int {
    switch self {
    case .empty: return 0
    case .leaf: return 1
    case .page(let page): return Int(page.count)
    case .inner(let node):
      let left = node.left.count(upTo: limit)
      return left > limit ? left : left + node.right.count(upTo: limit - left)
    }
  }

  fileprivate func collect(into leaves: inout [TriePart.Leaf]) throws(TrieFault) {
    switch self {
    case .empty: break
    case .page(let page): leaves += try page.uncheckedLeaves()
    case .leaf(let leaf): leaves.append(TriePart.Leaf(key: leaf.key, value: leaf.value))
    case .inner(let node):
      try node.left.collect(into: &leaves)
      try node.right.collect(into: &leaves)
    }
  }
}
