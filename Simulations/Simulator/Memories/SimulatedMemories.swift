internal import MemoryCore
internal import NodeCore
internal import Primitives
internal import Records

/// The volatile memory replication state of a running node; a crash loses all of it.
///
/// It is a class so that the core is mutated in place.
final class SimulatedMemories {
  /// A scheduled action.
  enum Action {
    /// The node polls the cluster state.
    case poll
    /// The core's deadline is due.
    case timer(Instant)
    /// A sync of the store ends.
    case synced
    /// The core gets an event.
    case event(ReplicationEvent)
    /// A peer's request arrives or is retransmitted.
    case request(ReplicaRequest, Call)
    /// A peer's response arrives or is retransmitted.
    case response([UInt8]?, Call)
  }

  /// One endpoint's state of a request.
  struct Call {
    /// The node at the other end.
    let peer: Int
    let incarnation: UInt64
    let connection: UInt64
    /// The requester's ID for the request.
    let id: UInt64
  }

  var core: MemoryReplication
  var catchUp = CatchUpTracker()
  /// The node's lag in lanes and Raft log at the last check.
  var lag: CatchUpTracker.Lag? = .raftLog
  var timerAt: Instant?

  /// Effects that wait for the sync of the store.
  var pendingEffects = ReplicationEffects()
  var isSyncing = false
  /// Contents offered to the store since its last sync.
  var unsyncedContents: [EncryptedContent] = []

  /// Outgoing requests that await a response, by ID.
  var outgoingCalls = SortedMap<UInt64, Call>()
  var incomingCalls: [UInt64: Call] = [:]
  /// Writes that wait for replicas.
  var writes: [UInt64: (ReplicaOutcome, ReplicaView) -> Void] = [:]
  /// The view in which each pending outcome was decided; the current view may change during the
  /// sync.
  var pendingViews: [ReplicaView] = []
  private var lastNumber: UInt64 = 0

  /// The erasures in the node's durable facts, derived independently of the core.
  var erasedMemories: Set<MemoryID> = []
  var erasedSpaces: Set<SpaceID> = []

  init(node: NodeID) {
    core = MemoryReplication(node: node)
  }

  /// Returns a fresh ID for a request token or a write.
  func makeNumber() -> UInt64 {
    lastNumber += 1
    return lastNumber
  }
}
