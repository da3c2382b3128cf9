internal import Wire
internal import RaftCore
internal import Operations
internal import BFTCore
internal import AgentService
internal import Configuration
internal import ControlCore
internal import CoreKit
internal import ExecutionCore
internal import NodeCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmRuntime
internal import Telemetry

/// A node's periodic part in membership changes: as the invited node, as a validator, and as the
/// Raft leader. `MemberReconciler` makes the decisions.
final class MemberDuties {
  private enum Task: Hashable {
    case catchingUp
    case step(ControlOperation)
    case consent(ChainID)
    case checkingReplicas(NodeID)
    case submittingGroup

    var isStep: Bool { if case .step = self { true } else { false } }
  }

  /// The time between two checks of a lost node's spaces, each of which reads all spaces.
  private static let coverageInterval = TimeSpan.seconds(3)

  private unowned let node: NodeHost
  private var runningTasks: Set<Task> = []
  /// A write of this node. Once it is final here, the node has executed the chain up to its head.
  private var marker: [OperationID]?
  /// The cached results of verifying changes with `verificationKey`.
  private var verifications: [MemberChange: Bool] = [:]
  private var verificationKey: Digest?
  /// The changes whose keys each chain has retired.
  private var retired: [ChainID: Set<NodeID>] = [:]

  /// The group invitation that was planned with the cluster, until the cluster has one.
  private var plannedGroup: MemberChange?
  /// The last check of whether the spaces of each lost node of a group have other replicas.
  private var coverage: [NodeID: (isCovered: Bool, at: Instant)] = [:]

  init(of node: NodeHost) {
    self.node = node
    plannedGroup = node.configuration.plannedGroup
  }

  /// The change that invited this node. One that replaces several nodes has several.
  var ownChange: MemberChange? {
    let own = changes.filter { $0.enrollment?.node == node.configuration.node }
    return own.first { $0.phase == .joined } ?? own.first(where: \.isInProgress) ?? own.last
  }

  /// The step that this node's replacement of another is at, while that is in progress.
  var takeover: String? {
    guard let change = ownChange, change.terms.kind == .replace, change.isInProgress else {
      return nil
    }
    return reconciler.step(of: change).text
  }

  private var changes: [MemberChange] { node.withMachine { $0.control.state.memberChanges } }

  func perform() {
    // A node that replays the Raft log passes through changes that were revoked since.
    guard node.main.isOpen, node.fleet.main.catchUp.isCaughtUp else { return }
    submitPlannedGroup()
    guard !changes.isEmpty else { return }
    checkCoverage()
    if let change = ownChange, change.phase == .joined { reportWhenCaughtUp(change) }
    let manual = node.fleet.hosted.filter(needsConsent).map(\.swarm)
    retired = retired.filter { entry in manual.contains { $0.setup.chain == entry.key } }
    for swarm in manual where swarm.isOpen { consent(in: swarm) }
    guard changes.contains(where: { !$0.isFinished }),
      node.withMachine({ $0.control.raft.isLeader })
    else { return }
    // Each step is checked against the result of the one before, unless that waits for memories.
    guard !runningTasks.contains(where: \.isStep) else { return }
    proposeFirstAccepted(of: reconciler.steps[...])
  }

  private func reportWhenCaughtUp(_ change: MemberChange) {
    guard node.conditions.blockers.isEmpty, runningTasks.insert(.catchingUp).inserted else {
      return
    }
    let completion = { [self] (result: WriteResult) in
      if case .undecided(_, let operations) = result, !operations.isEmpty { marker = operations }
      guard case .reached(_, let operations) = result else { return end(.catchingUp) }
      marker = operations
      node.fleet.propose(.member(.advance(change.id, to: .running))) { [self] _ in end(.catchingUp)
      }
    }
    if let marker {
      return node.main.wait(
        for: marker, level: .final, deadlineMilliseconds: 5_000, completion: completion)
    }
    node.main.submit(
      [.announce(node.announcement)], level: .final, deadlineMilliseconds: 5_000,
      completion: completion)
  }

