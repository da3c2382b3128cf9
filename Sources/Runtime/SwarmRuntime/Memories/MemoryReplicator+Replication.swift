internal import SwarmBackend
internal import Configuration
internal import ControlCore
internal import CoreKit
internal import GossipCore
internal import MembershipCore
internal import Memories
internal import MemoryCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import QUICTransport
internal import Reactor
package import Records
internal import ServiceKit

/// The event loop's view of the replication core, which runs on the engine's thread.
struct ReplicationDriver {
  var view: ReplicaView
  var viewRefreshedAt = Instant.origin
  /// The number of the last step that was submitted.
  var submittedStep: UInt64 = 0
  /// The first step that has seen the current membership and catch-up state.
  var firstCurrentStep: UInt64 = 1
  /// The step that `status` comes from.
  var reportedStep: UInt64 = 0
  var status = ReplicaStatus()
  /// The error of the latest step, if it failed.
  var failure: String?
  var isTicking = false
  var isTickPending = false
  var lastWrite: UInt64 = 0
  var writes: [UInt64: WaitID<ReplicaOutcome>] = [:]
  /// Small batches buffered for the next step, since the core would hold them until `batchDue`.
  var bufferedBatches: [ReplicaBatch] = []
  var batchDue = Instant.origin
}

/// Driving `MemoryReplication`: events go to the engine's thread, effects come back after a sync.
extension MemoryReplicator {
  /// The time for which a view of the cluster is reused.
  private static let viewLifetime = TimeSpan.milliseconds(50)
  /// The core gives up earlier; this only releases the wait.
  private static let requestTimeout = TimeSpan.seconds(15)
  /// The time that membership needs to converge after a partition has healed.
  private static let settlingTime = TimeSpan.seconds(2)
  /// The limits on buffered batches: their number, and the size of each.
  private static let bufferedMax = (count: 128, bytes: 8 << 10)

  private struct Step: Sendable {
    let effects: ReplicationEffects
    let status: ReplicaStatus
    let counters: ReplicationCounters
    let deadline: Instant
    let batchDue: Instant
  }

  /// The completeness of this node's replicas; unchecked until the core has seen the current view.
  var status: ReplicaStatus {
    refreshView()
    var status = driver.status
    if driver.reportedStep < driver.firstCurrentStep || driver.failure != nil {
      status.isChecked = false
    }
    return status
  }

  /// Whether this node has every text and key that it should have and that still exists.
  var isComplete: Bool { status.isReady }

  static func view(of swarm: SwarmHost) -> ReplicaView {
    let node = swarm.node
    // The hosts of other swarms were chosen for them.
    let lastResort =
      node.swarmRecord == nil ? node.withMachine { $0.control.state.lastResortMembers } : []
    let members = replicaCandidates(of: swarm).filter { !$0.isRemoved }.map { entry in
      var member = ReplicaMember(
        node: entry.node, lanes: entry.lanes,
        isEdge: node.swarmRecord?.host(entry.node)?.isLeaving
          ?? (node.withMachine { $0.control.desiredRole(of: entry.node) } == .edge),
        isReachable: swarm.links.isReachable(entry.node))
      member.isLastResort = lastResort.contains(entry.node)
      return member
    }
    return ReplicaView(
      members: members, ownLane: swarm.withMachine { $0.gossip.ownLane },
      labels: swarm.configuration.settings.labels,
      isCaughtUp: node.catchUp.isCaughtUp, completeAsOf: node.catchUp.completeAsOf)
  }

  /// Marks the status as unchecked until the engine has seen every earlier write.
  func invalidateStatus() {
    driver.firstCurrentStep = driver.submittedStep + 1
    step(nil)
  }

  private func refreshView() {
    var (old, new) = (driver.view, MemoryReplicator.view(of: swarm))
    driver.view = new
    driver.viewRefreshedAt = moment.instant
    if old.isCaughtUp != new.isCaughtUp
      || !old.members.elementsEqual(
        new.members,
        by: { ($0.node, $0.isEdge, $0.isLastResort) == ($1.node, $1.isEdge, $1.isLastResort) })
    {
      driver.firstCurrentStep = driver.submittedStep + 1
    }
    // This field advances constantly and can wait for the next step.
    (old.completeAsOf, new.completeAsOf) = (nil, nil)
    if old != new { step(nil) }
  }

