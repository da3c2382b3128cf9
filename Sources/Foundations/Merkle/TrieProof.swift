internal import Crypto
package import Primitives

/// What shows that a key has a value under a root, or none.
package struct TrieProof: Hashable, Sendable {
  /// What the way of the key ends in.
  package enum Ending: Hashable, Sendable {
    /// The key's own leaf.
    case leaf
    /// A part without leaves.
    case empty
    /// The leaf of another key, alone where the key would be.
    case other(key: Digest, value: Digest)
  }

  /// The hashes beside the way, at most 256, the leaf's end first.
  package let siblings: [Digest]
  /// What the way ends in.
  package let ending: Ending

  package init(siblings: [Digest], ending: Ending) {
    self.siblings = siblings
    self.ending = ending
  }

  /// Whether this shows that under `root`, `key` has `value`, or no value where that is `nil`.
  package func shows(_ value: Digest?, of key: Digest, under root: Digest) -> Bool {
    guard siblings.count <= 256, var hash = start(value, key) else { return false }
    for (index, sibling) in siblings.enumerated() {
      hash =
        key.bit(siblings.count - 1 - index)
        ? Blake2b.hash(sibling, hash, .trieNode) : Blake2b.hash(hash, sibling, .trieNode)
    }
    return hash == root
  }

  /// The hash that the way ends in, if the ending can show what it is to show.
  private func start(_ value: Digest?, _ key: Digest) -> Digest? {
    switch (ending, value) {
    case (.leaf, .some(let value)): return Blake2b.hash(key, value, .trieLeaf)
    case (.empty, .none): return .zero
    case (.other(let other, let its), .none):
      guard other != key, (0..<siblings.count).allSatisfy({ other.bit($0) == key.bit($0) }) else {
        return nil
      }
      return Blake2b.hash(other, its, .trieLeaf)
    case (.leaf, .none), (.empty, .some), (.other, .some): return nil
    }
  }
}

extension SparseMerkleTrie {
  /// The proof of what the tree has for a key: its value, or that it has none.
  package func proof(of key: Digest) throws(TrieFault) -> TrieProof {
    var siblings: [Digest] = []
    var part = top
    while case .inner(let node) = part {
      let goesRight = key.bit(siblings.count)
      siblings.append(goesRight ? node.left.hash : node.right.hash)
      part = goesRight ? node.right : node.left
    }
    let last: TriePart.Leaf?
    switch part {
    case .leaf(let leaf): last = TriePart.Leaf(key: leaf.key, value: leaf.value)
    case .page(let page):
      var cursor = try SectionCursor(page, depth: siblings.count)
      while cursor.section.depth > siblings.count {
        var other = cursor
        other.skipSubtree(depth: siblings.count + 1)
        if key.bit(siblings.count) { swap(&cursor, &other) }
        siblings.append(try other.hashSubtree(depth: siblings.count + 1).hash)
      }
      last = SparseMerkleTrie.walk(to: key, among: try cursor.leaves(beside: key), &siblings)
    case .empty, .inner: last = nil
    }
    let ending: TrieProof.Ending =
      last.map { $0.key == key ? .leaf : .other(key: $0.key, value: $0.value) } ?? .empty
    return TrieProof(siblings: siblings.reversed(), ending: ending)
  }

  /// Goes on among the leaves of one part, and gives the one that the way ends in, if any (T1).
  private static func walk(
    to key: Digest, among leaves: [TriePart.Leaf], _ siblings: inout [Digest]
  ) -> TriePart.Leaf? {
    var rest = leaves[...]
    while rest.count > 1 {
      let depth = siblings.count
      let middle = rest.split(at: depth)
      let (left, right) = (rest[..<middle], rest[middle...])
      let goesRight = key.bit(depth)
      siblings.append(TriePart(of: goesRight ? left : right, below: depth + 1).hash)
      rest = goesRight ? right : left
    }
    return rest.first
  }
}
