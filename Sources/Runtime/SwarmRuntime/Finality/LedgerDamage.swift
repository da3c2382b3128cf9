internal import LedgerStorage
internal import Merkle
internal import SwarmState

/// What was found of a damaged ledger: the next start makes it again.
struct LedgerDamage: Error, CustomStringConvertible {
  let finding: String
  /// Whether only the tree over the rows is damaged: the rows lead to it.
  var isOfTree = false

  var description: String { "the ledger is corrupt: \(finding)" }

  /// What nobody finds by its key, nobody misses.
  static let ofIndex = LedgerDamage(finding: "its row index is incomplete")

  init(finding: String, isOfTree: Bool = false) {
    self.finding = finding
    self.isOfTree = isOfTree
  }

  /// What an error says of the ledger; `nil` when that is not that it is damaged.
  init?(_ error: any Error) {
    switch error {
    case let damage as LedgerDamage: self = damage
    case let error as LedgerError where error.isCorruption: self.init(finding: "\(error)")
    // Live rows that are wrong are `StorageCorruption` where they are read.
    case let error as RestoreError: self.init(finding: "\(error)")
    case let fault as TrieFileError: self.init(finding: "\(fault)", isOfTree: true)
    // open set: errors of everything that is done with a ledger
    default: return nil
    }
  }
}
