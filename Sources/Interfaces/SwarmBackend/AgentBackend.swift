package import ControlService
package import ExecutionCore
package import MemoryService
package import Operations
package import Primitives
package import Records
package import ServiceKit
package import SwarmQueries
package import SwarmState

/// All that the services need of a node. Code that needs less depends on one of the parts.
///
/// Everything is called on the loop thread, and completions are called there too, once each, never
/// before the call that takes them has returned.
package protocol AgentBackend: AccessBackend, TableBackend, ReadBackend, FeedBackend, NodeBackend,
  MemoryLaneBackend
{
  /// The control plane of the node, which all its swarms share.
  var controlPlane: any ControlBackend { get }
}

/// Lookups of a swarm's state, answered from memory.
package protocol TableBackend: AnyObject {
  /// Reads the live tables in place. `read` must not call the backend.
  func lookUp<Value>(_ read: (borrowing LiveTables) -> Value) -> Value
  /// What is asked for most of the final state, as it was executed here last.
  var finalSummary: FinalSummary { get }
  /// The node whose lane it is, and the time of the last operation applied of it.
  func lastOperation(of lane: LaneID) -> (node: NodeID, time: HybridTime)?
  /// Whether all that a position names can be read here.
  func covers(_ position: SwarmPosition) -> Bool
  /// The root over all lanes at present: what names the state that a read shows.
  var lanesRoot: Digest { get }
  /// The lanes in ascending order.
  var lanes: [LaneStatus] { get }
}

/// The lookups of `AccessBackend`, whose module does not see the live tables.
extension TableBackend {
  package func agent(forTokenDigest digest: Digest) -> AgentSummary? {
    lookUp { $0.agent(forTokenDigest: digest) }
  }

  package func agent(_ agent: AgentID) -> AgentSummary? { lookUp { $0.agent(agent) } }

  package func keyReplacement(of agent: AgentID) -> KeyReplacement? {
    lookUp { $0.credential(of: agent)?.replacement }
  }

  package func sessionsEnd(of agent: AgentID) -> UInt64 { lookUp { $0.sessionCutoff(of: agent) } }
}

/// Reads of a swarm's storage, on worker threads.
package protocol ReadBackend: AnyObject {
  /// Reads the state tables with one snapshot for all queries; the answer has one row set for each.
  ///
  /// A row is there at the latest when its operation is local (`WriteLevel.local`).
  func read(_ queries: [RowQuery], completion: @escaping (Result<[RowSet], ReadFault>) -> Void)
  /// Reads unloaded questions, so that their lookups do not wait for the disk.
  func prefetch(_ questions: [QuestionID], completion: @escaping (Result<Void, ReadFault>) -> Void)
  /// What `read` would give at this moment, where that is known without reading.
  func knownRows(for queries: [RowQuery]) -> [RowSet]?
  /// Does work that takes long, or reads what is not at hand, on a thread of its own; as many at a
  /// time as `DecisionQueue` begins.
  func compute<Value: Sendable>(
    _ work: @escaping @Sendable (any RowSource) throws -> Value,
    completion: @escaping (Result<Value, ReadFault>) -> Void)
  /// Makes the proof of an operation, or completes with `nil` when the node does not hold it.
  func proof(
    of operation: OperationID,
    completion: @escaping (Result<OperationProof?, ReadFault>) -> Void)
}

/// The limits of `ReadBackend.compute`.
package enum ComputeLimits {
  /// The decisions in progress, and so the reader threads that they need.
  package static let concurrencyMax = 2
}

/// The source of the event feed.
package protocol FeedBackend: AnyObject {
  /// Who is told of what is on the disk; held weakly.
  var feedWatch: (any FeedWatching)? { get set }
  /// Calls `timeReached` of whoever is told of what is on the disk, once at this instant, or in the
  /// loop's next turn when it has passed, and at no other that was asked for before.
  func wakeFeed(at instant: Instant)
  /// Gives bundles that a position lacks, in the order in which they came to the disk: some of
  /// them, and at least one where there is one. `notHeld` when the history does not reach back so
  /// far.
  func bundles(
    after position: SwarmPosition,
    completion: @escaping (Result<[SignedBundle], ReadFault>) -> Void)
}

/// The node's identity, membership and status.
package protocol NodeBackend: AnyObject {
  /// What waits at the node: asked for often, and cheap.
  var health: NodeHealth { get }
  /// What the node says about itself.
  var status: NodeStatus { get }
  /// The troubles that the node has, as it last looked.
  var troubles: [ConditionReport] { get }
  /// The node's last hour.
  var history: NodeHistory { get }
  /// The node's scheduled backups.
  var backups: BackupStatus { get }
  /// Adds the node's own metrics; the API has added its own before.
  func writeMetrics(into text: inout MetricsText)
  /// Makes a ticket with which a new node may join.
  func makeTicket(
    _ request: TicketRequest, completion: @escaping (Result<Ticketing, TicketFault>) -> Void)
}

/// A ticket that was made.
package struct Ticketing: Sendable {
  /// The ticket's text, a secret.
  package var text: String
  /// When it ends, in milliseconds since 1970.
  package var expiresMilliseconds: UInt64

  package init(text: String, expiresMilliseconds: UInt64) {
    self.text = text
    self.expiresMilliseconds = expiresMilliseconds
  }
}

/// Why no ticket was made.
package struct TicketFault: Error, Sendable {
  /// The reason, to be shown to the operator.
  package var reason: String

  package init(reason: String) {
    self.reason = reason
  }
}
