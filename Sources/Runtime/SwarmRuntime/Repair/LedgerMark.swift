internal import Journal
internal import LaneStorage
internal import LedgerStorage
internal import Platform

/// The comparison of a ledger with its `JournalMark`, for startup and the offline checks.
package struct LedgerMark {
  private let paths: SwarmPaths
  private let height: UInt64

  /// Reads the mark in the root of a swarm; `nil` before its first block.
  package init?(root: String) {
    paths = SwarmPaths(data: root)
    guard let height = JournalMark.read(of: paths.ledger.own)?.first else { return nil }
    self.height = height
  }

  /// The durable blocks that a readable ledger lacks, in words.
  package var loss: String? {
    guard let stored = LedgerDatabase.storedHeight(in: paths.ledger.own), stored < height else {
      return nil
    }
    return "the ledger ends at block \(stored), but block \(height) was durable"
  }

  /// Records the blocks that must come back, unless the ledger has them, and withdraws the mark.
  package func retireIfAhead() throws {
    guard LedgerDatabase.storedHeight(in: paths.ledger.own) ?? 0 < height else { return }
    try LossLog(in: paths.root).add(.blocks(through: height))
    try JournalMark.remove(of: paths.ledger.own)
  }
}
