internal import SwarmBackend
internal import HandlerKit
internal import ExecutionCore
internal import Primitives
package import Records
package import ServiceKit
package import SwarmQueries

extension ValidatorRow: DescribedObject {
  package static let properties: [Property<ValidatorRow>] = [
    Property("node", as: Digest.shape) { HexadecimalBytes($0.node) },
    Property("status", as: .choice(["active", "jailed", "joining", "leaving"])) { "\($0.status)" },
    Property("bond", note: "The validator's security deposit, in units.") { Millionths($0.bond) },
  ]
}

extension ProposedChange: DescribedObject {
  package static let properties: [Property<ProposedChange>] = [
    Property("added") { $0.added }, Property("removed") { $0.removed },
    Property("consenting", note: "The validators that have approved the change.") { $0.supporters },
  ]
}

/// The validator set and its pending changes.
struct ValidatorList: DescribedObject {
  fileprivate let validators: [ValidatorRow]
  fileprivate let head: LedgerHead
  fileprivate let snapshot: FinalRows

  static var title: String? { "LedgerValidators" }
  static let properties: [Property<ValidatorList>] = [
    Property("epoch") { $0.head.epoch },
    Property("lastHeight", note: "The height at which the epoch ends.") { $0.head.lastHeight },
    Property("ending", note: "Whether a finalized validator change ends the epoch.") {
      $0.head.isEnding
    },
    Property("quorum", note: "The number of validators that must approve a change.") {
      $0.head.validators.quorum
    },
    Property("validators") { $0.validators },
    Property("changes", note: "Proposed changes to the validator set.") { list in
      // The other removed keys are one-time keys, not nodes.
      list.head.changes.map {
        ProposedChange(
          added: $0.added, removed: $0.removed.filter(list.head.validators.members.contains),
          supporters: $0.supporters)
      }
    },
    Property(all: [FinalRows.asOf]) { $0.snapshot },
  ]
}

extension LedgerHandler {
  /// The limit on rows read. Former validators stay in the table.
  private static let validatorRowsMax = 4_096

  func listValidators() throws(APIProblem) -> Deferred<ValidatorList> {
    try readFinal(withSnapshot: .validators(limit: Self.validatorRowsMax)).map {
      read throws(APIProblem) in
      ValidatorList(
        validators: read.value.filter { $0.status != .left },
        head: try finalLedger().ledgerHead, snapshot: read.snapshot)
    }
  }
}