  /// Lets the core do its background work, one step at a time.
  func tick() {
    guard !driver.isTicking else {
      driver.isTickPending = true
      return
    }
    driver.isTicking = true
    step(.tick, onCommit: nil) { [self] _ in
      driver.isTicking = false
      if driver.isTickPending { scheduleTick(after: .milliseconds(1)) }
      driver.isTickPending = false
    }
  }

  /// Passes the current view and an event to the core. `completion` receives `nil` on failure.
  /// With `onCommit`, a write's requests are sent while this node syncs its texts.
  private func step(
    _ event: ReplicationEvent?, onCommit: (() -> Void)? = nil,
    completion: ((ReplicationEffects?) -> Void)? = nil
  ) {
    guard isRunning else {
      loop.schedule(at: loop.now()) { completion?(nil) }
      return
    }
    if moment.instant >= driver.viewRefreshedAt + MemoryReplicator.viewLifetime { refreshView() }
    driver.submittedStep += 1
    let number = driver.submittedStep
    let view = driver.view
    let now = Moment(instant: moment.instant, wallMilliseconds: node.wallMilliseconds)
    // If the step fails, the replicas fetch these batches themselves.
    let batches = exchange(&driver.bufferedBatches, with: [])
    var areRequestsSent = false
    let sendRequests = { [weak self] (step: Step) in
      guard !areRequestsSent else { return }
      areRequestsSent = true
      onCommit?()
      self?.send(step.effects)
    }
    let listener = onCommit == nil ? nil : overlap.listen(sendRequests)
    consult { engine -> Step in
      var effects = ReplicationEffects()
      if engine.replication.view != view {
        try engine.handle(.cluster(view), at: now, into: &effects)
      }
      engine.enqueue(batches)
      if let event { try engine.handle(event, at: now, into: &effects) }
      return Step(
        effects: effects, status: engine.replication.status,
        counters: engine.replication.counters, deadline: engine.replication.nextDeadline,
        batchDue: engine.replication.batchDue)
    } pacing: { [inbox] step, completion in
      guard let listener, case .write(let write) = event else { return }
      completion.announceCommit(of: write.batch, step, to: listener, inbox)
    } completion: { [weak self] result in
      guard let self else { return }
      if let listener { overlap.remove(listener) }
      switch result {
      case .success(let step):
        sendRequests(step)
        perform(step, number)
        completion?(step.effects)
      case .failure(let fault):
        if case .failed(let reason) = fault { driver.failure = reason }
        driver.isTickPending = false
        scheduleTick(after: .seconds(1))
        completion?(nil)
      }
    }
  }

  private func perform(_ step: Step, _ number: UInt64) {
    if number > driver.reportedStep {
      driver.reportedStep = number
      driver.status = step.status
      driver.failure = nil
      (counters.replication, counters.status) = (step.counters, step.status)
      driver.batchDue = step.batchDue
      let wait = max(step.deadline, moment.instant).since(moment.instant)
      scheduleTick(after: max(wait, .milliseconds(1)))
    }
    for (write, outcome) in step.effects.outcomes { end(write, outcome) }
    guard !step.effects.operations.isEmpty else { return }
    // The core repeats operations until it has seen them applied.
    swarm.submit(
      step.effects.operations.map { .memory($0) }, level: .local, deadlineMilliseconds: 5_000
    ) { _ in }
  }

  private func send(_ effects: ReplicationEffects) {
    for (id, member, request) in effects.requests {
      let deadline = moment.instant + MemoryReplicator.requestTimeout
      // Another replica can serve a fetch, but cannot store texts in this member's place.
      let kind: RequestKind = request.kind == .keep ? .keep : .fetch
      sendRequest(
        kind, request.body, of: member, until: deadline, ifSilent: kind == .fetch ? .fail : .wait
      ) { [weak self] result in
        guard let self else { return }
        let hasDiskSpace = request.kind == .keep || !isDiskFull
        // To the core all failures of a request are the same.
        step(.response(id, hasDiskSpace ? try? result.get() : nil))
      }
    }
  }

  // MARK: Writes

  var isDiskFull: Bool { swarm.isDiskFull }

