internal import Wire
package import Configuration
internal import ControlCore
internal import Crypto
internal import ExecutionCore
internal import LedgerStorage
internal import Merkle
internal import Primitives
internal import Records
internal import SnapshotCore

/// Checks archives offline, from nothing but a genesis.
///
/// ```
/// genesis ─▶ validators ─▶ manifest and its certificate ─▶ root over the parts ─▶ heads of lanes
/// blocks above: hash-linked, certified, each with exactly the bundles that continue these heads
/// ```
///
/// What the blocks lead to shows when they are executed. No certificate covers the control state:
/// it is only known to be one.
package struct ArchiveCheck {
  private let trust: Genesis?
  private var genesis: Genesis?
  private var ledger: LedgerTrust?
  private var audit: LedgerAudit?
  private var manifest: SnapshotManifest?
  private var heads = SortedMap<LaneID, LaneHead>()
  /// Whether the heads are those that the manifest names, or there is none.
  private var hasHeads = true
  private var report: ArchiveReport?
  private let form = SnapshotRowCodec(Ledger.schemas)

  /// Begins a check. Nothing but `trust` is trusted; without it the first genesis that comes is,
  /// and `ArchiveReport.cluster` says which one that was.
  package init(trust: Genesis?) { self.trust = trust }

  /// Checks a whole row of archives. Takes as long as its signatures do: one for each bundle.
  /// `observe` sees each record that has passed.
  ///
  /// - Throws: `ArchiveError` with the first thing that is wrong; what the disk says.
  package static func check(
    _ set: ArchiveSet, trust: Genesis?, observe: (ArchiveRecord) throws -> Void = { _ in }
  ) throws -> ArchiveReport {
    var check = ArchiveCheck(trust: trust)
    try set.read { record, mark in
      do throws(ArchiveFault) { try check.judge(record) } catch { throw error.at(mark.path) }
      try observe(record)
    }
    do throws(ArchiveFault) { return try check.end() } catch {
      throw error.at(set.marks[set.marks.count - 1].path)
    }
  }

  /// Checks the next record of `ArchiveSet.read`, for whoever uses it at once.
  package mutating func take(_ record: ArchiveRecord) throws {
    do throws(ArchiveFault) { try judge(record) } catch { throw error.at("archive") }
  }

  /// Says what was shown, behind the last record.
  package mutating func finish() throws -> ArchiveReport {
    do throws(ArchiveFault) { return try end() } catch { throw error.at("archive") }
  }

  private mutating func judge(_ record: ArchiveRecord) throws(ArchiveFault) {
    switch record {
    case .genesis(let bytes): try take(genesis: bytes)
    case .control(let bytes): try take(control: bytes)
    case .manifest(let manifest): try take(manifest)
    case .part(let index, let rows): try take(rows, part: index)
    case .handover(let handover):
      try checkHeads()
      do throws(LedgerProofError) { try audit?.append(handover) } catch {
        throw ArchiveFault("\(error)")
      }
    case .block(let final, let bundles): try take(final, bundles)
    // `ArchivedMemories` checks these, once all cards are known.
    case .key, .text, .other: break
    }
  }

  private mutating func end() throws(ArchiveFault) -> ArchiveReport {
    try checkHeads()
    guard var report, let found = audit?.report else {
      throw ArchiveFault("it has no genesis document")
    }
    guard found.certifiedHeight == found.height else {
      throw ArchiveFault("the blocks above \(found.certifiedHeight) are not certified by a quorum")
    }
    report.height = found.height
    report.hash = found.hash
    report.epoch = found.epoch
    // A snapshot has a later block vouch for it, which need not be here.
    if found.executedHeight > report.executedHeight {
      report.executedHeight = found.executedHeight
      report.executedRoot = found.executedRoot
    }
    return report
  }

  // MARK: What does not change with blocks

  private mutating func take(genesis bytes: [UInt8]) throws(ArchiveFault) {
    let found: Genesis
    do { found = try Genesis(json: bytes, source: "its genesis document") } catch {
      throw ArchiveFault("\(error)")
    }
    let expected = genesis ?? trust
    if let expected, expected.cluster != found.cluster {
      throw ArchiveFault(
        "it belongs to another cluster, \(found.name) "
          + "(\(found.cluster.digest.hexadecimal)); expected \(expected.name) "
          + "(\(expected.cluster.digest.hexadecimal))")
    }
    if let reason = found.mismatch(with: expected ?? found) { throw ArchiveFault(reason) }
    guard genesis == nil else { return }
    guard let ledger = found.ledgerTrust else {
      throw ArchiveFault("its genesis document has no valid validator set")
    }
    genesis = found
    self.ledger = ledger
    audit = LedgerAudit(ledger)
    var report = ArchiveReport(cluster: found.cluster)
    report.name = found.name
    self.report = report
  }

  private mutating func take(control bytes: [UInt8]) throws(ArchiveFault) {
    do throws(WireError) {
      let state = try ControlState(
        snapshot: bytes, through: .max, founders: genesis?.voters.map(\.node) ?? [])
      report?.controlIndex = state.appliedIndex
    } catch {
      throw ArchiveFault("its control plane state cannot be read: \(error)")
    }
  }

  // MARK: The snapshot

  private mutating func take(_ manifest: SnapshotManifest) throws(ArchiveFault) {
    guard let ledger else { return }
    if let fault = manifest.check(chain: ledger.chain, genesis: ledger.validators) {
      throw ArchiveFault("its snapshot is not certified: \(fault)")
    }
    let header = manifest.block.header
    let validators =
      manifest.epochs.last { $0.boundary.height < header.height }?.validators ?? ledger.validators
    guard validators.hash == header.validatorSetHash else {
      throw ArchiveFault("its snapshot has the wrong validator set for its epoch")
    }
    self.manifest = manifest
    hasHeads = false
    audit = LedgerAudit(after: header, validators)
    report?.snapshotHeight = manifest.height
    report?.rows = manifest.rowCount
    report?.timestamp = header.timestamp
    report?.executedHeight = manifest.height
    report?.executedRoot = ExecutionRoot.root(
      height: manifest.height, rows: manifest.rowsRoot, lanes: manifest.lanesRoot)
  }

  private mutating func take(_ rows: [UInt8], part index: Int) throws(ArchiveFault) {
    guard let manifest, manifest.parts.indices.contains(index),
      let entries = manifest.leaves(rows, of: index, form)
    else { throw ArchiveFault("part \(index) of its snapshot does not match the signed manifest") }
    let table = Ledger.laneSchema.number
    for (bytes, leaf) in entries
    where bytes[0] == UInt8(truncatingIfNeeded: table) && bytes[1] == UInt8(table >> 8) {
      do {
        let row = try RowCoding.row(
          decoding: bytes, tables: [Ledger.laneSchema], digest: leaf.value)
        guard let head = try Ledger.laneHead(row) else { continue }
        heads[head.lane] = head
      } catch {
        throw ArchiveFault("part \(index) of its snapshot has an invalid lane head: \(error)")
      }
    }
  }

  /// Checks, once all parts have come, that the lanes are where the snapshot says.
  private mutating func checkHeads() throws(ArchiveFault) {
    guard !hasHeads, let manifest else { return }
    guard LanesTree.root(of: heads.entries.map(\.value)) == manifest.lanesRoot else {
      throw ArchiveFault("the lanes of its snapshot do not match the signed manifest")
    }
    hasHeads = true
  }

  // MARK: Blocks

  private mutating func take(
    _ final: FinalBlock, _ bundles: [SignedBundle]
  ) throws(ArchiveFault) {
    try checkHeads()
    do throws(LedgerProofError) { try audit?.append(final.block, final.certificate) } catch {
      throw ArchiveFault("\(error)")
    }
    do throws(ExecutionError) {
      for head in try heads.advanced(by: final.block.body, bundles) { heads[head.lane] = head }
    } catch {
      throw ArchiveFault("block \(final.height): \(ArchiveCheck.text(error))")
    }
    for bundle in bundles where Verified(checking: bundle) == nil {
      throw ArchiveFault(
        "block \(final.height): \(ArchiveCheck.text(bundle)) is not what its node signed")
    }
    report?.blocks += 1
    report?.bundles += UInt64(bundles.count)
    report?.operations += bundles.reduce(0) { $0 + UInt64($1.header.operationCount) }
    report?.timestamp = final.block.header.timestamp
  }

  private static func text(_ error: ExecutionError) -> String {
    switch error {
    case .missing(let place): "\(text(place)) is missing"
    case .stray(let place): "\(text(place)) does not belong to it, or appears twice"
    case .mismatch(let place): "\(text(place)) does not continue its lane"
    case .noAdvance(let lane): "it moves lane \(lane.digest.short) back"
    case .notNext, .unknownRules, .unreadable: "\(error)"
    }
  }

  private static func text(_ bundle: SignedBundle) -> String {
    text(LanePosition(lane: bundle.header.lane, number: bundle.header.number))
  }

  private static func text(_ place: LanePosition) -> String {
    "bundle \(place.number) of lane \(place.lane.digest.short)"
  }
}
