package import Memories
package import MemoryCore
package import Primitives
package import Records
package import ServiceKit
package import SwarmState

/// An error of the memory backend.
package enum MemoryFault: Error, Sendable {
  /// The engine rejected the request.
  case engine(MemoryEngineFault)
  /// Too many requests are queued.
  case busy
  /// Any other failure, with its description.
  case failed(String)
}

/// The node's memory subsystem, as used by the service.
///
/// All methods and completions run on the event loop thread. Each completion is called once, and
/// never before the method has returned.
package protocol MemoryBackend: HandoverBackend {
  /// Runs `work` on the engine's thread, after the engine has caught up with the database.
  func withEngine<Value: Sendable>(
    _ work: @escaping @Sendable (MemoryEngine) throws -> Value,
    completion: @escaping (Result<Value, MemoryFault>) -> Void)
  /// Sends each query to a replica of its space. A response is `nil` if none arrives before the
  /// deadline.
  func queryReplicas(
    _ queries: [SpaceQuery], until deadline: Instant,
    completion: @escaping ([SpaceResponse?]) -> Void)
  /// Waits until this node has every write of the reachable hosts, and completes with their
  /// position; `nil` without a majority, or at the deadline.
  func catchUp(until deadline: Instant, completion: @escaping (SwarmPosition?) -> Void)

  /// Whether the disk is too full to store more texts.
  var isDiskFull: Bool { get }
  /// Replicates a staged batch, to a majority of the replicas if `isQuorum`.
  func replicate(
    _ batch: ReplicaBatch, isQuorum: Bool, until deadline: Instant,
    completion: @escaping (ReplicaOutcome) -> Void)
  /// Stores texts with `stage`, and replicates its batch as far as the level requires. If the
  /// cards may be written before that is complete, `onAccepted` is called first.
  func store<Value: Sendable>(
    _ stage: @escaping @Sendable (MemoryEngine) throws -> (value: Value, payload: ReplicaBatch),
    isQuorum: Bool, until deadline: Instant, onAccepted: @escaping (Value) -> Void,
    completion: @escaping (Result<(Value, ReplicaOutcome), MemoryFault>) -> Void)

  /// Completes with whether a majority of the replicas have texts that this node lacks.
  func confirmMajority(
    has texts: [MemoryID], in space: SpaceID, until deadline: Instant,
    completion: @escaping (Bool) -> Void)

  /// Whether the node has an embedding model in addition to the built-in static embeddings.
  var hasEmbeddingModel: Bool { get }
  /// Embeds a query with the model; completes with `nil` on timeout.
  func embed(_ query: String, completion: @escaping (Embedding?) -> Void)
  /// Returns the owner of a space, if known.
  func owner(of space: SpaceID) -> AgentID?
  /// Current and removed members that may have stored texts, with their lanes.
  var possibleReplicas: [(node: NodeID, lanes: [LaneID], isRemoved: Bool)] { get }
}

/// The lanes, which hold the metadata of memories.
package protocol MemoryLaneBackend: WriteBackend {
  /// Returns a registered agent.
  func agent(_ agent: AgentID) -> AgentSummary?
  /// Whether an agent is neither erased nor revoked.
  func canAct(_ agent: AgentID) -> Bool
  /// The current root over all lanes, which identifies the state that a read reflects.
  var lanesRoot: Digest { get }
}
