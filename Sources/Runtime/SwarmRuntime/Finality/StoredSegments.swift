internal import BFTCore
internal import LedgerStorage
internal import NodeCore
internal import Records
internal import Wire

/// Reads final blocks from the ledger as segments for peers.
enum StoredSegments {
  /// The metadata key of the finality proof for an epoch's last block, if a descendant finalized
  /// it.
  static func boundaryName(_ height: UInt64) -> String { "boundary.\(height)" }

  /// Returns final blocks of one epoch for a peer, ending at a block with a certificate.
  static func range(
    _ request: BlockLoadRequest, in reads: LedgerReads
  ) throws(LedgerError) -> BlockRange {
    if let hash = request.hash {
      let found = try reads.block(named: hash)
      return BlockRange(
        first: found?.height ?? 0, blocks: found.map { [$0.block] } ?? [], certificate: nil)
    }
    let first = request.first
    let range = try segment(first: first, count: request.count, reads)
    guard let header = range.blocks.first?.header, header.epoch > 1,
      let epoch = try reads.epoch(header.epoch), epoch.parent.height + 1 == first
    else { return range }
    return BlockRange(
      first: first, blocks: range.blocks, certificate: range.certificate, handover: epoch.handover)
  }

  private static func segment(
    first: UInt64, count: Int, _ reads: LedgerReads
  ) throws(LedgerError) -> BlockRange {
    var found: [FinalizedBlock] = []
    var byteCount = 0
    var isCertified = false
    search: while found.count < FinalityMessage.segmentBlocksMax {
      let page = try reads.blocks(
        from: first + UInt64(found.count), count: LedgerReads.blocksMax)
      for final in page {
        if let epoch = found.first?.block.header.epoch, final.block.header.epoch != epoch {
          break search
        }
        // No blocks are stored below the snapshot that this ledger was created from.
        guard final.height == first + UInt64(found.count) else { break search }
        found.append(FinalizedBlock(block: final.block, certificate: final.certificate))
        isCertified = isCertified || final.certificate != nil
        byteCount += Int(final.block.header.bodyByteCount)
        // A segment must fit in one message.
        if byteCount > FinalityMessage.bytesMax || isCertified && found.count >= count {
          break search
        }
      }
      if page.count < LedgerReads.blocksMax { break }
    }
    if !isCertified, byteCount > FinalityMessage.bytesMax, let header = found.first?.block.header {
      found = try certifiedSuffix(from: header, reads)
    }
    if let last = found.last, last.certificate == nil,
      let bytes = try reads.value(boundaryName(last.block.header.height)),
      case .segment(let descendants, let certificate)? = try? FinalityMessage(decoding: bytes)
    {
      found[found.count - 1] = FinalizedBlock(
        block: last.block, certificate: certificate, descendants: descendants)
    }
    let segment = FinalSegment(found, count: count)
    return BlockRange(
      first: first, blocks: segment?.blocks ?? [], certificate: segment?.certificate)
  }

  /// Returns the highest blocks finalized by the first certificate at or above `first`, as many as
  /// fit in a message.
  private static func certifiedSuffix(
    from first: BlockHeader, _ reads: LedgerReads
  ) throws(LedgerError) -> [FinalizedBlock] {
    let certified = try reads.certifiedBlock(atOrAbove: first.height)
    let boundary = try reads.epoch(first.epoch + 1)?.parent.height
    guard let end = [certified?.height, boundary].compactMap(\.self).min() else { return [] }
    var found: [FinalizedBlock] = []
    var byteCount = 0
    for height in (first.height...end).reversed() where byteCount <= FinalityMessage.bytesMax {
      guard let final = try reads.block(at: height) else { break }
      found.append(FinalizedBlock(block: final.block, certificate: final.certificate))
      byteCount += Int(final.block.header.bodyByteCount)
    }
    return found.reversed()
  }
}
