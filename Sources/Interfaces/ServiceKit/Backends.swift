package import ControlCore
package import Crypto
package import Operations
package import Primitives
package import Records
package import SwarmState

/// The node's clocks, its event loop and its protocol version.
///
/// Every backend is called on the loop thread, and calls its completions there too, once each,
/// never before the call that takes them has returned. Lookups are answered from memory.
package protocol ClockBackend: AnyObject {
  /// The wall clock in milliseconds since 1970.
  var wallMilliseconds: UInt64 { get }
  /// The monotonic clock.
  var now: Instant { get }
  /// Requests that wait for what the service finds out.
  var requestWaits: PendingRequests { get }
  /// The age of the oldest outstanding file operation; `nil` without a disk.
  var diskStall: TimeSpan? { get }
  /// Does something in the next turn of the loop.
  func later(_ work: @escaping () -> Void)
  /// Completes with what `found` gives, which is asked whenever something may have come, or with
  /// `nil` after the deadline.
  func wait<Value>(
    for reason: WaitReason, until deadline: Instant, found: @escaping () -> Value?,
    completion: @escaping (Value?) -> Void)
  /// The rules by which this node may write, see `ProtocolVersion`.
  var rules: UInt16 { get }
}

extension ClockBackend {
  package var diskStall: TimeSpan? { nil }

  /// Refuses a feature until a protocol version is in force.
  package func requireRules(_ rules: UInt16, _ feature: String) throws(APIProblem) {
    if self.rules < rules { throw APIProblem(needingRules: rules, feature) }
  }
}

extension APIProblem {
  /// The refusal of a feature whose protocol version is not in force here. A node that replays its
  /// ledger cannot tell whether it is elsewhere.
  package init(needingRules rules: UInt16, _ feature: String, untilThen advice: String? = nil) {
    self.init(
      .notReady,
      "\(feature) only after this node has caught up and all nodes run version"
        + " \(ProtocolVersion.firstRelease(supporting: rules)) or later"
        + (advice.map { "; until then, \($0)" } ?? ""),
      pauseSeconds: 5)
  }
}

/// The agents, members and settings that authentication depends on.
package protocol AccessBackend: ClockBackend {
  /// The registered agent with a token.
  func agent(forTokenDigest digest: Digest) -> AgentSummary?
  /// A registered agent.
  func agent(_ agent: AgentID) -> AgentSummary?
  /// The replacement that has set an agent's key; `nil` while that of its registration counts.
  func keyReplacement(of agent: AgentID) -> KeyReplacement?
  /// The sessions that an agent began before this moment are over, in milliseconds since 1970.
  func sessionsEnd(of agent: AgentID) -> UInt64
  /// The node's cluster, and the key that signs for the node.
  var identity: (cluster: ClusterID, key: SigningKey) { get }
  /// Whether a node is a member that was not removed.
  func isMember(_ node: NodeID) -> Bool
  /// The digest of the operator's token; `nil` when the node has no operator.
  var operatorTokenDigest: Digest? { get }
  /// The settings of the control state here.
  var settings: ControlSettings { get }
  /// Whether the control state here has an agent as suspended.
  func isSuspended(_ agent: AgentID) -> Bool
  /// The swarm's ID; `nil` in `main`.
  var swarmID: SwarmID? { get }
  /// Whether a peering lets another swarm's agent read here, with a session from one of its hosts.
  func admits(_ agent: AgentID, of source: SwarmNumber, issuer: NodeID) -> Bool

  /// The state of another swarm's agent; `nil` unless one of that swarm's hosts reported it lately.
  func credentialState(of agent: AgentID, in source: SwarmNumber) -> CredentialState?
}

/// The node's own lane.
package protocol WriteBackend: ClockBackend {
  /// What an agent may write at present, after so many operations more; `nil`: any number.
  func writeAllowance(of agent: AgentID, after count: Int) -> WriteAllowance?
  /// When a recent bundle of the lane went to storage, and when it was durable.
  func times(ofOwnBundle number: UInt64) -> (stored: Instant, durable: Instant)?

  /// Appends operations to the node's lane, as one group, though maybe in several bundles, and
  /// completes when all of them have `level` or after `deadlineMilliseconds`.
  ///
  /// Operations are valid by their own rules, and all of one agent or none of any. When the
  /// completion is called with anything but `overloaded` or `failed`, lookups know the operations.
  func submit(
    _ operations: [SwarmOperation], level: WriteLevel, deadlineMilliseconds: Int,
    completion: @escaping (WriteResult) -> Void)
  /// Completes when earlier operations, of whatever lane, have `level` as far as this node knows,
  /// or after `deadlineMilliseconds`; never fails for want of a place in a queue of writes.
  func wait(
    for operations: [OperationID], level: WriteLevel, deadlineMilliseconds: Int,
    completion: @escaping (WriteResult) -> Void)
}

/// The receipts of the final ledger.
package protocol ReceiptBackend: AnyObject {
  /// The last height that is executed here, and durable.
  var executedHeight: UInt64 { get }
  /// Signs what became of operations, each at the same place as its name; `nil` for one that is not
  /// executed below a finalized cut. With `onlyOfRefused` the list is empty, and nothing is signed,
  /// when all of them were accepted.
  func receipts(
    for operations: [OperationID], onlyOfRefused: Bool,
    completion: @escaping (Result<[OperationReceipt?], ReadFault>) -> Void)
}

/// The records of requests that came with an idempotency key.
package protocol RequestHistory: AnyObject {
  /// Reads the earliest record of a request; `nil` if there is none.
  func storedRequest(_ request: KeyedRequestID, about question: QuestionID?) throws(APIProblem)
    -> Deferred<StoredRequest?>
}

/// The replicas of memories, which a member hands over before it leaves.
package protocol HandoverBackend: AnyObject {
  /// Finds out whether a member can leave without taking memories with it.
  func handover(
    of member: NodeID, until deadline: Instant, completion: @escaping (HandoverState) -> Void)
}

/// How far a member is with handing over its memories.
package enum HandoverState: Sendable {
  /// There is nothing to wait for: it has finished, it is down, or there are no memories.
  case complete
  /// It is still a replica, or still stores something.
  case pending
  /// It counts as alive but did not respond.
  case unknown
  /// It is the only replica of a space, and the protocol version in force cannot ask it.
  case unsupported
}
