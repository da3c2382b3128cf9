internal import Primitives
internal import Records

/// What a run remembers of the writes of `WriteKind`; it outlives a restore.
struct OperationsBook {
  /// A write that a client was told has succeeded.
  struct Acknowledged {
    let name: String
    /// The node that acknowledged it; `nil` once every member has been seen to hold it.
    var node: Int?
    /// Its level; `nil` for `ordered`.
    let level: WriteLevel?
    /// The rule that is broken when it is not readable.
    let checker: Checker
    /// Whether a client reads it at a running node.
    let isReadable: (SimulatedNode) -> Bool
    /// What a node has of it, for the report of a failure.
    let describe: ((SimulatedNode) -> String)?
  }

  /// How many checked writes were started.
  var writeCount: UInt64 = 0
  /// Those that must be readable.
  var acknowledged: [Acknowledged] = []
  /// The nodes that have ever synced a text of a memory with its key, by the text's digest.
  var copies: [Digest: Set<NodeID>] = [:]

  /// Gives up what a node alone vouched for: `local` does not survive the loss of its disk.
  mutating func loseDisk(of node: Int) {
    acknowledged.removeAll { $0.node == node && $0.level == .local }
  }

  /// Keeps what a backup must contain that begins now at a node.
  mutating func keepBackedUp(at node: Int) {
    acknowledged.removeAll { write in
      write.node != nil && (write.node != node || write.level == .local || write.level == .quorum)
    }
  }
}
