internal import MembershipCore
package import ControlCore
package import CoreKit
internal import ExecutionCore
internal import Primitives
internal import RaftCore
package import Records

/// A stateless planner of membership changes, from one node's view of the cluster.
///
/// The Raft leader proposes its steps, validators sign its consents, and any node reports its
/// progress. Each step is derived from replicated state and is idempotent, so a change survives
/// any failover. See docs/decisions/0051-the-operator-key.md.
///
/// Invariants:
/// 1. A successor takes a role before the leaver gives it up.
/// 2. A leaver is evicted only while it is down, and only if the operator has declared it lost
///    or, in a group, other members hold its data.
/// 3. A consent rests on the operator's signature for that chain, and retires its one-time key.
///
/// `MemberReconcilerTests` checks them.
package struct MemberReconciler {
  /// The next step of a change, or the reason that it waits.
  package struct Step: Hashable, Sendable {
    package let text: String
    /// The command for the leader to propose.
    package let operation: ControlOperation?
    /// The node whose memories must have been handed over before the command.
    package var handover: NodeID?

    init(_ text: String, _ operation: ControlOperation? = nil) {
      self.text = text
      self.operation = operation
    }
  }

  let control: ControlPlane
  let now: Moment
  /// The chain of `main`.
  package let main: ChainID
  /// The control state, which the simulator replaces to act as a Byzantine leader.
  package var state: ControlState
  /// The members that respond, this node included. Lookup only.
  package var reachable: Set<NodeID> = []
  /// The validators of each chain, where known. Lookup only.
  package var validators: [ChainID: [NodeID]] = [:]
  /// The members that are known to lack a master key. Lookup only.
  package var unencrypted: Set<NodeID> = []
  /// The members that are known not to have pinned the operator key. Lookup only.
  package var unpinned: Set<NodeID> = []
  /// The changes that were signed with a replaced operator key. Lookup only.
  package var untrusted: Set<NodeID> = []
  /// The members that do not report having all their data. Lookup only.
  package var incomplete: Set<NodeID> = []
  /// The unreachable members that may replicate a space with no reachable replica. Lookup only.
  package var soleReplicas: Set<NodeID> = []
  /// Lookup only.
  package var names: [NodeID: String] = [:]
  /// The cluster's time.
  package var wallMilliseconds: UInt64 = 0

  package init(_ control: ControlPlane, main: ChainID, at now: Moment) {
    self.control = control
    self.main = main
    self.now = now
    state = control.state
  }

  /// The number of validators that the setting `failureTolerance` needs.
  var targetSize: Int { 3 * Int(state.settings[.failureTolerance]) + 1 }
  var members: [NodeID] { control.knownMembers.map(\.node).filter { !control.isRemoved($0) } }
  var desiredVoters: [NodeID] { members.filter { control.desiredRole(of: $0) == .voter } }

  /// The steps that the leader can take now.
  package var steps: [Step] {
    state.memberChanges.filter { !$0.isFinished }.map(step).filter { $0.operation != nil }
  }

  /// Returns the next step of a change.
  package func step(of change: MemberChange) -> Step {
    if !change.isFinished, let node = change.successor(on: main), control.isRemoved(node) {
      return Step("\(name(node)) was removed", change.advancing(to: .cancelled))
    }
    if change.phase == .standby, let node = change.successor(on: main),
      state.memberChanges.contains(where: {
        $0.phase == .running && $0.terms.kind == .drain && $0.terms.leaver == node
      })
    {
      return Step("\(name(node)) is being drained", change.advancing(to: .cancelled))
    }
    let step = stepInPhase(of: change)
    guard step.operation == nil, untrusted.contains(change.id) else { return step }
    guard change.terms.kind != .group else {
      return Step("its operator key was replaced; renew it with member add --count, or revoke it")
    }
    return Step(
      "its operator key was replaced; revoke it, and see 'swarmoracle member role --help'")
  }

  private func stepInPhase(of change: MemberChange) -> Step {
    switch change.phase {
    case .invited:
      let hasExpired = wallMilliseconds >= change.terms.expiresMilliseconds
      let count = Set(state.members(of: change).map(\.name)).count
      let text =
        change.terms.kind == .group
        ? "\(count) of at most \(change.terms.capacity) nodes have joined; it expires at "
          + CalendarTime.text(milliseconds: change.terms.expiresMilliseconds)
        : "waiting for the node to join"
      return Step(text, hasExpired ? change.advancing(to: .expired) : nil)
    case .joined: return awaiting(change.enrollment?.node) ?? Step("the node is catching up")
    case .running:
      return promotion(change) ?? validatorStep(change) ?? departure(change)
        ?? Step("finishing", change.advancing(to: isCandidate(change) ? .standby : .done))
    case .standby:
      if let step = promotion(change) { return step }
      guard isCandidate(change) else { return Step("finishing", change.advancing(to: .done)) }
      let isEarly =
        validators[main, default: []].count < ExecutionLimits.validatorsMin
        && (targetSize > 1 || !change.terms.invites)
      return Step(
        "the node becomes a validator once "
          + (isEarly ? "four nodes are ready" : "failureTolerance needs another"))
    case .done, .cancelled, .expired: return Step("")
    }
  }

  func name(_ node: NodeID) -> String { names[node] ?? node.key.short }

  func list(_ nodes: [NodeID]) -> String { nodes.map(name).sorted().joined(separator: ", ") }

  func awaiting(_ node: NodeID?) -> Step? {
    guard let node, !reachable.contains(node) else { return nil }
    return Step(
      "waiting for \(name(node)), which "
        + (control.isRemoved(node)
          ? "was removed; revoke this change" : "is unreachable; start it, or revoke this change"))
  }

  func votes(_ node: NodeID) -> Bool {
    let raft = control.raft.configuration
    return raft.members(of: node).contains { raft.isVoter($0.id) }
  }

  func isLeaving(_ node: NodeID) -> Bool {
    state.memberChanges.contains { $0.phase == .running && $0.terms.leaver == node }
  }

  // MARK: Growth

  private func promotion(_ change: MemberChange) -> Step? {
    guard change.terms.kind != .validators, let node = change.successor(on: main), !isLeaving(node)
    else { return nil }
    if let role = dueRole(of: node, change), state.member(node)?.role != role {
      return awaiting(node)
        ?? Step("giving \(name(node)) the role \(role)", .setMember(node, role: role))
    }
    guard change.phase == .running, control.desiredRole(of: node) == .voter, !votes(node),
      desiredVoters.count <= state.settings.votersMax
    else { return nil }
    return awaiting(node) ?? Step("giving \(name(node)) the role voter")
  }

  private func dueRole(of node: NodeID, _ change: MemberChange) -> ControlRole? {
    // A group grants no vote, not even that of a node which the operator had promoted.
    if change.isOfGroup { return state.member(node) == nil ? change.terms.role : nil }
    if change.phase == .running, change.terms.role == nil,
      change.terms.leaver.flatMap(control.desiredRole) == .voter
    {
      return .voter
    }
    // A role that the operator has set since is kept.
    guard state.member(node) == nil, change.terms.invites else { return nil }
    if let role = change.terms.role { return role }
    let voters = desiredVoters
    let ready = state.memberChanges.filter {
      [.running, .standby].contains($0.phase) && $0.terms.role == nil && !$0.isOfGroup
    }.compactMap(\.enrollment?.node).filter { state.member($0) == nil && reachable.contains($0) }
    let room = min(targetSize, Int(state.settings.votersMax)) - voters.count
    // Two voters are less available than one.
    guard voters.count + ready.count >= 3 else { return nil }
    return ready.prefix(max(room, 0)).contains(node) ? .voter : nil
  }

  /// Whether a change can still add its node to the validators of `main`, without removing another.
  func isCandidate(_ change: MemberChange) -> Bool {
    guard [.running, .standby].contains(change.phase), change.covers(main),
      change.terms.invites || change.terms.leaver == nil, let node = change.successor(on: main)
    else { return false }
    return !validators[main, default: []].contains { $0 == node || $0 == change.terms.leaver }
  }

  /// Returns the changes whose nodes are now due to become validators of `main`.
  func dueCandidates(among changes: [MemberChange]) -> [MemberChange] {
    var ready: [MemberChange] = []
    for change in changes.filter({ !$0.terms.invites }) + changes.filter(\.terms.invites)
    where isCandidate(change) && !untrusted.contains(change.id) {
      guard let node = change.successor(on: main), reachable.contains(node), !isLeaving(node),
        !control.isRemoved(node)
      else { continue }
      if change.terms.invites, control.desiredRole(of: node) == .edge { continue }
      if ready.contains(where: { $0.successor(on: main) == node }) { continue }
      ready.append(change)
    }
    let count = validators[main, default: []].count
    let wanted = max(targetSize - count, ready.count { !$0.terms.invites })
    let minimum = ExecutionLimits.validatorsMin - count
    // Two or three validators tolerate no failure, and fail more often than one.
    guard wanted > 0, ready.count >= minimum else { return [] }
    return Array(ready.prefix(max(wanted, minimum)))
  }

  private func validatorStep(_ change: MemberChange) -> Step? {
    if isCandidate(change) {
      if let step = awaiting(change.successor(on: main)) { return step }
      let isDue = dueCandidates(among: state.memberChanges).contains(change)
      return isDue ? awaitingConsent(on: main, of: "main") : nil
    }
    if let step = validatorStep(change, on: main, of: "main") { return step }
    guard change.terms.kind == .validators else { return nil }
    for swarm in state.swarms where change.covers(swarm.chain) {
      if let step = validatorStep(change, on: swarm.chain, of: swarm.name) { return step }
    }
    return nil
  }

  /// Returns the wait for a chain's validators, unless they have changed as required.
  func validatorStep(_ change: MemberChange, on chain: ChainID, of swarm: String) -> Step? {
    guard let current = validators[chain] else { return Step("waiting for a host of \(swarm)") }
    let leaver = change.terms.leaver
    let successor = change.successor(on: chain)
    guard change.covers(chain) else {
      guard change.terms.kind != .validators, let leaver, current.contains(leaver) else {
        return nil
      }
      return Step(
        "this change does not cover the validators of \(swarm); see 'swarmoracle member "
          + "role --help'"
      )
    }
    if let leaver {
      guard current.contains(leaver) else { return nil }
    } else {
      guard let successor, !current.contains(successor) else { return nil }
    }
    if let step = awaiting(successor) { return step }
    if let fault = fault(replacing: leaver, by: successor, on: chain, of: swarm) {
      return Step(fault)
    }
    return awaitingConsent(on: chain, of: swarm)
  }

  private func awaitingConsent(on chain: ChainID, of swarm: String) -> Step {
    Step(
      finalityFault(on: chain, of: swarm) ?? trustFault(on: chain, of: swarm)
        ?? "changing the validators of \(swarm)")
  }
}

extension MemberChange {
  func advancing(to phase: Phase) -> ControlOperation { .member(.advance(id, to: phase)) }
}
