internal import BFTCore
internal import CoreKit
internal import Primitives
internal import Records

/// The queue of final blocks that await execution.
///
/// A node that lacks bundles learns of final blocks long before it can execute them. It queues
/// blocks up to a limit, evicts later ones, and refetches those from the engine's cache or from
/// peers when needed. A validator keeps every block that it votes for: it stops voting when the
/// queue is half full, so no final block is evicted by every node.
extension FinalityPlane {
  /// The time that a peer has to respond before the next one is tried.
  private static let refetchInterval = TimeSpan.milliseconds(200)
  /// The approximate memory size of a block without its body.
  private static let blockOverheadBytes = 1_024

  /// Whether the queue is so full that this node stops voting.
  var isBacklogged: Bool {
    unexecuted.count >= configuration.backlogMax / 2
      || backlogBytes >= configuration.backlogBytesMax / 2
  }

  /// Whether evicted blocks are refetched: the queue has capacity, or its blocks need the
  /// certificate of a later one.
  private var isRefilling: Bool {
    !isBacklogged || !unexecuted.contains { $0.certificate != nil }
  }

  /// Queues a final block for execution, if it is the next in order and fits.
  mutating func enqueue(_ final: FinalizedBlock) {
    let header = final.block.header
    guard header.height == lastQueued.height + 1, unexecuted.count < configuration.backlogMax,
      backlogBytes < configuration.backlogBytesMax
    else {
      counters.blocksEvicted += 1
      return
    }
    append(final)
  }

  private mutating func append(_ final: FinalizedBlock) {
    precondition(
      final.block.header.parentHash == lastQueued.hash,
      "F2: height \(final.block.header.height) does not follow \(lastQueued.height)")
    unexecuted.append(final)
    backlogBytes += FinalityPlane.byteCount(of: final)
    lastQueued = (final.block.header.height, final.block.hash)
  }

  /// Removes the first block after its execution.
  mutating func removeExecuted() {
    let wasBacklogged = isBacklogged
    backlogBytes -= FinalityPlane.byteCount(of: unexecuted[0])
    unexecuted.removeFirst()
    // Voting can resume, so revalidate the awaited blocks.
    if wasBacklogged && !isBacklogged { lanesChanged = true }
  }

  private static func byteCount(of final: FinalizedBlock) -> Int {
    blockOverheadBytes + Int(final.block.header.bodyByteCount)
  }

  /// Queues the evicted blocks among a peer's final blocks; `height` is the last final height.
  mutating func refill(
    with blocks: [Block], _ certificate: Certificate, through height: UInt64
  ) {
    guard lastQueued.height < height, isRefilling, engine.breach == nil,
      certificate.statement.epoch == engine.epoch
    else { return }
    if let first = blocks.first?.header.height, first > lastQueued.height + 1, first <= height,
      refetchAt != nil
    {
      fetchedSuffix = (blocks, certificate)
      refetchAt = nil
      return
    }
    guard let index = blocks.firstIndex(where: { $0.header.height == lastQueued.height + 1 }),
      blocks[index].header.parentHash == lastQueued.hash
    else { return }
    refetchAt = nil
    for final in engine.finalized(blocks[index...], by: certificate)
    where final.block.header.height <= height { append(final) }
  }

  /// Prepends `block` to the fetched suffix of the evicted blocks if it is the suffix's parent.
  /// Queues the suffix once the gap is closed.
  mutating func extendSuffix(with block: Block) {
    guard let suffix = fetchedSuffix, suffix.blocks[0].header.parentHash == block.hash else {
      return
    }
    refetchAt = nil
    let blocks = [block] + suffix.blocks
    guard block.header.height <= lastQueued.height + 1 else {
      fetchedSuffix =
        blocks.count < FinalityMessage.segmentBlocksMax ? (blocks, suffix.certificate) : nil
      return
    }
    fetchedSuffix = nil
    refill(with: blocks, suffix.certificate, through: engine.finalized.height)
  }

  /// Refetches evicted blocks once the queue has capacity.
  mutating func refetch(at now: Moment, into out: inout FinalityPlaneEffects) {
    guard effects.finalized.isEmpty, lastQueued.height < engine.finalized.height, isRefilling else {
      refetchAt = nil
      return
    }
    for final in engine.recentBlocks(from: lastQueued.height + 1) { append(final) }
    guard lastQueued.height < engine.finalized.height, isRefilling, !peers.isEmpty else {
      refetchAt = nil
      return
    }
    if let refetchAt, now.instant < refetchAt { return }
    refetchAt = now.instant + FinalityPlane.refetchInterval
    // Rotate peers: not every peer has all the blocks.
    peers.append(peers.removeFirst())
    let request =
      fetchedSuffix.map { FinalityMessage.blockRequest(hash: $0.blocks[0].header.parentHash) }
      ?? .heightRequest(first: lastQueued.height + 1, count: FinalityMessage.segmentMax)
    out.sends.append((peers[0], request))
  }
}
