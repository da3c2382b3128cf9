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
      let list = LeafList(leaves)
      self.init(Part(leaves[...], [], at: 0, in: list, below: 0), from: list)
    } else {
      self.init(Part(leaves[...], below: 0), from: nil)
    }
  }

  /// Opens the tree of a file. Compare its root with the one that was written.
  package init(in file: any TrieFile) throws(TrieFault) {
    var reader = SectionReader(file)
    self.init(try reader.pages(depth: 0), from: file)
    guard reader.isAtEnd else { throw SectionReader.fault }
  }

  /// The number of leaves. O(parts).
  package var count: Int { top.count(upTo: .max) }

  /// Calls `body` with each section and its leaves, in the order of keys. What comes out of a file
  /// is not compared with its hash, which stays what it is: who reads it there does that.
  package func forEachSection(
    _ body: (TrieSection, [TriePart.Leaf]) throws -> Void
  ) throws {
    var reader = LeafReader()
    try SparseMerkleTrie.visit(top, depth: 0, &reader, body)
  }

  /// The leaves whose keys begin with the `depth` bits of `prefix`, in order. As in
  /// `forEachSection`, they are not hashed.
  package func leaves(under prefix: Int, depth: Int) throws(TrieFault) -> [TriePart.Leaf] {
    var (reader, leaves) = (LeafReader(), [TriePart.Leaf]())
    let found = try descend(to: prefix, depth: depth)
    try found.part.collect(into: &leaves, &reader)
    return found.isExact ? leaves : leaves.filter { $0.key.leadingBits(depth) == prefix }
  }

  /// The hash of those leaves, as a part at that depth.
  package func hash(under prefix: Int, depth: Int) throws(TrieFault) -> Digest {
    let found = try descend(to: prefix, depth: depth)
    if found.isExact { return found.part.hash }
    return TriePart(of: try leaves(under: prefix, depth: depth)[...], below: depth).hash
  }

  private func descend(to prefix: Int, depth: Int) throws(TrieFault) -> (part: Part, isExact: Bool)
  {
    var part = top
    for shift in (0..<depth).reversed() {
      guard let node = try part.expand() else { return (part, false) }
      part = prefix >> shift & 1 == 1 ? node.right : node.left
    }
    return (part, true)
  }

  private static func visit(
    _ part: Part, depth: Int, _ reader: inout LeafReader,
    _ body: (TrieSection, [TriePart.Leaf]) throws -> Void
  ) throws {
    var part = part
    let count = part.count(upTo: TrieSection.leavesMax)
    if count > TrieSection.leavesMax, let node = try part.expand() {
      try visit(node.left, depth: depth + 1, &reader, body)
      try visit(node.right, depth: depth + 1, &reader, body)
      return
    }
    var leaves: [TriePart.Leaf] = []
    leaves.reserveCapacity(count)
    try part.collect(into: &leaves, &reader)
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
  func count(upTo limit: Int) -> Int {
    switch self {
    case .empty: return 0
    case .leaf: return 1
    case .page(let page): return Int(page.count)
    case .stored(let stored): return Int(stored.count)
    case .inner(let node):
      let left = node.left.count(upTo: limit)
      return left > limit ? left : left + node.right.count(upTo: limit - left)
    }
  }

  fileprivate func collect(into leaves: inout [TriePart.Leaf], _ reader: inout LeafReader)
    throws(TrieFault)
  {
    switch self {
    case .empty: break
    case .page(let page): try page.expanded().collect(into: &leaves, &reader)
    case .leaf(let leaf): leaves.append(TriePart.Leaf(key: leaf.key, value: leaf.value))
    case .stored(let stored): try reader.append(stored, to: &leaves)
    case .inner(let node):
      try node.left.collect(into: &leaves, &reader)
      try node.right.collect(into: &leaves, &reader)
    }
  }
}

/// Reads sections in the order of their file, many with one call.
private struct LeafReader {
  private static let aheadMax = 512

  private var file: (any TrieLeaves)?
  private var places = 0..<0
  private var leaves: [TriePart.Leaf] = []

  mutating func append(_ stored: SparseMerkleTrie.Stored, to result: inout [TriePart.Leaf])
    throws(TrieFault)
  {
    let (first, end) = (Int(stored.first), Int(stored.first + stored.writtenCount))
    if file !== stored.file || first < places.lowerBound || end > places.upperBound {
      places = first..<max(end, min(first + LeafReader.aheadMax, stored.file.count))
      (file, leaves) = (stored.file, try stored.file.leaves(at: places))
      guard leaves.count == places.count else { throw stored.fault }
    }
    let (written, before) = (
      leaves[first - places.lowerBound..<end - places.lowerBound], result.count
    )
    result +=
      stored.changes.isEmpty
      ? written : merged(written, stored.changes[...], TriePart.Leaf.init)[...]
    guard result.count - before == stored.count else { throw stored.fault }
  }
}

/// Leaves in memory.
private final class LeafList: TrieLeaves {
  private let leaves: [TriePart.Leaf]

  init(_ leaves: [TriePart.Leaf]) {
    self.leaves = leaves
  }

  var count: Int { leaves.count }

  func leaves(at places: Range<Int>) -> [TriePart.Leaf] { Array(leaves[places]) }
}
