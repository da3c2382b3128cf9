internal import Configuration
internal import Records
internal import SnapshotCore

/// A checker of the record order that `ArchiveRecord` defines, used by both writer and reader.
struct ArchiveOrderChecker {
  /// The last height so far.
  private(set) var height: UInt64
  private var counts: (keys: UInt64, texts: UInt64) = (0, 0)
  private let isFull: Bool
  private let announcedHeight: UInt64?
  /// A swarm other than `main` may have only a control state.
  private let needsBlocks: Bool
  private var hasGenesis = false
  private var hasBlocks = false
  private var hasInitialRows = false
  private var isCertified = true
  private var manifest: SnapshotManifest?
  /// The index of the next expected snapshot part, if any.
  private var nextPart: Int?

  init(_ header: ArchiveHeader) {
    isFull = header.isFull
    announcedHeight = header.origin?.height
    needsBlocks = header.pending.count == 0 && header.swarmName == Genesis.swarmName
    height = header.previous?.height ?? 0
  }

  /// Advances past the next record, or throws if it is out of order.
  mutating func accept(_ record: ArchiveRecord) throws(ArchiveFault) {
    if case .genesis = record {
      guard !hasGenesis else { throw ArchiveFault("it has two genesis documents") }
      hasGenesis = true
      return
    }
    guard hasGenesis else { throw ArchiveFault("it does not begin with a genesis document") }
    switch record {
    case .genesis, .control, .pending, .withheld, .other: break
    case .key: counts.keys += 1
    case .text: counts.texts += 1
    case .manifest(let manifest): try accept(manifest)
    case .part(let index, _):
      guard let manifest, index == nextPart else {
        throw ArchiveFault("part \(index) of its snapshot is out of order")
      }
      nextPart = ArchiveOrderChecker.part(after: index, in: manifest)
    case .initialRows:
      guard isFull, !hasBlocks, manifest == nil else {
        throw ArchiveFault("it has an unexpected initial state")
      }
      hasInitialRows = true
    case .handover: try expectNoPart()
    case .block(let final, _):
      try expectNoPart()
      guard final.height == height + 1 else {
        throw ArchiveFault("block \(final.height) follows height \(height)")
      }
      height = final.height
      hasBlocks = true
      isCertified = final.certificate != nil
    }
  }

  /// Throws if the archive must not end here, or if the inventory does not match the records.
  func checkEnd(_ inventory: MemoryInventory?) throws(ArchiveFault) {
    guard counts == (inventory?.keys ?? 0, inventory?.contents ?? 0) else {
      throw ArchiveFault("its trailer has the wrong count of keys and memories")
    }
    guard hasGenesis else { throw ArchiveFault("it has no genesis document") }
    try expectNoPart()
    guard isCertified else { throw ArchiveFault("its last block, \(height), has no certificate") }
    if let announcedHeight, announcedHeight != height {
      throw ArchiveFault("its header has a different height")
    }
    if isFull, needsBlocks, height == 0, !hasInitialRows {
      throw ArchiveFault("it has neither a snapshot nor a block")
    }
  }

  private mutating func accept(_ manifest: SnapshotManifest) throws(ArchiveFault) {
    guard isFull, !hasBlocks, !hasInitialRows, self.manifest == nil else {
      throw ArchiveFault("it has an unexpected snapshot")
    }
    self.manifest = manifest
    height = manifest.height
    nextPart = ArchiveOrderChecker.part(after: -1, in: manifest)
  }

  private func expectNoPart() throws(ArchiveFault) {
    guard let nextPart else { return }
    throw ArchiveFault("part \(nextPart) of its snapshot is missing")
  }

  /// Returns the index of the next part that has rows.
  private static func part(after index: Int, in manifest: SnapshotManifest) -> Int? {
    manifest.parts[(index + 1)...].firstIndex { $0.rowCount > 0 }
  }
}
