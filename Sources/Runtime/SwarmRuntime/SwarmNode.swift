package import ControlCore
package import SwarmBackend
package import CoreKit
package import NodeCore
package import Primitives
package import QUICTransport
package import Records
package import ServiceKit

/// The node as a swarm sees it. Everything is called on the loop thread.
package protocol SwarmNode: NodeServices {
  /// The connections to other nodes.
  var network: any PeerNetwork { get }
  /// The fatal error that is stopping the node, if any.
  var fatal: String? { get }
  /// The node's progress in catching up with the cluster.
  var catchUp: CatchUpTracker { get }
  /// The time since which the node has known the current leader; `nil` while it knows none.
  var leaderKnownSince: Instant? { get }
  /// The swarm's latest record in the control state; `nil` for `main`.
  var swarmRecord: SwarmRecord? { get }
  /// Whether the node has handed the swarm over, and must write nothing more.
  var isDeparting: Bool { get }
  /// The digest of the token that administers the cluster.
  var operatorTokenDigest: Digest { get }

  /// Whether the nodes that pass a test are a majority of those that count for the level `quorum`.
  func isQuorum(_ isIncluded: (NodeID) -> Bool) -> Bool
  /// Reads the node's core in place. `body` must not call the node.
  func withMachine<Output>(_ body: (borrowing NodeMachine) -> Output) -> Output
  /// Reads a swarm's core in place. `body` must not call the node.
  func withMachine<Output>(_ swarm: SwarmIndex, _ body: (borrowing SwarmMachine) -> Output)
    -> Output
  /// Passes one event to the core. Its effects are performed at the end of the loop iteration.
  func step(_ event: consuming NodeEvent)
  /// Stops a swarm's core, and returns the outcomes of the pending writes.
  func close(_ swarm: SwarmIndex) -> [SwarmNotice]
  /// Replaces the core of a closed swarm.
  func host(_ machine: consuming SwarmMachine, as swarm: SwarmIndex)
  /// See `AccessBackend.credentialState`.
  func credentialState(of agent: AgentID, in source: SwarmNumber) -> CredentialState?

  /// Reports a change that concerns more than the swarm.
  func swarm(_ swarm: SwarmHost, did change: SwarmChange)
}

/// The node-wide part of the service's backend, to which a swarm delegates.
package protocol NodeServices: ControlBackend {
  /// The cluster's time in milliseconds since 1970.
  var wallMilliseconds: UInt64 { get }
  var status: NodeStatus { get }
  /// The node's active health conditions.
  var conditions: [ConditionReport] { get }
  /// The node's metrics over the last hour.
  var history: NodeHistory { get }
  /// The version of the program.
  var version: String { get }
  /// Adds the metrics of the node and of `main`.
  func writeMetrics(into text: inout MetricsText)
  /// Makes a join token.
  func makeJoinToken(
    _ request: JoinTokenRequest,
    completion: @escaping (Result<IssuedJoinToken, JoinTokenFault>) -> Void)
}

/// A change of a swarm that its node acts on.
package enum SwarmChange {
  /// The set of announced members changed.
  case changeMembers
  /// The swarm found a health condition that must be reported immediately.
  case raiseCondition
  /// The swarm closed for repair.
  case close
  /// The swarm is serving again.
  case reopen
  /// The swarm stopped permanently, for the given reason.
  case fail(String)
}

