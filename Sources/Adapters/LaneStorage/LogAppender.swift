internal import Merkle
internal import Primitives
internal import Records

/// Derives the lane heads and tiles (stored subtree hashes) for recovered bundles.
struct LogAppender {
  private(set) var heads: [LaneID: LaneHead] = [:]
  private(set) var batch = StorageBatch(sequence: 1)

  init(after heads: [LaneHead] = []) { for head in heads { self.heads[head.lane] = head } }

  func contains(_ header: BundleHeader) -> Bool {
    let headNumber = heads[header.lane]?.number ?? 0
    return header.number <= headNumber
  }

  func isContinued(by header: BundleHeader) -> Bool {
    guard let head = heads[header.lane] else { return header.number == 1 }
    return header.number == head.number + 1 && header.previous == head.digest
      && header.firstSequence == head.lastSequence + 1
  }

  mutating func append(_ bundle: SignedBundle) {
    let header = bundle.header
    var range = heads[header.lane]?.range ?? MountainRange()
    range.append(bundle.digest) { subtree, hash in
      if subtree.level.isMultiple(of: LaneTile.levelStep) {
        batch.tiles.append(LaneTile(lane: header.lane, subtree: subtree, hash: hash))
      }
    }
    heads[header.lane] = LaneHead(
      lane: header.lane, node: header.node, epoch: header.epoch, number: header.number,
      lastSequence: header.lastSequence, lastTime: header.lastTime, digest: bundle.digest,
      range: range)
    batch.bundles.append(bundle)
  }

  /// Returns the step that stores the bundles since the last call.
  mutating func removeBatch() -> StorageBatch {
    batch.heads = Set(batch.bundles.map(\.header.lane)).compactMap { heads[$0] }
    return exchange(&batch, with: StorageBatch(sequence: 1))
  }
}
