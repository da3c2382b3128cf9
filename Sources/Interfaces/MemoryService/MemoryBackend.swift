package import Memories
package import MemoryCore
package import Primitives
package import Records
package import ServiceKit
package import SwarmState

/// Why something about memories could not be found out.
package enum MemoryFault: Error, Sendable {
  /// The request asks for what cannot be had.
  case engine(MemoryEngineFault)
  /// Too many requests wait.
  case busy
  /// Something failed; the text says what.
  case failed(String)
}

/// What a node does about memories, as the service needs it.
///
/// Everything is called on the loop thread, and completions are called there too, once each, never
/// before the call that takes them has returned.
package protocol MemoryBackend: HandoverBackend {
  /// Does something with what this node knows of memories, on their own thread, once it knows what
  /// is on the disk.
  func consult<Value: Sendable>(
    _ work: @escaping @Sendable (MemoryEngine) throws -> Value,
    completion: @escaping (Result<Value, MemoryFault>) -> Void)
  /// Has questions answered by whoever holds their spaces; `nil` for those that nobody answers
  /// before the deadline.
  func ask(
    _ questions: [SpaceQuery], until deadline: Instant,
    completion: @escaping ([SpaceResponse?]) -> Void)
  /// Whether the disk has no room for more texts.
  var isDiskFull: Bool { get }
  /// Replicates a staged parcel, to a majority of the replicas if `isQuorum`.
  func replicate(
    _ parcel: ReplicaBatch, isQuorum: Bool, until deadline: Instant,
    completion: @escaping (ReplicaOutcome) -> Void)
  /// Whether the node has an embedding model beside the table that every node has.
  var hasEmbeddingModel: Bool { get }
  /// Has that model embed a query; completes with `nil` when it does not answer in time.
  func embed(_ query: String, completion: @escaping (Embedding?) -> Void)
  /// The owner of a space, as far as it has become known.
  func owner(of space: SpaceID) -> AgentID?
  /// Members that may have held texts, with their lanes; and those of them that were removed.
  var witnesses: [(node: NodeID, lanes: [LaneID], isRemoved: Bool)] { get }
}

/// The lanes, which hold the metadata of memories.
package protocol MemoryLaneBackend: WriteBackend {
  /// A registered agent.
  func agent(_ agent: AgentID) -> AgentSummary?
  /// The root over all lanes at present: what names the state that a read shows.
  var lanesRoot: Digest { get }
}