/// A node's connections as a swarm uses them.
package protocol PeerNetwork: AnyObject {
  var connectedPeers: [(index: PeerIndex, node: NodeID)] { get }
  /// The time at which a member last became reachable or unreachable.
  var changedAt: Instant { get }
  /// Whether backpressure has paused peers' pushes.
  var arePaused: Bool { get }
  /// Whether a node is alive and connected, or is this one.
  func isReachable(_ member: NodeID) -> Bool
  /// The time for which a peer has not responded; `nil` if it is not connected.
  func silence(of member: NodeID) -> TimeSpan?

  /// Sends a frame; false when the channel is full.
  @discardableResult func send(_ frame: [UInt8], on channel: Channel, to peer: PeerIndex) -> Bool
  /// Pushes a bundle; false when the channel has just become full.
  func push(_ bundle: [UInt8], to peer: PeerIndex) -> Bool
  /// Sends a BFT message; false when the channel has just become full.
  func sendConsensus(_ frame: [UInt8], to peer: PeerIndex) -> Bool

  /// Sends a request; `nil` when that cannot be done now.
  func request(_ frame: [UInt8], of peer: PeerIndex, ifSilent policy: SilencePolicy) -> RequestID?
  /// Sends a request to a member; `nil` when that cannot be done now.
  func request(_ frame: [UInt8], ofMember member: NodeID, ifSilent policy: SilencePolicy)
    -> RequestID?
  /// Cancels a request in either direction.
  func cancel(_ id: RequestID)
  /// Counts, logs and cancels an invalid request.
  func rejectRequest(_ id: RequestID, _ reason: String)
  /// Responds with one frame.
  func respond(_ id: RequestID, _ frame: [UInt8])
  /// Registers a deferred response.
  func beginResponse(_ id: RequestID)
  /// Sends a deferred response; false if the request is no longer pending.
  func finishResponse(_ id: RequestID, _ frames: [[UInt8]]) -> Bool
  /// Cancels a deferred response; false if the request is no longer pending.
  @discardableResult func cancelResponse(_ id: RequestID) -> Bool

  /// Counts an invalid message, and ends the connection if that `isProof` of a fault.
  func rejectMessage(_ message: StaticString, from peer: PeerIndex, _ reason: String, isProof: Bool)
  /// Logs a peer's fault and ends its connection.
  func drop(_ peer: PeerIndex, _ message: StaticString, _ reason: String)
}

/// The type of a request, sent as its first byte.
package enum RequestKind: UInt8 {
  /// A range of bundles. Response: one frame per bundle.
  case pull = 1
  /// A snapshot or a part of it. Response: a `SnapshotResponse` in one or more frames.
  case snapshot = 3
  /// Texts and keys of memories to store. Response: one frame once they are durable.
  case keep = 4
  /// Texts and keys that the sender lacks. Response: one `ReplicaBatch` frame.
  case fetch = 5
  /// A memory query. Response: one `SpaceResponse` frame.
  case recall = 6
  /// Whether the member has handed over its memories. Response: one byte, 1 if it has.
  case handover = 7
  /// Encrypted texts and keys for a backup. Response: one `BackupResponse` frame.
  case backup = 11
  /// The node's configured name. Response: one UTF-8 frame.
  case name = 12
  /// A swarm's number, and one of the requests above for that swarm.
  case scoped = 20
  /// A client's HTTP request, for a host of its swarm.
  case forward = 21
  /// The content of a queued message, for a host of its target.
  case content = 22
  /// A host's report on a swarm.
  case usage = 23
  /// A lane and a bundle number. Response: the bundle's arrival time and sender.
  case arrival = 24
  /// A swarm's number and agent IDs. Response: a `CredentialState` for each.
  case credentials = 25
  /// Response: the member's `ProtectionReport`.
  case protection = 26
  /// A swarm's number; the host backs it up to its own directory. Response: the result as JSON.
  case backUpSwarm = 27
  /// A `JoinRequest` and its `Enrollment`. Response: one `AdmissionReply` frame.
  case enroll = 28
  /// A `HiddenAnswerBatch`. Response: one threshold byte for each answer.
  case escrows = 29
  /// A `VotersVersion`. Response: the member's durable lanes; see `ReadBarrier`.
  case position = 30
  /// A `ReplicaProbe`. Response: one byte, 1 if it holds.
  case probe = 31
  /// A question before a node's first start. Response: one `ClusterFacts` frame.
  case inquire = 32
}
