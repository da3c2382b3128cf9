internal import ExecutionCore
internal import Merkle
internal import Synchronization

/// The tree over the rows after the last commit, for threads beside the one that executes.
final class CommittedTree: Sendable {
  private let newest: Mutex<(height: UInt64, tree: SparseMerkleTrie)>

  init(_ ledger: borrowing Ledger) {
    newest = Mutex((ledger.height, ledger.trie))
  }

  /// Takes the place of the one before.
  func update(_ ledger: borrowing Ledger) {
    let next = (ledger.height, ledger.trie)
    newest.withLock { $0 = next }
  }

  /// The tree and its height.
  var value: (height: UInt64, tree: SparseMerkleTrie) { newest.withLock { $0 } }
}
