package import Merkle
package import Primitives

/// A verifier's trust anchor, derived from the genesis alone.
package struct LedgerTrust: Hashable, Sendable {
  /// The number of the first epoch.
  package static let firstEpoch: UInt64 = 1

  package let chain: ChainID
  /// The validators of the first epoch.
  package let validators: ValidatorSet

  package init(chain: ChainID, validators: ValidatorSet) {
    self.chain = chain
    self.validators = validators
  }
}

/// The epoch changes for which a proof includes a handover.
package enum HandoverLinks: Hashable, Sendable {
  /// Every epoch change since the genesis (format 1).
  case epochs
  /// Only validator set changes, plus the last handover if it certifies the header (format 2). The
  /// proof does not grow while the set is unchanged.
  case changes
}

/// A certified handover from one epoch's validators to the next.
package struct EpochHandover: Hashable, Sendable {
  /// The hash of the block that ended the epoch.
  package var boundary: Digest
  /// The next epoch's validators.
  package var validators: ValidatorSet
  /// The signatures of a quorum of the outgoing validators.
  package var certificate: Certificate

  package init(boundary: Digest, validators: ValidatorSet, certificate: Certificate) {
    self.boundary = boundary
    self.validators = validators
    self.certificate = certificate
  }
}

/// The claim proven under an execution root.
package enum LedgerProofSubject: Hashable, Sendable {
  /// An operation is below the cut.
  case operation(OperationPath)
  /// A row is present in or absent from a table.
  case row(FinalRowPath)
  /// Several rows are present or absent at one height.
  case rows([FinalRowPath])
}

/// A row or its absence, with its Merkle path to the row root.
package struct FinalRowPath: Hashable, Sendable {
  /// The table's number.
  package var table: UInt16
  /// The key columns.
  package var key: [ColumnValue]
  /// Every column, the key's included; `nil` when the table has no row with this key.
  package var values: [ColumnValue]?
  /// The path through the row trie.
  package var path: TrieProof

  package init(table: UInt16, key: [ColumnValue], values: [ColumnValue]?, path: TrieProof) {
    self.table = table
    self.key = key
    self.values = values
    self.path = path
  }

  /// Verifies the path against `rowsRoot`. The key must be valid for one of `tables`, since the
  /// absence of an invalid key is meaningless.
  package func check(
    under rowsRoot: Digest, tables: [TableSchema]
  ) throws(LedgerProofError) {
    guard let schema = tables.first(where: { $0.number == table }) else {
      throw .row("there is no table \(table)")
    }
    guard schema.isKey(key) else {
      throw .row("its key is not a valid key of table \(table), \(schema.name)")
    }
    let digest: Digest?
    if let values {
      guard values.count >= key.count, Array(values.prefix(key.count)) == key else {
        throw .row("its values do not begin with its key")
      }
      digest = Row.digest(table: table, values)
    } else {
      digest = nil
    }
    guard path.proves(digest, of: Row.trieKey(table: table, key), under: rowsRoot) else {
      throw .row(
        values == nil
          ? "the row root does not prove its absence" : "it is not covered by the row root")
    }
  }
}

/// A proof of an operation's finality or of a final row's value, verifiable offline from the
/// genesis alone.
///
/// ```
/// genesis validators ─ handovers ─▶ validators of the last header's epoch
/// certificate by a quorum of them ─▶ last header ─ parent hashes ─▶ first header
/// first header ─ executedHeight, executedRoot ─▶ height, rowsRoot, lanesRoot ─▶ subject
/// ```
package struct LedgerProof: Hashable, Sendable {
  /// The maximum number of headers per proof.
  package static let headersMax = 1_024
  /// The maximum number of handovers per proof.
  package static let handoversMax = 16_384
  /// The maximum number of rows per proof.
  package static let rowsMax = 1_024

  package var chain: ChainID
  /// The executed height that the first header certifies.
  package var height: UInt64
  /// The root over the rows at that height.
  package var rowsRoot: Digest
  /// The root over the lanes at that height.
  package var lanesRoot: Digest
  /// Consecutive headers: the first commits to the state at `height`, and the last is certified.
  package var headers: [BlockHeader]
  /// A quorum's `finalize` for the last header; `nil` when the last header ends its epoch and the
  /// last handover names it.
  package var certificate: Certificate?
  /// One handover per epoch change that `links` selects, from the first epoch on.
  package var handovers: [EpochHandover]
  package var links: HandoverLinks
  package var subject: LedgerProofSubject

  package init(
    chain: ChainID, height: UInt64, rowsRoot: Digest, lanesRoot: Digest, headers: [BlockHeader],
    certificate: Certificate?, handovers: [EpochHandover], links: HandoverLinks = .epochs,
    subject: LedgerProofSubject
  ) {
    self.chain = chain
    self.height = height
    self.rowsRoot = rowsRoot
    self.lanesRoot = lanesRoot
    self.headers = headers
    self.certificate = certificate
    self.handovers = handovers
    self.links = links
    self.subject = subject
  }
}

/// The first verification failure of a proof, receipt or export.
package enum LedgerProofError: Error, Hashable, Sendable {
  /// The file is malformed or has an unsupported version.
  case format(String)
  /// It belongs to another chain than the verifier's genesis.
  case otherChain
  /// An epoch's handover is invalid.
  case handover(epoch: UInt64, String)
  /// A header or its link to its parent is invalid.
  case header(height: UInt64, String)
  /// A header's certificate is missing or invalid.
  case certificate(height: UInt64, String)
  /// The height and roots do not match the first header.
  case executionRoot(height: UInt64)
  /// The operation's inclusion proof is invalid.
  case operation(String)
  /// The row's proof is invalid.
  case row(String)
  /// The receipt is invalid.
  case receipt(String)
}

extension LedgerProofError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .format(let text): text
    case .otherChain: "it belongs to another chain than this genesis"
    case .handover(let epoch, let text): "epoch \(epoch): \(text)"
    case .header(let height, let text): "block \(height): \(text)"
    case .certificate(let height, let text): "certificate of block \(height): \(text)"
    case .executionRoot(let height):
      "the first header does not certify height \(height) with these roots"
    case .operation(let text): "operation: \(text)"
    case .row(let text): "row: \(text)"
    case .receipt(let text): "receipt: \(text)"
    }
  }
}
