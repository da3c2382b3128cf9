/// Membership and integrity checks.
extension SparseMerkleTrie {
  /// Returns whether the trie contains all of `leaves`, which must be sorted by key.
  ///
  /// File-backed leaves are not hashed, which would dominate the cost: a corrupt leaf simply fails
  /// to match.
  package func contains(_ leaves: [TrieSummary.Leaf]) throws(TrieFileError) -> Bool {
    try rootNode.contains(leaves[...], below: 0)
  }

  /// Reads all file-backed leaves and verifies them against their hashes.
  package func checkFile() throws(TrieFileError) { try rootNode.checkFile(below: 0) }
}

extension SparseMerkleTrie.Node {
  fileprivate func contains(
    _ leaves: ArraySlice<TrieSummary.Leaf>, below depth: Int
  ) throws(TrieFileError) -> Bool {
    guard let first = leaves.first else { return true }
    switch self {
    case .empty: return false
    case .leaf(let leaf):
      return leaves.count == 1 && first == TrieSummary.Leaf(key: leaf.key, value: leaf.value)
    case .inner(let node):
      let middle = leaves.split(at: depth)
      guard try node.left.contains(leaves[..<middle], below: depth + 1) else { return false }
      return try node.right.contains(leaves[middle...], below: depth + 1)
    case .stored(let node):
      return try Self.inner(node.load(depth: depth)).contains(leaves, below: depth)
    case .page(let page):
      var rest = leaves
      for leaf in try page.uncheckedLeaves() where leaf == rest.first { rest.removeFirst() }
      return rest.isEmpty
    }
  }

  fileprivate func checkFile(below depth: Int) throws(TrieFileError) {
    switch self {
    case .empty, .leaf: break
    case .inner(let node):
      try node.left.checkFile(below: depth + 1)
      try node.right.checkFile(below: depth + 1)
    case .stored(let node): try Self.inner(node.load(depth: .max)).checkFile(below: depth)
    case .page(let page):
      var cursor = try SectionCursor(page, depth: depth)
      while !cursor.isAtEnd {
        _ = try cursor.leaves()
        cursor.advance()
      }
    }
  }
}
