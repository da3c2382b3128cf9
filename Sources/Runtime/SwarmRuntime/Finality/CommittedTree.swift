internal import ExecutionCore
internal import Merkle
internal import Platform

/// The ledger's Merkle tree as of the last commit, for threads other than the execution thread.
final class CommittedTree: Sendable {
  private let newest: Lock<(height: UInt64, tree: SparseMerkleTrie)>

  init(_ ledger: borrowing Ledger) {
    newest = Lock((ledger.height, ledger.trie))
  }

  /// Publishes the ledger's current tree.
  func update(_ ledger: borrowing Ledger) {
    let next = (ledger.height, ledger.trie)
    newest.withLock { $0 = next }
  }

  var value: (height: UInt64, tree: SparseMerkleTrie) { newest.withLock { $0 } }
}
