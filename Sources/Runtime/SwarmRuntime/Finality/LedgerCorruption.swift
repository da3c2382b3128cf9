internal import LedgerStorage
internal import Merkle
internal import SwarmState

/// Corruption found in the ledger, which is rebuilt when it is next opened.
struct LedgerCorruption: Error, CustomStringConvertible {
  let finding: String
  /// Whether only the Merkle tree is corrupt, which can be rebuilt from the rows.
  var isTreeOnly = false

  var description: String { "the ledger is corrupt: \(finding)" }

  /// Rows are missing from the index, so lookups by key would silently miss them.
  static let incompleteIndex = LedgerCorruption(finding: "its row index is incomplete")

  init(finding: String, isTreeOnly: Bool = false) {
    self.finding = finding
    self.isTreeOnly = isTreeOnly
  }

  /// Classifies an error; `nil` if it does not indicate ledger corruption.
  init?(_ error: any Error) {
    switch error {
    case let corruption as LedgerCorruption: self = corruption
    case let error as LedgerError where error.isCorruption: self.init(finding: "\(error)")
    // Corrupt live rows are reported as `StorageCorruption` where they are read.
    case let error as RestoreError: self.init(finding: "\(error)")
    case let fault as TrieFileError: self.init(finding: "\(fault)", isTreeOnly: true)
    // open set: errors of any ledger operation
    default: return nil
    }
  }
}
