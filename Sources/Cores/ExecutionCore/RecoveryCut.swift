package import Operations
internal import Primitives
package import Records

/// A builder of the blocks in which a restore executes the bundles beyond the final cut.
///
/// No validator signs these blocks: the new chain's genesis commits to their result.
package struct RecoveryCut: Sendable {
  private static let blockBytesMax = 4 << 20

  private var heads = SortedMap<LaneID, LaneHead>()
  private var bundles: [SignedBundle] = []
  private var byteCount = 0

  package init(after finalHeads: [LaneHead]) {
    for head in finalHeads { heads[head.lane] = head }
  }

  /// Whether the caller should take a block before it adds more.
  package var isFull: Bool { byteCount >= Self.blockBytesMax }

  /// Adds a bundle if it continues its lane, and returns whether it did. Bundles must come in
  /// timestamp order, which is causal. Of two branches of a forked lane, the earlier one wins.
  package mutating func add(_ bundle: SignedBundle) -> Bool {
    // The only error is that the bundle does not continue its lane.
    guard let head = try? heads.advanced(by: Self.body([bundle]), [bundle]).first else {
      return false
    }
    heads[head.lane] = head
    bundles.append(bundle)
    byteCount += bundle.header.bodyByteCount
    return true
  }

  /// Removes the bundles that were added since the last call.
  package mutating func takeBundles() -> [SignedBundle] {
    byteCount = 0
    return exchange(&bundles, with: [])
  }

  /// Returns the block that executes the result of `takeBundles`.
  package static func block(
    of bundles: [SignedBundle], after ledger: Ledger, authority: SigningAuthority? = nil
  ) -> BlockToExecute {
    var block = BlockToExecute(
      epoch: ledger.epoch, height: ledger.height + 1,
      timestamp: bundles.reduce(ledger.timestamp + 1) { max($0, $1.header.lastTime.milliseconds) },
      endsEpoch: false, body: body(bundles), bundles: bundles, authority: authority)
    block.isRecovery = true
    return block
  }

  private static func body(_ bundles: [SignedBundle]) -> BlockBody {
    var advances = SortedMap<LaneID, CutAdvance>()
    for bundle in bundles {
      let header = bundle.header
      advances[header.lane] = CutAdvance(
        lane: header.lane, number: header.number, digest: bundle.digest)
    }
    return BlockBody(advances: advances.entries.map(\.value))
  }
}
