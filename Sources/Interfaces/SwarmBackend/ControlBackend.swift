package import ControlCore
package import NodeCore
package import Primitives
package import Records

/// The node's control plane. The calling conventions of `ClockBackend` apply.
package protocol ControlBackend: AnyObject {
  /// The settings in the local control state.
  var settings: ControlSettings { get }
  /// Whether an agent is suspended in the local control state.
  func isSuspended(_ agent: AgentID) -> Bool
  /// The members of the cluster in ascending order.
  var members: [MemberStatus] { get }
  /// Submits the command or query that `make` builds for a new request ID. Completes once, no later
  /// than the event's deadline.
  func request(
    _ make: (ControlRequestID) -> ControlPlaneEvent,
    completion: @escaping (ControlReply) -> Void)
  /// Queries the local control state, which may be stale.
  func readLocal(_ query: ControlQuery) -> ControlQueryResult
  /// Whether the local control state has the result of a command with an idempotency key.
  func hasApplied(_ key: Identifier<ControlIdempotency>) -> Bool
  /// Returns the watch events after a revision: at most `limit`, plus any that share the last one's
  /// revision.
  func events(after revision: UInt64, _ filter: ControlFilter, limit: Int) -> ControlWatchResponse
  /// The protocol version for commands. A swarm's is lower while it replays its ledger.
  var commandVersion: UInt16 { get }
  /// The latest revision of the local control state.
  var controlRevision: UInt64 { get }
  /// The observer of control state changes; held weakly.
  var controlObserver: (any ControlObserver)? { get set }
  /// Schedules one call of `timeReached`, replacing any earlier schedule. A past instant fires in
  /// the next loop iteration.
  func scheduleControlTimer(at instant: Instant)
  /// If this node leads, transfers leadership to `node`, or to the best candidate for `nil`.
  func transferLeadership(to node: NodeID?)
  /// Activates a lease of network faults at this node, or returns the reason for rejecting it.
  func grant(_ lease: FaultLease) -> FaultLease.Refusal?
  var controlStatus: ControlStatus { get }
}

/// An observer of the control state, called on the loop thread between requests.
package protocol ControlObserver: AnyObject {
  /// Signals that new events can be fetched.
  func eventsAdded()
  /// Signals that the whole state was replaced, which discards earlier history.
  func restored()
  /// Signals that the timer set by `scheduleControlTimer` has fired.
  func timeReached()
}

/// The status of the control plane at this node.
package struct ControlStatus: Sendable {
  /// A Raft voter or learner.
  package struct Voter: Sendable {
    package var node: NodeID
    /// The incarnation of its Raft log.
    package var incarnation: UInt64
    /// False for a learner.
    package var isVoter: Bool
    /// Its Raft match index; `nil` unless this node is the leader.
    package var match: UInt64?

    package init(node: NodeID, incarnation: UInt64, isVoter: Bool, match: UInt64?) {
      self.node = node
      self.incarnation = incarnation
      self.isVoter = isVoter
      self.match = match
    }
  }

  /// `follower`, `preCandidate`, `candidate` or `leader`.
  package var role: String
  package var term: UInt64
  /// The leader, as far as this node knows.
  package var leader: NodeID?
  /// The commit index.
  package var commit: UInt64
  /// The index of the last applied entry.
  package var applied: UInt64
  /// The index of the last log entry.
  package var lastIndex: UInt64
  /// The revision of the control state.
  package var revision: UInt64
  /// The time since this node last knew that it was up to date.
  package var staleMilliseconds: UInt64?
  /// The Raft voters and learners.
  package var members: [Voter]
  /// Whether a change of voters is in progress.
  package var isChanging: Bool
  /// `led`, `partitioned` or `settling`.
  package var coordination: String
  /// The coordinator of the reachable nodes.
  package var coordinator: NodeID?
  /// The broadcast mode of this node's bundles: `direct`, `gateways` or `relays`.
  package var dissemination: String
  /// The liveness of members, as seen by this node.
  package var view: [MemberView]
  /// The active protocol version, and the highest that this node supports.
  package var protocolVersion: (active: UInt16, known: UInt16)

  /// A node's entry in the membership view.
  package struct MemberView: Sendable {
    package var node: NodeID
    /// `alive`, `suspect`, `down`, `left` or `removed`.
    package var state: String
    /// The assigned role: `voter`, `learner` or `edge`; `nil` if removed.
    package var role: String?
    /// A counter that the node increments to refute suspicion.
    package var incarnation: UInt64
    /// Its region; empty when there is only one.
    package var region: String
    package var zone: String
    /// Its last reported load, in writes per second.
    package var load: UInt16
    /// The time spent in the current state.
    package var sinceMilliseconds: UInt64
    /// The highest protocol version that it supports; 0 if unknown.
    package var protocolVersion: UInt16

    package init(
      node: NodeID, state: String, role: String?, incarnation: UInt64, region: String,
      zone: String, load: UInt16, sinceMilliseconds: UInt64, protocolVersion: UInt16
    ) {
      self.node = node
      self.state = state
      self.role = role
      self.incarnation = incarnation
      self.region = region
      self.zone = zone
      self.load = load
      self.sinceMilliseconds = sinceMilliseconds
      self.protocolVersion = protocolVersion
    }
  }

  package init(
    role: String, term: UInt64, leader: NodeID?, commit: UInt64, applied: UInt64,
    lastIndex: UInt64, revision: UInt64, staleMilliseconds: UInt64?, members: [Voter],
    isChanging: Bool, coordination: String, coordinator: NodeID?, dissemination: String,
    view: [MemberView], protocolVersion: (active: UInt16, known: UInt16)
  ) {
    self.role = role
    self.term = term
    self.leader = leader
    self.commit = commit
    self.applied = applied
    self.lastIndex = lastIndex
    self.revision = revision
    self.staleMilliseconds = staleMilliseconds
    self.members = members
    self.isChanging = isChanging
    self.coordination = coordination
    self.coordinator = coordinator
    self.dissemination = dissemination
    self.view = view
    self.protocolVersion = protocolVersion
  }
}
