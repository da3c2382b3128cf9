package import ControlCore
package import SwarmBackend
package import ControlService
package import CoreKit
package import NodeCore
package import Primitives
package import QUICTransport
package import Records
package import ServiceKit

/// The node as a swarm sees it. Everything is called on the loop thread.
package protocol SwarmNode: NodeFacts {
  /// The connections to other nodes.
  var network: any PeerNetwork { get }
  /// The reason why the node must stop, once it must.
  var fatal: String? { get }
  /// The node's progress in catching up with the cluster.
  var catchUp: CatchUpWatch { get }
  /// Since when the node knows the present leader; `nil` while it knows none.
  var ledSince: Instant? { get }
  /// The swarm as the control state last had it; `nil` for `main`.
  var swarmRecord: SwarmRecord? { get }
  /// Whether the node has handed the swarm over, and must write nothing more.
  var isDeparting: Bool { get }

  /// Reads the node's core in place. The question may not call the node.
  func ask<Answer>(_ question: (borrowing NodeMachine) -> Answer) -> Answer
  /// Reads a swarm's core in the same way.
  func ask<Answer>(_ swarm: SwarmIndex, _ question: (borrowing SwarmMachine) -> Answer) -> Answer
  /// Gives the core one event; its effects come at the end of the turn.
  func step(_ event: consuming NodeEvent)
  /// Stops a swarm's core, and returns the outcomes of the writes that waited.
  func close(_ swarm: SwarmIndex) -> [SwarmNotice]
  /// Replaces the core of a closed swarm.
  func host(_ machine: consuming SwarmMachine, as swarm: SwarmIndex)
  /// See `AccessBackend.credentialState`.
  func credentialState(of agent: AgentID, in source: SwarmNumber) -> CredentialState?

  /// Reports a change that concerns more than the swarm.
  func swarm(_ swarm: SwarmHost, did change: SwarmChange)
}

/// The part of the service's backend that is the node's, which a swarm passes on.
package protocol NodeFacts: ControlBackend {
  /// The cluster's time in milliseconds since 1970.
  var wallMilliseconds: UInt64 { get }
  /// The node's status.
  var status: NodeStatus { get }
  /// The node's troubles.
  var troubles: [ConditionReport] { get }
  /// The node's last hour.
  var history: NodeHistory { get }
  /// The version of the program.
  var version: String { get }
  /// Adds the metrics of the node and of `main`.
  func writeMetrics(into text: inout MetricsText)
  /// Makes a join token.
  func makeTicket(
    _ request: JoinTokenRequest, completion: @escaping (Result<IssuedJoinToken, JoinTokenFault>) -> Void)
}

/// A change of a swarm that its node acts on.
package enum SwarmChange {
  /// Other members are announced.
  case changeMembers
  /// It has found a trouble that is to be reported at once.
  case findTrouble
  /// It is closed for repair.
  case close
  /// It serves again.
  case reopen
  /// It has stopped for good, and why.
  case fail(String)
}

/// A node's connections as a swarm uses them.
package protocol PeerNetwork: AnyObject {
  /// The peers that are connected.
  var connectedPeers: [(index: PeerIndex, node: NodeID)] { get }
  /// The time at which a member was last met or lost.
  var changedAt: Instant { get }
  /// Whether peers are held back from pushing.
  var arePaused: Bool { get }
  /// Whether a node is alive and connected, or is this one.
  func isInReach(_ member: NodeID) -> Bool

  /// Sends a frame; false when the channel has no room.
  @discardableResult func send(_ frame: [UInt8], on channel: Channel, to peer: PeerIndex) -> Bool
  /// Pushes a bundle; false when the channel has just become full.
  func push(_ bundle: [UInt8], to peer: PeerIndex) -> Bool
  /// Sends a BFT message; false when the channel has just become full.
  func agree(_ frame: [UInt8], with peer: PeerIndex) -> Bool

  /// Sends a request; `nil` when that cannot be done now.
  func request(_ frame: [UInt8], of peer: PeerIndex) -> RequestID?
  /// The same to a member.
  func request(_ frame: [UInt8], ofMember member: NodeID) -> RequestID?
  /// Cancels a request in either direction.
  func cancel(_ id: RequestID)
  /// Counts, logs and cancels an invalid request.
  func refuseRequest(_ id: RequestID, _ reason: String)
  /// Responds with one frame.
  func answer(_ id: RequestID, _ frame: [UInt8])
  /// Announces a response that comes later.
  func beginAnswer(_ id: RequestID)
  /// Sends that response; false when nobody wants it any more.
  func finishAnswer(_ id: RequestID, _ frames: [[UInt8]]) -> Bool
  /// Withdraws that response; false when nobody wants it any more.
  @discardableResult func cancelAnswer(_ id: RequestID) -> Bool

  /// Counts an invalid message, and ends the connection if that `isProof` of a fault.
  func refuseMessage(_ message: StaticString, from peer: PeerIndex, _ reason: String, isProof: Bool)
  /// Logs a peer's fault and ends its connection.
  func drop(_ peer: PeerIndex, _ message: StaticString, _ reason: String)
}

/// The first byte of a request: what is asked.
package enum RequestKind: UInt8 {
  /// A range of bundles: answered by bundles, one frame each.
  case pull = 1
  /// Admission of a new node: answered by one frame of `JoinAnswer`.
  case join = 2
  /// A snapshot or a part of it: answered by `SnapshotResponse`, in as many frames as it takes.
  case snapshot = 3
  /// Texts and keys of memories, to be kept: answered by one frame when they are on the disk.
  case keep = 4
  /// Texts and keys that the asker lacks: answered by one frame of `ReplicaBatch`.
  case fetch = 5
  /// A question about memories: answered by one frame of `SpaceResponse`.
  case recall = 6
  /// Whether the member has handed over its memories: answered by one byte, 1 if it has.
  case handover = 7
  /// Encrypted texts and keys for a backup: answered by one frame of `BackupResponse`.
  case backup = 11
  /// The node's configured name: answered by one frame of it in UTF-8.
  case name = 12
  /// A swarm's number, and one of the requests above for that swarm.
  case scoped = 20
  /// A client's HTTP request, for a host of its swarm.
  case forward = 21
  /// The content of a queued message, for a host of its target.
  case content = 22
  /// A host's report on a swarm.
  case usage = 23
  /// A lane and a bundle's number: answered by the time of its arrival, and its sender.
  case arrival = 24
  /// A swarm's number and agent IDs: answered by a `CredentialState` for each.
  case credentials = 25
}