  private func end(_ task: Task) { runningTasks.remove(task) }

  // MARK: Groups

  private func submitPlannedGroup() {
    guard let group = plannedGroup, node.acceptsCommands else { return }
    // A revoked or renewed invitation must not come back with a member that has lost its disk.
    guard !changes.contains(where: { $0.terms.kind == .group }) else { return plannedGroup = nil }
    guard runningTasks.insert(.submittingGroup).inserted else { return }
    node.fleet.propose(.member(.begin(group))) { [self] _ in end(.submittingGroup) }
  }

  /// The nodes of groups that are being replaced.
  private var groupLeavers: [NodeID] {
    changes.filter { $0.isOfGroup && $0.isInProgress }.compactMap(\.terms.leaver)
  }

  private func checkCoverage() {
    let leavers = groupLeavers
    let now = node.moment.instant
    coverage = coverage.filter { leavers.contains($0.key) }
    for leaver in leavers {
      if let last = coverage[leaver], now < last.at + Self.coverageInterval { continue }
      guard runningTasks.insert(.checkingReplicas(leaver)).inserted else { continue }
      node.main.checkReplicas(without: leaver) { [self] isCovered in
        end(.checkingReplicas(leaver))
        coverage[leaver] = (isCovered, node.moment.instant)
      }
    }
  }

  // MARK: The leader

  private func proposeFirstAccepted(of steps: ArraySlice<MemberReconciler.Step>) {
    guard let step = steps.first, let operation = step.operation else { return }
    runningTasks.insert(.step(operation))
    let skip = { [self] in
      end(.step(operation))
      proposeFirstAccepted(of: steps.dropFirst())
    }
    let propose = { [self] in
      // The change may have been revoked meanwhile, or the leaver have gone down.
      guard reconciler.steps.contains(step) else { return skip() }
      node.fleet.propose(operation) { [self] result in
        guard let result, !result.isRefused else {
          node.logger.log(
            .warning, "a step of a membership change failed",
            ["step": step.text, "outcome": result.map { "\($0.outcome)" } ?? "unknown"])
          return skip()
        }
        node.logger.audit([LogField("operation", "memberChange"), LogField("body", step.text)])
        end(.step(operation))
      }
    }
    guard let leaver = step.handover else { return propose() }
    guard let memories = node.main.memoryBackend else { return skip() }
    memories.handover(
      of: leaver, isRemoval: operation == .removeMember(leaver),
      until: node.moment.instant + .seconds(1)
    ) { handover in
      if handover == .complete { propose() } else { skip() }
    }
  }

  // MARK: Validators

  /// Whether a swarm's validators change by the operator's signature.
  private func needsConsent(_ hosted: HostedSwarm) -> Bool {
    if let record = hosted.swarmRecord, record.genesis.followsHosts { return false }
    // Whoever holds the operator key could otherwise replace a signed swarm's validators.
    return hosted.swarm.authority == nil
  }

  private func mayNeedConsent(_ change: MemberChange, on chain: ChainID) -> Bool {
    guard change.phase != .invited, change.covers(chain) else { return false }
    return !retired[chain, default: []].contains(change.id) && isAuthorized(change)
  }

  private func consent(in swarm: SwarmHost) {
    let chain = swarm.setup.chain
    let isValidator = swarm.withMachine { $0.finality?.engine.isValidator ?? false }
    guard isValidator, changes.contains(where: { mayNeedConsent($0, on: chain) }) else { return }
    guard runningTasks.insert(.consent(chain)).inserted else { return }
    let epoch = swarm.withMachine { $0.finality?.engine.epoch }
    swarm.validatorStatuses { [self] result in
      end(.consent(chain))
      guard case .success(let statuses) = result, swarm.isOpen else { return }
      let machine = swarm.machine
      guard machine.finality?.engine.epoch == epoch else { return }
      retired[chain] = Set(changes.map(\.id)).intersection(statuses.map(\.node))
      guard
        let event = reconciler.consent(on: chain, in: machine, statuses, isAuthorized: isAuthorized)
      else { return }
      node.logger.log(
        .info, "consented to a validator change that the operator signed",
        ["swarm": swarm.setup.name])
      swarm.step(.finality(event))
    }
  }

