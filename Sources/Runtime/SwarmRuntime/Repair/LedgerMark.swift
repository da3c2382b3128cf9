internal import Journal
internal import LaneStorage
internal import LedgerStorage
internal import Platform

/// Detects lost blocks by comparing a ledger with its `JournalMark`, a separately stored high-water
/// mark of durable blocks. Used by startup and the offline checks.
package struct LedgerMark {
  private let paths: SwarmPaths
  private let height: UInt64

  /// Reads the mark in the root of a swarm; `nil` before its first block.
  package init?(root: String) {
    paths = SwarmPaths(data: root)
    guard let height = JournalMark.read(of: paths.ledger.installed)?.first else { return nil }
    self.height = height
  }

  /// A description of the durable blocks that a readable ledger lacks.
  package var loss: String? {
    guard let storedHeight = LedgerDatabase.storedHeight(in: paths.ledger.installed),
      storedHeight < height
    else {
      return nil
    }
    return "the ledger ends at block \(storedHeight), but block \(height) was durable"
  }

  /// If the ledger is behind the mark, records the missing blocks as lost and removes the mark.
  package func retireIfAhead() throws {
    let storedHeight = LedgerDatabase.storedHeight(in: paths.ledger.installed) ?? 0
    guard storedHeight < height else { return }
    try LossLog(in: paths.root).add(.blocks(through: height))
    try JournalMark.remove(of: paths.ledger.installed)
  }
}
