internal import Journal
internal import Platform
internal import LedgerStorage
internal import Merkle
internal import Primitives
internal import Records
internal import SnapshotCore
internal import Wire

/// Why a snapshot could not be made or used.
struct SnapshotError: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) {
    self.description = description
  }

  static func part(_ index: Int) -> SnapshotError {
    SnapshotError("part \(index) of the snapshot is missing or corrupt")
  }
}

/// What vouches for a state: the headers that follow its block, and how validators came to sign
/// them.
struct SnapshotProof: Sendable {
  let block: Block
  let links: [BlockHeader]
  let certificate: Certificate
  let epochs: [SnapshotManifest.EpochLink]
  let form: HandoverLinks
  /// Epochs before the last one whose validators a node that begins here must know.
  private static let latestEpochs: UInt64 = 3

  /// Reads what vouches for the state after a height, with the handovers that `form` names; `nil`
  /// while nothing does.
  init?(
    height: UInt64, in reads: LedgerReads, _ history: HandoverHistory, _ form: HandoverLinks
  ) throws {
    guard let block = try reads.block(at: height) else { return nil }
    var links: [BlockHeader] = []
    var certificate: Certificate?
    var isVouched = false
    for final in try reads.blocks(from: height + 1, count: UInt64(SnapshotLimits.linksMax)) {
      links.append(final.block.header)
      isVouched = isVouched || final.block.header.executedHeight == height
      certificate = final.certificate
      if isVouched, certificate != nil { break }
    }
    guard isVouched, let certificate, let last = links.last else { return nil }
    var epochs: [SnapshotManifest.EpochLink] = []
    for number in SnapshotProof.epochs(through: last.epoch, history, form) {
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
    self.form = form
  }

  /// The epochs whose beginning is shown.
  private static func epochs(
    through last: UInt64, _ history: HandoverHistory, _ form: HandoverLinks
  ) -> [UInt64] {
    let second = LedgerTrust.firstEpoch + 1
    guard last >= second else { return [] }
    guard form == .changes else { return Array(second...last) }
    let latest = max(second, last - min(last, latestEpochs - 1))
    let changed = history.changes.map { $0.certificate.statement.epoch + 1 }
    return changed.filter { $0 < latest } + Array(latest...last)
  }
}

extension LedgerReads {
  /// The header of the block before an epoch: of those below a snapshot that this ledger was made
  /// from, it is kept beside the blocks.
  func boundary(before epoch: LedgerEpoch) throws -> BlockHeader? {
    if let block = try block(at: epoch.parent.height) { return block.block.header }
    guard let bytes = try value(LedgerReads.boundaryName(epoch.epoch)) else { return nil }
    return try BlockHeader(decoding: bytes)
  }

  /// The name under which such a header is kept.
  static func boundaryName(_ epoch: UInt64) -> String { "epoch.\(epoch)" }
}

/// Writes a snapshot of the ledger at one moment.
enum SnapshotExport {
  /// Nobody wants the snapshot any more.
  struct GivenUp: Error {}

  /// Where one row stands, and where it belongs.
  private struct Place {
    let key: Digest
    let row: Int64
  }

  /// Writes the parts and then the manifest into a directory, which is made. Takes about 40 bytes
  /// of memory for each row.
  ///
  /// It computes every hash anew, so what a damaged disk gives is refused here, and not by those
  /// who would take this node for a liar: `LedgerDamage` is thrown.
  /// On the way it asks whether it `isGivenUp`, and then throws `GivenUp`.
  static func write(
    _ moment: LedgerReadView, _ proof: SnapshotProof, to directory: String,
    unless isGivenUp: () -> Bool = { false }
  ) throws -> SnapshotManifest {
    let form = SnapshotRows(moment.reads.tables)
    var places: [Place] = []
    var cut = SnapshotCut()
    try moment.forEachRow { row, bytes in
      if isGivenUp() { throw GivenUp() }
      let key = try sound("row \(row)") { () throws(WireError) in try form.key(of: bytes) }
      cut.add(key, byteCount: bytes.count)
      places.append(Place(key: key, row: row))
    }
    places.sort { $0.key < $1.key }
    try Files.makeDirectory(directory)
    let file = try SnapshotFile(path: "\(directory)/\(SwarmPaths.partsName)", isNew: true)
    let depth = cut.depth
    var parts: [SnapshotManifest.Part] = []
    var next = 0
    for index in 0..<(1 << depth) {
      if isGivenUp() { throw GivenUp() }
      var rows: [[UInt8]] = []
      while next < places.count, places[next].key.leadingBits(depth) == index {
        rows.append(try moment.row(at: places[next].row))
        next += 1
      }
      let part = try sound("part \(index)") { () throws(WireError) in
        try form.part(of: rows, index: index, depth: depth)
      }
      parts.append(.init(rowCount: UInt64(rows.count), hash: part.hash))
      if !rows.isEmpty { try file.append(index, SnapshotRows.encode(rows)) }
    }
    try file.sync()
    let manifest = SnapshotManifest(
      block: proof.block, lanesRoot: moment.executed.lanesRoot, links: proof.links,
      certificate: proof.certificate, epochs: proof.epochs, form: proof.form,
      parts: parts)
    guard manifest.rowsRoot == moment.executed.rowsRoot, manifest.height == moment.executed.height
    else {
      throw LedgerDamage(finding: "the rows of height \(manifest.height) do not match their root")
    }
    try StoredFile.replace("\(directory)/\(SwarmPaths.manifestName)", with: manifest.encoded)
    return manifest
  }

  /// What `body` makes of rows that this node has stored itself: they are damaged when it fails.
  private static func sound<Result>(
    _ place: @autoclosure () -> String, _ body: () throws(WireError) -> Result
  ) throws(LedgerDamage) -> Result {
    do {
      return try body()
    } catch {
      throw LedgerDamage(finding: "\(place()) cannot be read: \(error)")
    }
  }

  /// Removes a snapshot; the manifest first, so that none stands without its parts.
  static func remove(_ directory: String) throws {
    try Rubbish.remove(directory, first: SwarmPaths.manifestName)
  }
}
