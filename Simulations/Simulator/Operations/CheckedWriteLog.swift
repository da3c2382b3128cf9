internal import Primitives
internal import Records

/// The record of a run's `WriteKind` writes. It outlives a restore.
struct CheckedWriteLog {
  /// An acknowledged write.
  struct AcknowledgedWrite {
    let name: String
    /// The node that acknowledged it; `nil` once every member has been seen to hold it.
    var node: Int?
    /// Its level; `nil` for `ordered`.
    let level: WriteLevel?
    /// The invariant that is violated if the write is not readable.
    let checker: Checker
    /// Whether a client can read the write on a running node.
    let isReadable: (SimulatedNode) -> Bool
    /// Describes a node's state of the write, for failure reports.
    let describe: ((SimulatedNode) -> String)?
  }

  /// The number of checked writes started.
  var writeCount: UInt64 = 0
  /// The writes that must be readable.
  var acknowledged: [AcknowledgedWrite] = []
  /// The nodes that have ever synced a memory's content and key, by content digest.
  var copies: [Digest: Set<NodeID>] = [:]

  /// Drops a node's `local` writes, which need not survive the loss of its disk.
  mutating func loseDisk(of node: Int) {
    acknowledged.removeAll { $0.node == node && $0.level == .local }
  }

  /// Keeps only the writes that a backup taken now on `node` must contain.
  mutating func keepBackedUp(at node: Int) {
    acknowledged.removeAll { $0.node != nil && $0.node != node }
  }
}