  func replicate(
    _ batch: ReplicaBatch, isQuorum: Bool, until deadline: Instant,
    completion: @escaping (ReplicaOutcome) -> Void
  ) {
    if !batch.needsConfirmation(isQuorum: isQuorum), moment.instant < driver.batchDue,
      driver.bufferedBatches.count < Self.bufferedMax.count,
      batch.byteCount <= Self.bufferedMax.bytes
    {
      driver.bufferedBatches.append(batch)
      scheduleTick(after: driver.batchDue.since(moment.instant))
      loop.schedule(at: loop.now()) { completion(.replicated) }
      return
    }
    beginWrite(batch, isQuorum: isQuorum, until: deadline, onCommit: nil, completion: completion)
  }

  func beginWrite(
    _ batch: ReplicaBatch, isQuorum: Bool, until deadline: Instant, onCommit: (() -> Void)?,
    completion: @escaping (ReplicaOutcome) -> Void
  ) {
    driver.lastWrite += 1
    let id = driver.lastWrite
    driver.writes[id] = swarm.waits.begin(.reading, until: deadline, onTimeout: .unavailable) {
      [weak self] (outcome: ReplicaOutcome) in
      self?.driver.writes[id] = nil
      completion(outcome)
    }
    let write = ReplicaWrite(id: id, batch: batch, isQuorum: isQuorum, deadline: deadline)
    step(.write(write), onCommit: onCommit) { [self] effects in
      if effects == nil { end(id, .unavailable) }
    }
  }

  private func end(_ write: UInt64, _ outcome: ReplicaOutcome) {
    if let wait = driver.writes[write] { swarm.waits.end(wait, with: outcome) }
  }

  /// Serves a member's request to store or fetch memories.
  func serve(_ kind: ReplicaRequest.Kind, _ body: [UInt8], _ id: RequestID, of member: NodeID) {
    swarm.links.beginResponse(id)
    // Texts would use up the reserve, and then block the engine's thread and every read with it.
    guard kind != .keep || !isDiskFull else {
      swarm.links.cancelResponse(id)
      return
    }
    step(.request(0, ReplicaRequest(kind, body: body), from: member), onCommit: nil) {
      [self] effects in
      if let response = effects?.responses.first?.body {
        _ = swarm.links.finishResponse(id, [response])
      } else {
        swarm.links.cancelResponse(id)
      }
    }
  }

  // MARK: Members that leave

  func handover(
    of member: NodeID, isRemoval: Bool, until deadline: Instant,
    completion: @escaping (HandoverState) -> Void
  ) {
    withEngine { engine in
      engine.directory.count > 0
    } completion: { [weak self] result in
      guard let self else { return }
      if isDown(member) { return completion(.complete) }
      guard case .success(let hasSpaces) = result else { return completion(.unknown) }
      let isReachable = swarm.links.isReachable(member)
      let needsFence = isRemoval && isReachable
      guard hasSpaces || needsFence else { return completion(.complete) }
      guard isReachable else { return completion(.unknown) }
      if member == swarm.configuration.node {
        let isComplete = isRemoval ? swarm.prepareForRemoval() : isHandedOver
        return completion(isComplete ? .complete : .pending)
      }
      sendRequest(
        .handover, isRemoval ? [1] : [], of: member,
        until: min(deadline, moment.instant + .seconds(1))
      ) {
        guard case .success(let response) = $0 else { return completion(.unknown) }
        completion(response == [1] ? .complete : .pending)
      }
    }
  }

  /// Whether the cluster regards a member as down. A node that is partitioned, or has only just
  /// reconnected, wrongly suspects members that others can still reach.
  private func isDown(_ member: NodeID) -> Bool {
    guard let since = node.leaderKnownSince, moment.instant >= since + MemoryReplicator.settlingTime
    else {
      return false
    }
    return !node.withMachine { $0.control.membership.liveNodes.contains(member) }
  }

  /// Whether this node is an edge and has transferred all its memories to their replicas.
  var isHandedOver: Bool {
    // Reading the health conditions refreshes the node's catch-up state.
    _ = node.conditions
    return status.isHandedOver
  }
}

extension SwarmHost {
  /// Completes with whether every space that is placed on a member has another, reachable replica.
  package func checkReplicas(without member: NodeID, completion: @escaping (Bool) -> Void) {
    guard let memories else { return later { completion(false) } }
    memories.withEngine { engine in
      engine.replication.isCovered(member)
    } completion: { result in
      guard case .success(let isCovered) = result else { return completion(false) }
      completion(isCovered)
    }
  }
}
