internal import Configuration
internal import ControlCore
internal import CoreKit
internal import GossipCore
internal import MembershipCore
internal import Memories
internal import MemoryCore
internal import MemoryService
internal import NodeCore
internal import Operations
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import ServiceKit

/// What the loop knows of the replication core, which runs on the engine's thread.
struct ReplicationDriver {
  var view: ReplicaView
  var viewedAt = Instant.origin
  /// The number of the last step that was submitted.
  var submitted: UInt64 = 0
  /// The first step that knows the present members and whether the node has caught up.
  var firstCurrent: UInt64 = 1
  /// The step that `status` comes from.
  var reported: UInt64 = 0
  var status = ReplicaStatus()
  /// Why the latest step failed.
  var failure: String?
  var isTicking = false
  var isTickWanted = false
  var lastWrite: UInt64 = 0
  var writes: [UInt64: WaitID<ReplicaOutcome>] = [:]
  /// Small parcels that go with the next step, since the core would hold them until `batchDue`.
  var unawaited: [ReplicaBatch] = []
  var batchDue = Instant.origin
}

/// Driving `MemoryReplication`: events go to the engine's thread, effects come back after a sync.
extension MemoryReplicator {
  /// How long a view of the cluster is used for further steps.
  private static let viewLifetime = TimeSpan.milliseconds(50)
  /// The core gives up earlier; this only releases the wait.
  private static let requestTimeout = TimeSpan.seconds(15)
  /// How long membership takes to correct its view after a partition has healed.
  private static let settlingTime = TimeSpan.seconds(2)
  /// The bounds of `ReplicationDriver.unawaited`: parcels, and the bytes of each.
  private static let unawaitedMax = (count: 128, bytes: 8 << 10)

  private struct Step: Sendable {
    let effects: ReplicationEffects
    let status: ReplicaStatus
    let counters: ReplicationCounters
    let deadline: Instant
    let batchDue: Instant
  }

  /// How complete this node's replicas are; unchecked until the core has seen the present cluster.
  var status: ReplicaStatus {
    refreshView()
    var status = driver.status
    if driver.reported < driver.firstCurrent || driver.failure != nil { status.isChecked = false }
    return status
  }

  /// Whether this node has every text and key that it should have and that still exists.
  var isComplete: Bool { status.isReady }

  static func view(of swarm: SwarmHost) -> ReplicaView {
    let node = swarm.node
    let members = witnesses(of: swarm).filter { !$0.isRemoved }.map { entry in
      ReplicaMember(
        node: entry.node, lanes: entry.lanes,
        isEdge: node.swarmRecord?.host(entry.node)?.isLeaving
          ?? (node.ask { $0.control.desiredRole(of: entry.node) } == .edge),
        isReachable: swarm.links.isInReach(entry.node))
    }
    return ReplicaView(
      members: members, ownLane: swarm.ask { $0.gossip.ownLane },
      labels: swarm.configuration.settings.labels, protocolVersion: swarm.protocolVersion,
      isCaughtUp: node.catchUp.isCaughtUp, completeAsOf: node.catchUp.completeAsOf)
  }

  private func refreshView() {
    var (old, new) = (driver.view, MemoryReplicator.view(of: swarm))
    (driver.view, driver.viewedAt) = (new, moment.instant)
    if old.isCaughtUp != new.isCaughtUp
      || !old.members.elementsEqual(
        new.members, by: { ($0.node, $0.isEdge) == ($1.node, $1.isEdge) })
    {
      driver.firstCurrent = driver.submitted + 1
    }
    // This one advances all the time and can wait for the next step.
    (old.completeAsOf, new.completeAsOf) = (nil, nil)
    if old != new { step(nil) }
  }

  /// Lets the core do its background work, one step at a time.
  func tick() {
    guard !driver.isTicking else { return driver.isTickWanted = true }
    driver.isTicking = true
    step(.tick) { [self] _ in
      driver.isTicking = false
      if driver.isTickWanted { look(after: .milliseconds(1)) }
      driver.isTickWanted = false
    }
  }

  /// Gives the core the present view and an event. `completion` gets `nil` if that failed.
  private func step(
    _ event: ReplicationEvent?, completion: ((ReplicationEffects?) -> Void)? = nil
  ) {
    guard isRunning else {
      loop.schedule(at: loop.now()) { completion?(nil) }
      return
    }
    if moment.instant >= driver.viewedAt + MemoryReplicator.viewLifetime { refreshView() }
    driver.submitted += 1
    let (number, view) = (driver.submitted, driver.view)
    let now = Moment(instant: moment.instant, wallMilliseconds: node.wallMilliseconds)
    // If the step fails, the replicas fetch them.
    let parcels = exchange(&driver.unawaited, with: [])
    withEngine { engine -> Step in
      var effects = ReplicationEffects()
      if engine.replication.view != view {
        try engine.handle(.cluster(view), at: now, into: &effects)
      }
      engine.enqueue(parcels)
      if let event { try engine.handle(event, at: now, into: &effects) }
      return Step(
        effects: effects, status: engine.replication.status,
        counters: engine.replication.counters, deadline: engine.replication.nextDeadline,
        batchDue: engine.replication.batchDue)
    } completion: { [weak self] result in
      guard let self else { return }
      switch result {
      case .success(let step):
        carryOut(step, number)
        completion?(step.effects)
      case .failure(let fault):
        if case .failed(let reason) = fault { driver.failure = reason }
        driver.isTickWanted = false
        look(after: .seconds(1))
        completion?(nil)
      }
    }
  }

