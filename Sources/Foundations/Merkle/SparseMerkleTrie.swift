internal import Crypto
package import Primitives

/// One key that a batch sets or removes.
package struct TrieEdit: Hashable, Sendable {
  /// The key.
  package let key: Digest
  /// Its new value; `nil` removes it.
  package let value: Digest?

  /// Sets `key`, or removes it.
  package init(key: Digest, value: Digest?) {
    self.key = key
    self.value = value
  }
}

/// A Merkle tree over keys and values whose root depends on them alone, whatever led there.
///
/// Binary over the bits of the keys, the most significant of the first byte first; bit 0 goes left.
/// A part without leaves hashes to zeros, and a part with one leaf to that leaf, however deep it
/// would stand (the shortcut of Dahlberg, Pulls and Peeters, "Efficient sparse Merkle trees", 2016,
/// taken further), so that a tree of random keys has hardly more inner nodes than leaves.
///
/// It is a value: a copy costs nothing, and a batch makes anew only what lies on the ways of its
/// keys and shares the rest with the copies (Driscoll, Sarnak, Sleator and Tarjan, "Making data
/// structures persistent", 1989). So whoever keeps a copy can prove what was there when it was
/// made.
///
/// Its lower parts may stand in a file, a few leaves each: in memory are hashes of pages and
/// what changed since, and a part is read when somebody wants to know or to change what is in it.
/// Whether a part stands there changes no root and no proof.
///
/// Invariants:
/// - T1: an inner node has at least two leaves below it.
/// - T2: every hash is that of what stands below; it is made once, with its node.
/// - T3: a part in a file has from two to `TriePage.leavesMax` leaves. What is read of it counts
///   only if it leads to its hash; `has` says no more than that leaves are equal.
package struct SparseMerkleTrie: Sendable {
  /// All leaves whose keys begin with the same bits.
  enum Part: Sendable {
    case empty
    case leaf(Leaf)
    case inner(Inner)
    case page(TriePage)
  }

  /// A key with its value.
  final class Leaf: Sendable {
    let key: Digest
    let value: Digest
    let hash: Digest

    init(_ key: Digest, _ value: Digest) {
      self.key = key
      self.value = value
      hash = Blake2b.hash(key, value, .trieLeaf)
    }
  }

  /// Two halves.
  final class Inner: Sendable {
    let left: Part
    let right: Part
    let hash: Digest

    init(_ left: Part, _ right: Part) {
      self.left = left
      self.right = right
      hash = Blake2b.hash(left.hash, right.hash, .trieNode)
    }
  }

  /// Leaves from which on a tree belongs into a file: some 30 MB.
  package static let memoryMax = 131_072

  private(set) var top = Part.empty
  /// Where the tree was taken from, as far as it has not changed since; `nil` when it grew here.
  package let file: (any TrieFile)?

  package init() { file = nil }

  init(_ top: Part, from file: (any TrieFile)?) {
    self.top = top
    self.file = file
  }

  /// The root; zero without leaves.
  package var root: Digest { top.hash }

  /// Applies a batch in strictly ascending order of key, and says of each edit whether its key had
  /// a value before. When it throws, the tree is as it was.
  package mutating func apply(_ batch: [TrieEdit]) throws(TrieFault) -> [Bool] {
    precondition(
      zip(batch, batch.dropFirst()).allSatisfy { $0.key < $1.key },
      "a batch of \(batch.count) edits is not in order of key")
    var editor = TrieEditor(edits: batch, loggedAt: file?.editLog?.append(batch))
    top = try editor.apply(batch.indices, to: top, depth: 0)
    return editor.found
  }

  /// Applies edits one after the other: of each key the last one counts.
  package mutating func apply(inTurn edits: [TrieEdit]) throws(TrieFault) {
    var places = Array(edits.indices)
    places.sort { edits[$0].key != edits[$1].key ? edits[$0].key < edits[$1].key : $0 < $1 }
    var last: [TrieEdit] = []
    for place in places {
      if last.last?.key == edits[place].key { last.removeLast() }
      last.append(edits[place])
    }
    _ = try apply(last)
  }

  /// The value of a key, if it has one.
  package func value(of key: Digest) throws(TrieFault) -> Digest? {
    var part = top
    var depth = 0
    while case .inner(let node) = part {
      part = key.bit(depth) ? node.right : node.left
      depth += 1
    }
    switch part {
    case .leaf(let leaf): return leaf.key == key ? leaf.value : nil
    case .page(let page):
      var cursor = try SectionCursor(page, depth: depth)
      // Execution checks the rows that it is about to edit.
      page.cache(cursor.table.sections)
      while cursor.section.depth > depth {
        if key.bit(depth) { cursor.skipSubtree(depth: depth + 1) }
        depth += 1
      }
      return try cursor.leaves(beside: key).first { $0.key == key }?.value
    case .empty, .inner: return nil
    }
  }
}

extension SparseMerkleTrie.Part {
  /// The hash that the levels above see.
  var hash: Digest {
    switch self {
    case .empty: .zero
    case .leaf(let leaf): leaf.hash
    case .inner(let node): node.hash
    case .page(let page): page.hash
    }
  }

  /// Whether both are the same in memory, and not only equal.
  func isIdentical(to other: Self) -> Bool {
    switch (self, other) {
    case (.empty, .empty): true
    case (.leaf(let left), .leaf(let right)): left === right
    case (.inner(let left), .inner(let right)): left === right
    case (.page(let left), .page(let right)): left === right
    case (.empty, _), (.leaf, _), (.inner, _), (.page, _): false
    }
  }

  /// What two halves amount to (T1).
  static func joined(_ left: Self, _ right: Self) -> Self {
    switch (left, right) {
    case (.empty, .empty), (.leaf, .empty): left
    case (.empty, .leaf): right
    case (.empty, _), (.leaf, _), (.inner, _), (.page, _):
      .inner(SparseMerkleTrie.Inner(left, right))
    }
  }
}

extension Digest {
  /// Bit `index`, the most significant of the first byte being bit 0.
  func bit(_ index: Int) -> Bool {
    let word =
      switch index >> 6 {
      case 0: words.0
      case 1: words.1
      case 2: words.2
      default: words.3
      }
    return word >> UInt64(63 - index & 63) & 1 == 1
  }

  /// How many first bits two digests share.
  func bitsShared(with other: Digest) -> Int {
    if words.0 != other.words.0 { return (words.0 ^ other.words.0).leadingZeroBitCount }
    if words.1 != other.words.1 { return 64 + (words.1 ^ other.words.1).leadingZeroBitCount }
    if words.2 != other.words.2 { return 128 + (words.2 ^ other.words.2).leadingZeroBitCount }
    return 192 + (words.3 ^ other.words.3).leadingZeroBitCount
  }
}
