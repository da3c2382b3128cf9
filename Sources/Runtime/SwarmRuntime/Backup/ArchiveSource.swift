internal import Configuration
internal import ExecutionCore
internal import LaneStorage
internal import LedgerStorage
internal import Primitives
internal import Records

/// Final blocks and their bundles in a node's data directory, read beside the node.
final class ArchiveSource {
  /// Something that an archive needs is not held any more.
  struct Gap: Error, CustomStringConvertible {
    let description: String
  }

  /// What follows in the order of heights.
  enum News {
    /// How the epoch of the next block was handed over to.
    case handover(EpochHandover)
    /// A block and the bundles that it takes.
    case block(FinalBlock, [SignedBundle])
  }

  /// Blocks that are read at once, with the handovers between them by epoch.
  private struct Page {
    var blocks: [FinalBlock] = []
    var handovers: [(epoch: UInt64, handover: EpochHandover)] = []
  }

  /// Few, so that the moment is a short one.
  private static let pageBlocks: UInt64 = 16

  private let ledger: LedgerReader
  private let lanes: Reader

  init(_ configuration: NodeConfiguration) throws {
    ledger = try LedgerReader(
      directory: SwarmSetup(configuration).paths.ledger.own,
      chain: SwarmSetup(configuration).chain, tables: Ledger.schemas)
    lanes = try Reader(reading: SwarmSetup(configuration).paths.swarm.own)
  }

  /// The height of the last block above another that a quorum has signed by itself, and to whose
  /// epoch handovers lead from there; `nil` when there is none yet.
  func finalHeight(above height: UInt64) throws -> UInt64? {
    let found = try ledger.snapshot { (reads) throws(LedgerError) -> Result<UInt64?, Gap> in
      guard let tip = try reads.tip()?.height, tip > height else { return .success(nil) }
      let start = height == 0 ? LedgerTrust.firstEpoch : try reads.header(at: height)?.epoch
      guard var epoch = start else { return .failure(Gap(description: "block \(height)")) }
      while try reads.epoch(epoch + 1)?.handover != nil { epoch += 1 }
      return .success(try reads.certifiedBlock(throughEpoch: epoch)?.height)
    }
    return try found.get().flatMap { $0 > height ? $0 : nil }
  }

  /// Whether everything is held that the chain has led to, from its first block on.
  func hasBeginning() throws -> Bool {
    let isWhole = try ledger.snapshot { (reads) throws(LedgerError) in
      guard try reads.firstHeight() == 1 else { return false }
      // A chain that began with a state has one at height 0.
      return try reads.executed(at: 0) == nil
    }
    return try isWhole && !lanes.hasBases
  }

  /// Gives the blocks above a height in their order.
  func forEachBlock(
    above height: UInt64, through end: UInt64, _ body: (News) throws -> Void
  ) throws {
    guard height < end else { return }
    let start = try ledger.snapshot { (reads) throws(LedgerError) in
      (
        cut: height == 0 ? Frontier() : try reads.cut(at: height),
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
        if let begun = try reads.epoch(number), let certificate = begun.handover {
          page.handovers.append(
            (
              number,
              EpochHandover(
                boundary: begun.parent.hash, validators: begun.validators, certificate: certificate)
            ))
        }
        number += 1
      }
      return page
    }
  }

  /// The bundles by which a block moves the cut, which follows.
  private func bundles(below body: BlockBody, _ cut: inout Frontier) throws -> [SignedBundle] {
    var bundles: [SignedBundle] = []
    for advance in body.advances where advance.number > cut[advance.lane] {
      for number in (cut[advance.lane] + 1)...advance.number {
        let position = LanePosition(lane: advance.lane, number: number)
        guard let bundle = try lanes.bundle(at: position) else {
          throw Gap(description: "bundle \(number) of lane \(advance.lane.digest.short)")
        }
        bundles.append(bundle)
      }
      cut.advance(advance.lane, to: advance.number)
    }
    return bundles
  }
}
