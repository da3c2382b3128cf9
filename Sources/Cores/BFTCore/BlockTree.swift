internal import Primitives
internal import Records

/// The tree of known blocks above the final one.
///
/// An insertion visits only the block and the descendants that it links, so its cost does not
/// depend on the number of non-final blocks.
struct BlockTree: Sendable {
  private struct Entry: Sendable {
    let block: Block
    /// Whether the block descends from the final block with no ancestor missing.
    var isLinked = false
    /// The application's verdict on the body; `nil` until it is requested.
    var verdict: BlockVerdict?
  }

  /// The final block.
  private(set) var root: Digest
  private var entries = SortedMap<Digest, Entry>()
  /// The known blocks, by parent hash.
  private var children = SortedMap<Digest, [Digest]>()

  init(above root: Digest) {
    self.root = root
  }

  var count: Int { entries.count }

  /// A block above the final one.
  subscript(hash: Digest) -> Block? { entries[hash]?.block }

  /// Whether a block is the final block or descends from it with no ancestor missing.
  func isLinked(_ hash: Digest) -> Bool {
    hash == root || entries[hash]?.isLinked ?? false
  }

  /// Whether a known block has `hash` as its parent.
  func hasChild(of hash: Digest) -> Bool { children[hash] != nil }

  /// The application's verdict on a block's body.
  func verdict(on hash: Digest) -> BlockVerdict? { entries[hash]?.verdict }

  mutating func setVerdict(_ hash: Digest, _ verdict: BlockVerdict) {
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

  /// Adds a block, and returns the views of the blocks that became linked.
  mutating func insert(_ block: Block) -> [UInt64] {
    guard entries[block.hash] == nil else { return [] }
    entries[block.hash] = Entry(block: block)
    let parent = block.header.parentHash
    children[parent, default: []].append(block.hash)
    return isLinked(parent) ? setLinked(true, from: block.hash) : []
  }

  mutating func remove(_ hash: Digest) {
    guard let block = self[hash] else { return }
    _ = setLinked(false, from: hash)
    entries[hash] = nil
    children[block.header.parentHash]?.removeAll { $0 == hash }
    if children[block.header.parentHash]?.isEmpty ?? false {
      children[block.header.parentHash] = nil
    }
  }

  /// Makes `root` the final block, and drops all blocks at or below its height.
  mutating func prune(to root: Digest, height: UInt64) {
    self.root = root
    let survivors = entries.entries.filter { $0.value.block.header.height > height }
    entries = SortedMap()
    children = SortedMap()
    for (hash, var entry) in survivors {
      entry.isLinked = false
      entries[hash] = entry
      children[entry.block.header.parentHash, default: []].append(hash)
    }
    for hash in children[root] ?? [] { _ = setLinked(true, from: hash) }
  }

  /// Marks a block and its descendants as linked or unlinked, and returns their views.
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
