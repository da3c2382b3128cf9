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
      let entry = try reads.block(named: hash)
      return BlockRange(
        first: entry?.height ?? 0, blocks: entry.map { [$0.block] } ?? [], certificate: nil)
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
    var finalBlocks: [FinalizedBlock] = []
    var byteCount = 0
    var isCertified = false
    search: while finalBlocks.count < FinalityMessage.segmentBlocksMax {
      let page = try reads.blocks(
        from: first + UInt64(finalBlocks.count), count: LedgerReads.blocksMax)
      for entry in page {
        if let epoch = finalBlocks.first?.block.header.epoch, entry.block.header.epoch != epoch {
          break search
        }
        // No blocks are stored below the snapshot that this ledger was created from.
        guard entry.height == first + UInt64(finalBlocks.count) else { break search }
        finalBlocks.append(FinalizedBlock(block: entry.block, certificate: entry.certificate))
        isCertified = isCertified || entry.certificate != nil
        byteCount += Int(entry.block.header.bodyByteCount)
        if isCertified, finalBlocks.count >= count { break search }
        // A segment must fit in one message.
        if byteCount > FinalityMessage.bytesMax { break search }
      }
      if page.count < LedgerReads.blocksMax { break }
    }
    if !isCertified, byteCount > FinalityMessage.bytesMax,
      let header = finalBlocks.first?.block.header
    {
      finalBlocks = try certifiedSuffix(from: header, reads)
    }
    if let last = finalBlocks.last, last.certificate == nil,
      let bytes = try reads.value(boundaryName(last.block.header.height)),
      case .segment(let descendants, let certificate)? = try? FinalityMessage(decoding: bytes)
    {
      finalBlocks[finalBlocks.count - 1] = FinalizedBlock(
        block: last.block, certificate: certificate, descendants: descendants)
    }
    let segment = FinalSegment(finalBlocks, count: count)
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
    var suffix: [FinalizedBlock] = []
    var byteCount = 0
    for height in (first.height...end).reversed() where byteCount <= FinalityMessage.bytesMax {
      guard let entry = try reads.block(at: height) else { break }
      suffix.append(FinalizedBlock(block: entry.block, certificate: entry.certificate))
      byteCount += Int(entry.block.header.bodyByteCount)
    }
    return suffix.reversed()
  }
}
