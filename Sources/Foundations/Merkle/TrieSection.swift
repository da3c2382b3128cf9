package import Primitives

/// The on-disk descriptor of a small subtree: all leaves that share a key prefix. Sections in key
/// order cover the whole trie, so their depths alone determine their prefixes.
package struct TrieSection: Hashable, Sendable {
  /// The maximum number of leaves per section. Fewer would need more memory for section hashes;
  /// more would make a lookup slower to verify.
  package static let leavesMax = 8
  /// The maximum that a reader accepts. An edit splits a section with more than `leavesMax`.
  static let storedLeavesMax = 32

  /// The prefix length in bits.
  package let depth: Int
  /// The number of leaves.
  package let count: Int
  package let hash: Digest

  package init(depth: Int, count: Int, hash: Digest) {
    self.depth = depth
    self.count = count
    self.hash = hash
  }
}

extension SparseMerkleTrie {
  /// Builds a trie from leaves in strictly ascending key order. With `isPacked`, they stay in one
  /// array that acts as a file, which needs a third of the memory but makes edits slower.
  package init(_ leaves: [TrieSummary.Leaf], isPacked: Bool = false) {
    precondition(
      zip(leaves, leaves.dropFirst()).allSatisfy { $0.key < $1.key },
      "\(leaves.count) leaves are not in order of key")
    if isPacked {
      do { try self.init(in: LeafList(leaves)) } catch { preconditionFailure("\(error)") }
    } else {
      self.init(Node(leaves[...], below: 0), from: nil)
    }
  }

  /// The number of leaves. O(nodes).
  package var count: Int { rootNode.count(upTo: .max) }

  /// Calls `body` with each section and its leaves, in key order. File-backed leaves are not
  /// verified, but keep their original hash, so a later reader detects corruption.
  package func forEachSection(
    _ body: (TrieSection, ArraySlice<TrieSummary.Leaf>) throws -> Void
  ) throws {
    try SparseMerkleTrie.visit(rootNode, depth: 0, body)
  }

  /// The leaves whose keys begin with the `depth` bits of `prefix`, in order. As in
  /// `forEachSection`, they are not hashed.
  package func leaves(under prefix: Int, depth: Int) throws(TrieFileError) -> [TrieSummary.Leaf] {
    var leaves: [TrieSummary.Leaf] = []
    let subtree = try descend(to: prefix, depth: depth)
    try subtree.part.collect(into: &leaves)
    return subtree.isExact ? leaves : leaves.filter { $0.key.leadingBits(depth) == prefix }
  }

  /// Returns the hash of the subtree at the `depth`-bit `prefix`.
  package func hash(under prefix: Int, depth: Int) throws(TrieFileError) -> Digest {
    let subtree = try descend(to: prefix, depth: depth)
    if subtree.isExact { return subtree.part.hash }
    return TrieSummary(of: try leaves(under: prefix, depth: depth)[...], below: depth).hash
  }

  private func descend(to prefix: Int, depth: Int) throws(TrieFileError) -> (
    part: Node, isExact: Bool
  ) {
    var subtree = rootNode
    for shift in (0..<depth).reversed() {
      guard let node = try subtree.children(depth: depth - shift - 1) else {
        return (subtree, false)
      }
      subtree = prefix >> shift & 1 == 1 ? node.right : node.left
    }
    return (subtree, true)
  }

  private static func visit(
    _ subtree: Node, depth: Int, _ body: (TrieSection, ArraySlice<TrieSummary.Leaf>) throws -> Void
  ) throws {
    if case .page(let page) = subtree {
      var rest = try page.uncheckedLeaves()[...]
      for section in try SectionCursor(page, depth: depth).table.sections {
        try body(section.stored, rest.prefix(Int(section.count)))
        rest = rest.dropFirst(Int(section.count))
      }
    } else if let node = try subtree.children(depth: .max),
      subtree.count(upTo: TrieSection.leavesMax) > TrieSection.leavesMax
    {
      try visit(node.left, depth: depth + 1, body)
      try visit(node.right, depth: depth + 1, body)
    } else {
      var leaves: [TrieSummary.Leaf] = []
      try subtree.collect(into: &leaves)
      try body(TrieSection(depth: depth, count: leaves.count, hash: subtree.hash), leaves[...])
    }
  }
}

extension SparseMerkleTrie.Node {
  /// Builds a subtree from leaves that share their first `depth` bits.
  init(_ leaves: ArraySlice<TrieSummary.Leaf>, below depth: Int) {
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

  /// Counts the leaves, stopping early once the count exceeds `limit`.
  func count(upTo limit: Int) -> Int {
    switch self {
    case .empty: return 0
    case .leaf: return 1
    case .page(let page): return Int(page.count)
    case .stored(let node): return node.count
    case .inner(let node):
      let left = node.left.count(upTo: limit)
      return left > limit ? left : left + node.right.count(upTo: limit - left)
    }
  }

  fileprivate func collect(into leaves: inout [TrieSummary.Leaf]) throws(TrieFileError) {
    switch self {
    case .empty: break
    case .page(let page): leaves += try page.uncheckedLeaves()
    case .stored(let node): try Self.inner(node.load(depth: .max)).collect(into: &leaves)
    case .leaf(let leaf): leaves.append(TrieSummary.Leaf(key: leaf.key, value: leaf.value))
    case .inner(let node):
      try node.left.collect(into: &leaves)
      try node.right.collect(into: &leaves)
    }
  }
}
