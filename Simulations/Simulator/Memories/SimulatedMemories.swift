internal import MemoryCore
internal import NodeCore
internal import Primitives
internal import Records

/// The volatile memory replication state of a running node; a crash loses all of it.
///
/// A class as the holder, so that the core changes in place.
final class SimulatedMemories {
  /// Something that is planned for it.
  enum Action {
    /// The node looks at the cluster.
    case look
    /// The core's deadline is due.
    case timer(Instant)
    /// A sync of the store ends.
    case synced
    /// The core gets an event.
    case event(ReplicationEvent)
    /// A member's request arrives, or its packets are sent again.
    case request(ReplicaRequest, Call)
    /// The same for a response.
    case response([UInt8]?, Call)
  }

  /// A request as one end of its stream knows it.
  struct Call {
    /// The node at the other end, and the life of its process.
    let peer: Int
    let life: UInt64
    let connection: UInt64
    /// The requester's number for it.
    let id: UInt64
  }

  var core: MemoryReplication
  var watch = CatchUpWatch()
  /// The node's lag in lanes and Raft log at the last check.
  var lag: CatchUpWatch.Lag? = .raftLog
  var timerAt: Instant?

  /// Effects that wait for the sync of the store.
  var held = ReplicationEffects()
  var isSyncing = false
  /// Texts that were offered to the store since its last sync.
  var offered: [EncryptedContent] = []

  /// Own requests without a response, and those of others by their tokens.
  var sent = SortedMap<UInt64, Call>()
  var received: [UInt64: Call] = [:]
  /// Writes that wait for replicas.
  var writes: [UInt64: (ReplicaOutcome, ReplicaView) -> Void] = [:]
  /// The view in which each of the held outcomes was decided; it may change during the sync.
  var heldViews: [ReplicaView] = []
  private var lastNumber: UInt64 = 0

  /// The erasures in the node's durable facts, derived independently of the core.
  var forgottenMemories: Set<MemoryID> = []
  var forgottenSpaces: Set<SpaceID> = []

  init(node: NodeID) {
    core = MemoryReplication(node: node)
  }

  /// A number for a token or a write.
  func makeNumber() -> UInt64 {
    lastNumber += 1
    return lastNumber
  }
}
