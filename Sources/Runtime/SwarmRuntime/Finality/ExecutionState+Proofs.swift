internal import Merkle
internal import ExecutionCore
internal import LedgerStorage
internal import Records

/// A state, and what shows that it is final.
struct LedgerSeal: Sendable {
  let seal: CertifiedHeader
  let links: HandoverLinks
  /// The state that the header vouches for.
  let roots: LedgerHistory.Roots

  /// The proof of something under the roots of the state.
  func proof(_ subject: LedgerProofSubject) -> LedgerProof {
    LedgerProof(
      chain: seal.header.chain, height: roots.height, rowsRoot: roots.rows, lanesRoot: roots.lanes,
      headers: [seal.header], certificate: seal.certificate, handovers: seal.handovers,
      links: links, subject: subject)
  }
}

/// What is known when a proof is asked for.
enum SealAnswer {
  case sealed(LedgerSeal)
  /// No final block vouches for what was asked for.
  case notFinal
  /// One does, for a height that is not remembered any more.
  case overtaken
}

/// Proofs from the executed ledger.
extension ExecutionState {
  /// The newest state that a final block vouches for, if it is that of `height` or a later one.
  func seal(atLeast height: UInt64, _ links: HandoverLinks) throws -> SealAnswer {
    guard let newest = try database.reads.latestCertifiedHeader(handovers, links),
      newest.header.executedHeight >= max(height, 1)
    else { return .notFinal }
    guard let roots = history.roots(at: newest.header.executedHeight) else { return .overtaken }
    return .sealed(LedgerSeal(seal: newest, links: links, roots: roots))
  }

  /// The lane heads of a state.
  func laneHeads(of seal: LedgerSeal) -> [LaneHead] {
    history.laneHeads(atHeight: seal.roots.height, in: ledger) ?? []
  }

  /// The way to a row of a state, or to its absence.
  func rowPath(
    table: UInt16, key: [ColumnValue], of seal: LedgerSeal
  ) throws -> FinalRowPath? {
    try history.prove(
      table: table, key: key, atHeight: seal.roots.height, in: ledger
    ) { try unflushed.row(table: table, key: key, over: database.reads).map(lanes.complete) }
  }

  /// Whether a row has not changed since the state that a path shows.
  func isCurrent(_ path: FinalRowPath) throws -> Bool {
    try ledger.trie.value(of: Row.trieKey(table: path.table, path.key))
      == path.values.map { Row.digest(table: path.table, $0) }
  }
}
