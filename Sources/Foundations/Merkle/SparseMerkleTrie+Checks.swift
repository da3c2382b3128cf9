/// Comparing a tree with what others have of it, and with its own file.
extension SparseMerkleTrie {
  /// Whether it has all of some leaves, which are in ascending order of key.
  ///
  /// What stands in a file is not hashed for it, which would take most of the time: a leaf that
  /// went bad there is not the one that is asked for.
  package func has(_ leaves: [TriePart.Leaf]) throws(TrieFault) -> Bool {
    try top.has(leaves[...], below: 0)
  }

  /// Reads all that stands in a file and compares it with its hashes.
  package func checkFile() throws(TrieFault) { try top.checkFile(below: 0) }
}

extension SparseMerkleTrie.Part {
  fileprivate func has(
    _ leaves: ArraySlice<TriePart.Leaf>, below depth: Int
  ) throws(TrieFault) -> Bool {
    guard let first = leaves.first else { return true }
    switch self {
    case .empty: return false
    case .leaf(let leaf):
      return leaves.count == 1 && first == TriePart.Leaf(key: leaf.key, value: leaf.value)
    case .inner(let node):
      let middle = leaves.split(at: depth)
      guard try node.left.has(leaves[..<middle], below: depth + 1) else { return false }
      return try node.right.has(leaves[middle...], below: depth + 1)
    case .page(let page):
      var rest = leaves
      for leaf in try page.uncheckedLeaves() where leaf == rest.first { rest.removeFirst() }
      return rest.isEmpty
    }
  }

  fileprivate func checkFile(below depth: Int) throws(TrieFault) {
    switch self {
    case .empty, .leaf: break
    case .inner(let node):
      try node.left.checkFile(below: depth + 1)
      try node.right.checkFile(below: depth + 1)
    case .page(let page):
      var cursor = try SectionCursor(page, depth: depth)
      while !cursor.isAtEnd {
        _ = try cursor.leaves()
        cursor.advance()
      }
    }
  }
}
