internal import Configuration
internal import ExecutionCore
internal import LaneStorage
internal import LedgerStorage
internal import Primitives
internal import Records

/// Reads blocks and bundles from a data directory, concurrently with its node.
final class ArchiveSource {
  /// The error that data needed for an archive is no longer stored.
  struct Gap: Error, CustomStringConvertible {
    let description: String
  }

  /// An element of the chain, in height order.
  enum Item {
    /// The handover to the next block's epoch.
    case handover(EpochHandover)
    /// A block and the bundles that it finalizes.
    case block(FinalBlock, [SignedBundle])
  }

  /// Blocks that are read at once, with the handovers between them by epoch.
  private struct Page {
    var blocks: [FinalBlock] = []
    var handovers: [(epoch: UInt64, handover: EpochHandover)] = []
  }

  /// Small, to keep read transactions short.
  private static let pageBlocks: UInt64 = 16

  private let chain: ChainID
  private let ledger: LedgerReader
  private let lanes: Reader
  /// The hidden answers and escrows. They are read before the lanes, to which a reveal moves them.
  let withheld: [WithheldOperation]
  let frontier: Frontier

  init(_ configuration: NodeConfiguration) throws {
    chain = SwarmSetup(configuration).chain
    ledger = try LedgerReader(
      directory: SwarmSetup(configuration).paths.ledger.installed, chain: chain,
      tables: Ledger.schemas)
    lanes = try Reader(reading: SwarmSetup(configuration).paths.swarm.installed)
    withheld = try lanes.withheld()
    frontier = try lanes.frontier()
  }

  /// Returns the height of the last block above `height` that has its own certificate and an
  /// unbroken sequence of handovers to its epoch; `nil` if there is none yet.
  func finalHeight(above height: UInt64) throws -> UInt64? {
    let result = try ledger.snapshot { (reads) throws(LedgerError) -> Result<UInt64?, Gap> in
      guard let tip = try reads.tip()?.height, tip > height else { return .success(nil) }
      let start = height == 0 ? LedgerTrust.firstEpoch : try reads.header(at: height)?.epoch
      guard var epoch = start else { return .failure(Gap(description: "block \(height)")) }
      while try reads.epoch(epoch + 1)?.handover != nil { epoch += 1 }
      return .success(try reads.certifiedBlock(throughEpoch: epoch)?.height)
    }
    return try result.get().flatMap { $0 > height ? $0 : nil }
  }

  /// Returns the final height, if the blocks above `height` have finalized a write or a verdict.
  /// An idle chain ends with blocks that only certify earlier ones.
  func progress(beyond height: UInt64) throws -> UInt64? {
    guard let end = try finalHeight(above: height) else { return nil }
    let cursor = ChangeCursor(on: chain, from: height + 1)
    let hasChanged = try ledger.snapshot { (reads) throws(LedgerError) in
      if try reads.cut(at: end) != reads.cut(at: height) { return true }
      let verdicts = try reads.changes(after: cursor, in: [FinalVerdict.schema.number], limit: 1)
      return !verdicts.changes.isEmpty
    }
    return hasChanged ? end : nil
  }

  func tipHeight() throws -> UInt64 {
    try ledger.snapshot { (reads) throws(LedgerError) in try reads.tip()?.height ?? 0 }
  }

  /// Whether all blocks and bundles since genesis are stored.
  func hasFullHistory() throws -> Bool {
    let startsAtGenesis = try ledger.snapshot { (reads) throws(LedgerError) in
      guard try reads.firstHeight() == 1 else { return false }
      // A chain that started from an imported state has an executed state at height 0.
      return try reads.executed(at: 0) == nil
    }
    return try startsAtGenesis && !lanes.hasBases
  }

  /// Returns the bundles beyond the cut at a height that are not yet `archived`, and the last
  /// bundle of each lane that archives then hold beyond that cut.
  func pending(above height: UInt64, archived: Frontier) throws -> (
    ranges: [(LaneID, ClosedRange<UInt64>)], ends: Frontier
  ) {
    let cut = try ledger.snapshot { (reads) throws(LedgerError) in try reads.cut(at: height) }
    var ranges: [(LaneID, ClosedRange<UInt64>)] = []
    var ends: Frontier = Frontier()
    var all: Frontier = frontier
    all.merge(archived)
    for (lane, end) in all.entries where end > cut[lane] {
      ends[lane] = end
      if end > archived[lane] { ranges.append((lane, (max(cut[lane], archived[lane]) + 1)...end)) }
    }
    return (ranges, ends)
  }

  func bundle(_ number: UInt64, of lane: LaneID) throws -> SignedBundle {
    guard let bundle = try lanes.bundle(at: LanePosition(lane: lane, number: number)) else {
      throw Gap(description: "bundle \(number) of lane \(lane.digest.short)")
    }
    return bundle
  }

  /// Visits the blocks above `height` in order.
  func forEachBlock(
    above height: UInt64, through end: UInt64, _ body: (Item) throws -> Void
  ) throws {
    guard height < end else { return }
    let start = try ledger.snapshot { (reads) throws(LedgerError) in
      (
        cut: try reads.cut(at: height),
        epoch: try reads.header(at: height)?.epoch
      )
    }
    guard var epoch = height == 0 ? LedgerTrust.firstEpoch : start.epoch else {
      throw Gap(description: "block \(height)")
    }
    var cut = start.cut
    var next = height + 1
    while next <= end {
      let page = try page(
        from: next, count: min(ArchiveSource.pageBlocks, end - next + 1), after: epoch)
      guard !page.blocks.isEmpty else { throw Gap(description: "block \(next)") }
      for final in page.blocks {
        guard final.height == next else { throw Gap(description: "block \(next)") }
        let header = final.block.header
        for next in page.handovers where next.epoch > epoch && next.epoch <= header.epoch {
          try body(.handover(next.handover))
        }
        epoch = header.epoch
        try body(.block(final, try bundles(below: final.block.body, &cut)))
        next += 1
      }
    }
  }

  private func page(
    from first: UInt64, count: UInt64, after epoch: UInt64
  ) throws -> Page {
    try ledger.snapshot { (reads) throws(LedgerError) in
      var page = Page()
      page.blocks = try reads.blocks(from: first, count: count)
      let last = page.blocks.last?.block.header.epoch ?? epoch
      var number = epoch + 1
      while number <= last {
        if let stored = try reads.epoch(number), let certificate = stored.handover {
          page.handovers.append(
            (
              number,
              EpochHandover(
                boundary: stored.parent.hash, validators: stored.validators,
                certificate: certificate)
            ))
        }
        number += 1
      }
      return page
    }
  }

  /// Returns the bundles that a block finalizes, and advances `cut` past them.
  private func bundles(below body: BlockBody, _ cut: inout Frontier) throws -> [SignedBundle] {
    var bundles: [SignedBundle] = []
    for advance in body.advances where advance.number > cut[advance.lane] {
      for number in (cut[advance.lane] + 1)...advance.number {
        bundles.append(try bundle(number, of: advance.lane))
      }
      cut.advance(advance.lane, to: advance.number)
    }
    return bundles
  }
}
