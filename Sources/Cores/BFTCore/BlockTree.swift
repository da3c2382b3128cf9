internal import Primitives
internal import Records

/// The blocks above the final one that are here, and how they hang together.
///
/// What follows from a block is found by looking at it and at those that waited for it: a step
/// costs the same however many blocks wait to become final.
struct BlockTree: Sendable {
  private struct Entry: Sendable {
    let block: Block
    /// Whether the final block leads to it and nothing between is missing.
    var isLinked = false
    /// The application's verdict on the body; `nil` until it is asked.
    var verdict: BlockVerdict?
  }

  /// The final block.
  private(set) var root: Digest
  private var entries = SortedMap<Digest, Entry>()
  /// Blocks that are here, by the parent that they name.
  private var children = SortedMap<Digest, [Digest]>()

  init(above root: Digest) {
    self.root = root
  }

  /// How many blocks are here.
  var count: Int { entries.count }

  /// A block above the final one.
  subscript(hash: Digest) -> Block? { entries[hash]?.block }

  /// Whether the final block leads to this one, or it is that itself.
  func isLinked(_ hash: Digest) -> Bool {
    hash == root || entries[hash]?.isLinked ?? false
  }

  /// Whether a block that is here names this one as its parent.
  func hasChild(of hash: Digest) -> Bool { children[hash] != nil }

  /// The application's verdict on a block's body.
  func verdict(on hash: Digest) -> BlockVerdict? { entries[hash]?.verdict }

  /// Takes note of what the application says of a body.
  mutating func judge(_ hash: Digest, _ verdict: BlockVerdict) {
    entries[hash]?.verdict = verdict
  }

  /// The blocks above the final one up to `hash`, ascending; `nil` when one is missing.
  ///
  /// - Complexity: O(n) in their number.
  func chain(to hash: Digest) -> [Block]? {
    guard isLinked(hash) else { return nil }
    var chain: [Block] = []
    var hash = hash
    while hash != root, let block = self[hash] {
      chain.append(block)
      hash = block.header.parentHash
    }
    return chain.reversed()
  }

  // MARK: Changes

  /// Takes a block; the views of those that the final block leads to since then.
  mutating func insert(_ block: Block) -> [UInt64] {
    guard entries[block.hash] == nil else { return [] }
    entries[block.hash] = Entry(block: block)
    let parent = block.header.parentHash
    children[parent, default: []].append(block.hash)
    return isLinked(parent) ? setLinked(true, from: block.hash) : []
  }

  /// Lets go of a block.
  mutating func remove(_ hash: Digest) {
    guard let block = self[hash] else { return }
    _ = setLinked(false, from: hash)
    entries[hash] = nil
    children[block.header.parentHash]?.removeAll { $0 == hash }
    if children[block.header.parentHash]?.isEmpty ?? false {
      children[block.header.parentHash] = nil
    }
  }

  /// Takes another block for the final one, and lets go of all that are no higher.
  mutating func prune(to root: Digest, height: UInt64) {
    self.root = root
    let kept = entries.entries.filter { $0.value.block.header.height > height }
    entries = SortedMap()
    children = SortedMap()
    for (hash, var entry) in kept {
      entry.isLinked = false
      entries[hash] = entry
      children[entry.block.header.parentHash, default: []].append(hash)
    }
    for hash in children[root] ?? [] { _ = setLinked(true, from: hash) }
  }

  /// Says of a block and of all above it whether they are linked; their views.
  private mutating func setLinked(_ isLinked: Bool, from hash: Digest) -> [UInt64] {
    var views: [UInt64] = []
    var next = [hash]
    while let hash = next.popLast(), let block = self[hash] {
      entries[hash]?.isLinked = isLinked
      views.append(block.header.view)
      next += children[hash] ?? []
    }
    return views
  }
}
