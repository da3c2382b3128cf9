internal import Merkle
internal import ExecutionCore
internal import LedgerStorage
internal import Primitives
internal import Records

/// A state with its proof of finality.
struct CertifiedState: Sendable {
  let certifiedHeader: CertifiedHeader
  let links: HandoverLinks
  /// The state that the header certifies.
  let roots: LedgerHistory.Roots

  /// Returns the proof of a subject under the state's roots.
  func proof(_ subject: LedgerProofSubject) -> LedgerProof {
    LedgerProof(
      chain: certifiedHeader.header.chain, height: roots.height, rowsRoot: roots.rows,
      lanesRoot: roots.lanes,
      headers: [certifiedHeader.header], certificate: certifiedHeader.certificate,
      handovers: certifiedHeader.handovers,
      links: links, subject: subject)
  }
}

/// The result of looking up a certified state for a proof.
enum CertifiedStateLookup {
  case certified(CertifiedState)
  /// No final block certifies the requested height.
  case notFinal
  /// The certified height is no longer in the history.
  case overtaken
}

/// Proofs from the executed ledger.
extension ExecutionState {
  /// Returns the newest state that a final block certifies, if it is at or above `height`.
  func certifiedState(atLeast height: UInt64, _ links: HandoverLinks) throws -> CertifiedStateLookup
  {
    guard let newest = try database.reads.latestCertifiedHeader(handovers, links),
      newest.header.executedHeight >= max(height, 1)
    else { return .notFinal }
    guard let roots = history.roots(at: newest.header.executedHeight) else { return .overtaken }
    return .certified(CertifiedState(certifiedHeader: newest, links: links, roots: roots))
  }

  /// The lane heads of a state.
  func laneHeads(of state: CertifiedState) -> [LaneHead] {
    history.laneHeads(atHeight: state.roots.height, in: ledger) ?? []
  }

  /// Returns the Merkle proof of a row's inclusion in a state, or of its absence.
  func rowPath(
    table: UInt16, key: [ColumnValue], of state: CertifiedState
  ) throws -> FinalRowPath? {
    try history.prove(
      table: table, key: key, atHeight: state.roots.height, in: ledger
    ) { try unflushed.row(table: table, key: key, over: database.reads).map(lanes.complete) }
  }

  /// Proves rows at the newest certified height; `nil` unless they are the same there and now.
  func proof(of entries: [RecordedRows.Entry]) throws -> LedgerProof? {
    guard case .certified(let state) = try certifiedState(atLeast: 1, .changes) else { return nil }
    var paths: [FinalRowPath] = []
    for entry in entries {
      let trieKey = Row.trieKey(table: entry.table, entry.key)
      guard try ledger.trie.value(of: trieKey) == entry.row?.digest else { return nil }
      let path = try history.prove(
        table: entry.table, key: entry.key, atHeight: state.roots.height, in: ledger
      ) { entry.row }
      guard let path, try isCurrent(path) else { return nil }
      paths.append(path)
    }
    return state.proof(.rows(paths))
  }

  /// Whether a row has not changed since the state that a path shows.
  func isCurrent(_ path: FinalRowPath) throws -> Bool {
    try ledger.trie.value(of: Row.trieKey(table: path.table, path.key))
      == path.values.map { Row.digest(table: path.table, $0) }
  }
}