  /// Whether a change is signed, but with another key than the one that this node has pinned.
  func isUntrusted(_ change: MemberChange) -> Bool {
    change.signature != nil && operatorKey != nil && !isAuthorized(change)
  }

  private func isAuthorized(_ change: MemberChange) -> Bool {
    if verificationKey != operatorKey || verifications.count > 2 * ControlState.memberChangesMax {
      verificationKey = operatorKey
      verifications = [:]
    }
    guard let operatorKey else { return false }
    if let cached = verifications[change] { return cached }
    let isValid = change.isAuthorized(by: operatorKey)
    verifications[change] = isValid
    return isValid
  }

  /// Whether a member has pinned this node's operator key, or any key if this node has none.
  private func trustsOperatorKey(_ report: ProtectionReport) -> Bool {
    guard report.operatorKey != .zero else { return false }
    guard let operatorKey else { return true }
    return report.operatorKey == operatorKey
  }
}

extension MemberDuties: MembershipBackend {
  var operatorKey: Digest? { node.trust.pinnedKey }
  var accessPolicy: AccessPolicy? { node.trust.policy }
  var trustAnchors: (genesis: [UInt8], checkpoint: EpochCheckpoint?) {
    (node.configuration.genesis.encoded, node.checkpoint)
  }

  var reports: [NodeID: ProtectionReport] {
    let monitor = node.fleet.protectionMonitor
    return monitor.reports.merging([node.configuration.node: monitor.localReport]) { $1 }
  }

  var reconciler: MemberReconciler {
    let control = node.withMachine { $0.control }
    let reports = reports
    let main = node.main.setup.chain
    var reconciler = MemberReconciler(control, main: main, at: node.moment)
    reconciler.wallMilliseconds = node.wallMilliseconds
    reconciler.untrusted = Set(changes.filter { !$0.isFinished && isUntrusted($0) }.map(\.id))
    for leaver in groupLeavers {
      switch coverage[leaver]?.isCovered {
      case nil: reconciler.incomplete.insert(node.configuration.node)
      case false?: reconciler.soleReplicas.insert(leaver)
      case true?: break
      }
    }
    for member in node.members {
      if !(reports[member.node]?.hasAllData ?? false) { reconciler.incomplete.insert(member.node) }
      reconciler.names[member.node] = member.name
      if member.role != nil, node.links.isReachable(member.node) {
        reconciler.reachable.insert(member.node)
      }
      guard let report = reports[member.node] else { continue }
      if !report.hasMasterKey { reconciler.unencrypted.insert(member.node) }
      if !trustsOperatorKey(report) { reconciler.unpinned.insert(member.node) }
    }
    reconciler.validators[main] =
      node.main.isOpen ? node.main.withMachine { $0.finality?.engine.validators.members } : nil
    for swarm in control.state.swarms {
      let replicas: [ProtectionReport.Replica] = swarm.hosts.compactMap {
        reports[$0.node]?.replicas[swarm.number]
      }
      reconciler.validators[swarm.chain] =
        replicas.filter { !$0.validators.isEmpty }.max { $0.epoch < $1.epoch }?.validators
    }
    return reconciler
  }

  func probe(completion: @escaping (MemberReconciler) -> Void) {
    node.fleet.protectionMonitor.refresh { [self] silent in
      var reconciler = reconciler
      reconciler.reachable.subtract(silent)
      completion(reconciler)
    }
  }
}
