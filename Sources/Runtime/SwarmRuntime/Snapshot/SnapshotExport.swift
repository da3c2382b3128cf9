internal import SwarmState
internal import ExecutionCore
internal import LaneStorage
internal import Journal
internal import Platform
internal import LedgerStorage
internal import Merkle
internal import Primitives
internal import Records
internal import SnapshotCore
internal import Wire

/// A failure to create or use a snapshot.
struct SnapshotError: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) {
    self.description = description
  }

  static func part(_ index: Int) -> SnapshotError {
    SnapshotError("part \(index) of the snapshot is missing or corrupt")
  }
}

/// The proof of a state: the headers that follow its block, and the validator handovers that lead
/// to their signers.
struct SnapshotProof: Sendable {
  let block: Block
  let links: [BlockHeader]
  let certificate: Certificate
  let epochs: [SnapshotManifest.EpochLink]
  /// The number of recent epochs whose validators a node that starts from the snapshot must know.
  private static let latestEpochs: UInt64 = 3

  /// Reads the proof of the state after `height`; `nil` until that state is certified.
  init?(height: UInt64, in reads: LedgerReads, _ history: HandoverHistory) throws {
    guard let block = try reads.block(at: height) else { return nil }
    var links: [BlockHeader] = []
    var certificate: Certificate?
    var isCertified = false
    for entry in try reads.blocks(from: height + 1, count: UInt64(SnapshotLimits.linksMax)) {
      links.append(entry.block.header)
      isCertified = isCertified || entry.block.header.executedHeight == height
      certificate = entry.certificate
      if isCertified, certificate != nil { break }
    }
    guard isCertified, let certificate, let last = links.last else { return nil }
    var epochs: [SnapshotManifest.EpochLink] = []
    for number in SnapshotProof.epochs(through: last.epoch, history) {
      guard let epoch = try reads.epoch(number), let handover = epoch.handover,
        let boundary = try reads.boundary(before: epoch)
      else { return nil }
      epochs.append(
        .init(boundary: boundary, validators: epoch.validators, handover: handover))
    }
    self.block = block.block
    self.links = links
    self.certificate = certificate
    self.epochs = epochs
  }

  /// Returns the epochs whose handovers the proof includes.
  private static func epochs(through last: UInt64, _ history: HandoverHistory) -> [UInt64] {
    let second = LedgerTrust.firstEpoch + 1
    guard last >= second else { return [] }
    let latest = max(second, last - min(last, latestEpochs - 1))
    let changedEpochs = history.changes.map { $0.certificate.statement.epoch + 1 }
    return changedEpochs.filter { $0 < latest } + Array(latest...last)
  }
}

extension LedgerReads {
  /// Returns the header of the block before an epoch. Below the first block of this
  /// ledger, such headers are stored as metadata.
  func boundary(before epoch: LedgerEpoch) throws -> BlockHeader? {
    if let block = try block(at: epoch.parent.height) { return block.block.header }
    guard let bytes = try value(BlockPruning.boundaryName(epoch.epoch)) else { return nil }
    return try BlockHeader(decoding: bytes)
  }

}

/// Writes a point-in-time snapshot of the ledger.
enum SnapshotExport {
  /// The error that the export was cancelled.
  struct Cancelled: Error {}

  /// The state at one commit.
  struct Source {
    let view: LedgerReadView
    let tree: SparseMerkleTrie
    let rowCount: Int
    let erasures: Erasures

    init(_ view: LedgerReadView, _ ledger: borrowing Ledger) {
      precondition(
        view.executed.rowsRoot == ledger.rowsRoot,
        "the rows of height \(ledger.height) are not committed")
      self.view = view
      tree = ledger.trie
      rowCount = ledger.rowCount
      erasures = ledger.summary.erasures
    }

    var height: UInt64 { view.executed.height }
  }

  /// Creates a directory and writes a layer and then the manifest into it. The layer has the rows
  /// that changed since the `base` snapshot, or all rows; returns their number. `texts` supplies
  /// the answer texts that ledger rows omit.
  ///
  /// Throws `LedgerCorruption` if the rows do not match the tree, and `Cancelled` once
  /// `isCancelled` returns true.
  @discardableResult static func write(
    _ source: Source, _ proof: SnapshotProof, to directory: String,
    after base: StoredSnapshot? = nil, texts: Reader?, unless isCancelled: () -> Bool = { false }
  ) throws -> Int {
    try Files.makeDirectory(directory)
    var layer = try SnapshotLayerWriter(in: directory, after: base?.layers)
    try source.view.reads.forEachPage(changedAfter: base?.manifest.height) { rows in
      if isCancelled() { throw Cancelled() }
      for row in try texts?.complete(rows, of: LiveTables.answerSchema) ?? rows {
        try layer.add(texts?.complete(row) ?? row, at: Ledger.trieKey(of: row))
      }
    }
    var partitioner = SnapshotPartitioner()
    var counts = [UInt64](repeating: 0, count: 1 << SnapshotLimits.depthMax)
    let mismatch = LedgerCorruption(
      finding: "the rows of height \(source.height) do not match their root")
    do {
      try layer.finish(as: source.tree, count: source.rowCount) { key, byteCount in
        if isCancelled() { throw Cancelled() }
        partitioner.add(key, byteCount: byteCount)
        counts[key.leadingBits(SnapshotLimits.depthMax)] += 1
      }
    } catch is SnapshotLayerWriter.Mismatch {
      // The leaves were read unchecked, so the tree's file may be at fault.
      try source.tree.checkFile()
      throw mismatch
    }
    let depth = partitioner.depth
    let width = counts.count >> depth
    let parts = try (0..<1 << depth).map { index in
      SnapshotManifest.Part(
        rowCount: counts[(index * width)...].prefix(width).reduce(0, +),
        hash: try source.tree.hash(under: index, depth: depth))
    }
    let manifest = SnapshotManifest(
      block: proof.block, lanesRoot: source.view.executed.lanesRoot, links: proof.links,
      certificate: proof.certificate, epochs: proof.epochs, form: .changes, parts: parts)
    guard manifest.rowsRoot == source.tree.root, manifest.height == source.height,
      base != nil || layer.rowCount == source.rowCount
    else { throw mismatch }
    if let base {
      try StoredFile.replace(
        "\(directory)/\(SwarmPaths.baseTimeName)", with: Array("\(base.baseMilliseconds)".utf8))
    }
    try StoredFile.replace("\(directory)/\(SwarmPaths.manifestName)", with: manifest.encoded)
    return layer.rowCount
  }

  /// Removes a snapshot, manifest first, so that no manifest exists without its parts.
  static func remove(_ directory: String) throws {
    try FlatDirectory.remove(directory, first: SwarmPaths.manifestName)
  }
}