  private func carryOut(_ step: Step, _ number: UInt64) {
    if number > driver.reported {
      (driver.reported, driver.status, driver.failure) = (number, step.status, nil)
      (counters.replication, counters.status) = (step.counters, step.status)
      driver.batchDue = step.batchDue
      let wait = max(step.deadline, moment.instant).since(moment.instant)
      look(after: max(wait, .milliseconds(1)))
    }
    for (write, outcome) in step.effects.outcomes { end(write, outcome) }
    for (id, member, request) in step.effects.requests {
      let deadline = moment.instant + MemoryReplicator.requestTimeout
      inquire(request.kind == .keep ? .keep : .fetch, request.body, of: member, until: deadline) {
        // To the core all failures of a request are the same.
        [weak self] result in
        let hasRoom = request.kind == .keep || self?.isDiskFull == false
        self?.step(.response(id, hasRoom ? try? result.get() : nil))
      }
    }
    guard !step.effects.operations.isEmpty else { return }
    // The core repeats operations until it has seen them applied.
    swarm.submit(
      step.effects.operations.map { .memory($0) }, level: .local, deadlineMilliseconds: 5_000
    ) { _ in }
  }

  // MARK: Writes

  var isDiskFull: Bool { swarm.isDiskFull }

  func replicate(
    _ parcel: ReplicaBatch, isQuorum: Bool, until deadline: Instant,
    completion: @escaping (ReplicaOutcome) -> Void
  ) {
    if !parcel.needsConfirmation(isQuorum: isQuorum), moment.instant < driver.batchDue,
      driver.unawaited.count < Self.unawaitedMax.count, parcel.byteCount <= Self.unawaitedMax.bytes
    {
      driver.unawaited.append(parcel)
      look(after: driver.batchDue.since(moment.instant))
      loop.schedule(at: loop.now()) { completion(.replicated) }
      return
    }
    driver.lastWrite += 1
    let id = driver.lastWrite
    driver.writes[id] = swarm.waits.begin(.reading, until: deadline, onTimeout: .unavailable) {
      [weak self] (outcome: ReplicaOutcome) in
      self?.driver.writes[id] = nil
      completion(outcome)
    }
    let write = ReplicaWrite(id: id, batch: parcel, isQuorum: isQuorum, deadline: deadline)
    step(.write(write)) { [self] effects in
      if effects == nil { end(id, .unavailable) }
    }
  }

  private func end(_ write: UInt64, _ outcome: ReplicaOutcome) {
    if let wait = driver.writes[write] { swarm.waits.end(wait, with: outcome) }
  }

  /// Answers a member's request to keep or to fetch.
  func serve(_ kind: ReplicaRequest.Kind, _ body: [UInt8], _ id: RequestID, of member: NodeID) {
    swarm.links.beginAnswer(id)
    // Texts would use up the reserve, and then block the engine's thread and every read with it.
    guard kind != .keep || !isDiskFull else {
      swarm.links.cancelAnswer(id)
      return
    }
    step(.request(0, ReplicaRequest(kind, body: body), from: member)) { [self] effects in
      if let response = effects?.responses.first?.body {
        _ = swarm.links.finishAnswer(id, [response])
      } else {
        swarm.links.cancelAnswer(id)
      }
    }
  }

  // MARK: Members that leave

  func handover(
    of member: NodeID, until deadline: Instant, completion: @escaping (HandoverState) -> Void
  ) {
    let canAsk = swarm.protocolVersion >= SpaceKey.protocolVersion
    let isEdge = node.ask { $0.control.desiredRole(of: member) } == .edge
    withEngine { engine in
      (
        hasSpaces: engine.directory.count > 0,
        isSole: !canAsk && !isEdge && engine.replication.isSoleReplica(member)
      )
    } completion: { [weak self] result in
      guard let self else { return }
      if isDown(member) { return completion(.complete) }
      guard case .success(let found) = result else { return completion(.unknown) }
      guard found.hasSpaces, canAsk || found.isSole else { return completion(.complete) }
      guard swarm.links.isInReach(member) else { return completion(.unknown) }
      guard canAsk else { return completion(.unsupported) }
      if member == swarm.configuration.node {
        return completion(isHandedOver ? .complete : .pending)
      }
      inquire(.handover, [], of: member, until: min(deadline, moment.instant + .seconds(1))) {
        guard case .success(let response) = $0 else { return completion(.unknown) }
        completion(response == [1] ? .complete : .pending)
      }
    }
  }

  /// Whether the cluster regards a member as gone. A node that is cut off, or has only just
  /// reconnected, takes members for down that others still reach.
  private func isDown(_ member: NodeID) -> Bool {
    guard let since = node.ledSince, moment.instant >= since + MemoryReplicator.settlingTime else {
      return false
    }
    return !node.ask { $0.control.membership.present.contains(member) }
  }

  /// Whether this node is an edge and has nothing left that belongs on another.
  var isHandedOver: Bool {
    // Reading the troubles brings the node's view of its progress up to date.
    _ = node.troubles
    return status.isHandedOver
  }
}
