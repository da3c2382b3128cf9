internal import BFTCore
internal import CoreKit
internal import Primitives
internal import Records

/// The final blocks that wait for execution.
///
/// A node that lacks bundles learns what is final long before it can execute that. It keeps as many
/// blocks as there is room for, lets go of later ones, and has them again, from the engine's memory
/// or from peers, when it is their turn. Whoever votes for a block keeps it: votes end while half
/// of the room is taken, so no block becomes final that everybody has let go.
extension FinalityPlane {
  /// How long a peer has to answer before another one is asked.
  private static let refetchInterval = TimeSpan.milliseconds(200)
  /// What a block takes in memory beside its body, in bytes, roughly.
  private static let blockBytes = 1_024

  /// Whether so much waits for execution that this node votes for no further block.
  var isBacklogged: Bool {
    unexecuted.count >= configuration.backlogMax / 2
      || backlogBytes >= configuration.backlogBytesMax / 2
  }

  /// Whether blocks that were let go are taken again: there is room, or what is kept waits for the
  /// certificate of a later one.
  private var isRefilling: Bool {
    !isBacklogged || !unexecuted.contains { $0.certificate != nil }
  }

  /// Keeps a final block until it is executed, when it follows what is kept and has room.
  mutating func keep(_ final: FinalizedBlock) {
    let header = final.block.header
    guard header.height == lastKept.height + 1, unexecuted.count < configuration.backlogMax,
      backlogBytes < configuration.backlogBytesMax
    else {
      counters.blocksLetGo += 1
      return
    }
    append(final)
  }

  private mutating func append(_ final: FinalizedBlock) {
    precondition(
      final.block.header.parentHash == lastKept.hash,
      "F2: height \(final.block.header.height) does not follow \(lastKept.height)")
    unexecuted.append(final)
    backlogBytes += FinalityPlane.byteCount(of: final)
    lastKept = (final.block.header.height, final.block.hash)
  }

  /// Takes the first block out: it was executed.
  mutating func removeExecuted() {
    let wasBacklogged = isBacklogged
    backlogBytes -= FinalityPlane.byteCount(of: unexecuted[0])
    unexecuted.removeFirst()
    // What could not be voted for may be now.
    if wasBacklogged && !isBacklogged { lanesMoved = true }
  }

  private static func byteCount(of final: FinalizedBlock) -> Int {
    blockBytes + Int(final.block.header.bodyByteCount)
  }

  /// Takes from a peer's final blocks those that were let go; `height` is the last final one.
  mutating func refill(
    with blocks: [Block], _ certificate: Certificate, through height: UInt64
  ) {
    guard lastKept.height < height, isRefilling, engine.breach == nil,
      certificate.statement.epoch == engine.epoch
    else { return }
    if let first = blocks.first?.header.height, first > lastKept.height + 1, first <= height,
      refetchAt != nil
    {
      upperPart = (blocks, certificate)
      refetchAt = nil
      return
    }
    guard let place = blocks.firstIndex(where: { $0.header.height == lastKept.height + 1 }),
      blocks[place].header.parentHash == lastKept.hash
    else { return }
    refetchAt = nil
    for final in engine.finalized(blocks[place...], by: certificate)
    where final.block.header.height <= height { append(final) }
  }

  /// Takes the block below the upper ones of those that were let go, until all are here.
  mutating func extendUpperPart(with block: Block) {
    guard let part = upperPart, part.blocks[0].header.parentHash == block.hash else { return }
    refetchAt = nil
    let blocks = [block] + part.blocks
    guard block.header.height <= lastKept.height + 1 else {
      upperPart =
        blocks.count < FinalityMessage.segmentBlocksMax ? (blocks, part.certificate) : nil
      return
    }
    upperPart = nil
    refill(with: blocks, part.certificate, through: engine.finalized.height)
  }

  /// Has blocks again that were let go, once there is room.
  mutating func refetch(at now: Moment, into out: inout FinalityPlaneEffects) {
    guard effects.finalized.isEmpty, lastKept.height < engine.finalized.height, isRefilling else {
      refetchAt = nil
      return
    }
    for final in engine.recentBlocks(from: lastKept.height + 1) { append(final) }
    guard lastKept.height < engine.finalized.height, isRefilling, !peers.isEmpty else {
      refetchAt = nil
      return
    }
    if let refetchAt, now.instant < refetchAt { return }
    refetchAt = now.instant + FinalityPlane.refetchInterval
    // Another one each time: not everybody has them all.
    peers.append(peers.removeFirst())
    let wish =
      upperPart.map { FinalityMessage.blockRequest(hash: $0.blocks[0].header.parentHash) }
      ?? .heightRequest(first: lastKept.height + 1, count: FinalityMessage.segmentMax)
    out.sends.append((peers[0], wish))
  }
}
