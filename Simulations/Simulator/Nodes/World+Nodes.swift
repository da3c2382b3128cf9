internal import CoreKit
internal import GossipCore
internal import MemoryCore
internal import NodeCore
internal import Primitives
internal import RaftCore
internal import Records
internal import ScenarioLanguage
internal import SwarmState

extension World {
  /// The limit on a node's iterations without time advancing; more indicates a busy loop.
  private static let spinCountMax = 1_000

  /// Starts a node from its disk.
  func startNode(_ index: Int) {
    guard !nodes[index].isAlive, nodes[index].isPresent, nodes[index].isHosted else { return }
    let result: SimulatedDisk.RecoveryResult
    do {
      // Nodes that evict questions must agree with those that do not.
      guard
        let recovered = try nodes[index].disk.recover(
          evicting: index % 4 < 2, purging: scenario.purges,
          ruling: scenario.retentionSeconds != nil)
      else {
        report(.recoveryIsExact, index, "the stored rows lack a bundle that was pruned")
        return
      }
      result = recovered
    } catch {
      report(.recoveryIsExact, index, "the stored rows are invalid: \(error)")
      return
    }
    if result.replayCount > 0 { probes[.replayedAfterCrash] += 1 }
    var recovery = SwarmRecovery()
    recovery.lanes = result.lanes
    recovery.proofs = result.proofs
    recovery.withheld = nodes[index].disk.withheld
    if !recovery.withheld.isEmpty { probes[.answersRecovered] += 1 }
    recovery.tables = result.tables
    // Some nodes apply operations incrementally and others in one step. The results must be equal.
    if index % 2 == 1 { recovery.tables.inlineAnswersMax = 0 }
    recovery.nextBatch = result.replayCount > 0 ? 2 : 1
    recovery.finality = recoverFinality(index)
    do {
      try startMachine(recovery, at: index)
    } catch {
      report(.recoveryIsExact, index, "the stored Raft log is invalid: \(error)")
      return
    }
    nodes[index].incarnation += 1
    timelineRecorder?.recordStart(index, at: now)
    recordPhase(isDisruptive: false)
    resetDriver(of: index)
    rebuildView(of: index)
    beginFeed(of: index)
    audit.mix(0x5a, UInt64(index), nodes[index].incarnation)
    addToTrace {
      "node \(index + 1) starts, life \(nodes[index].incarnation), replays \(result.replayCount)"
    }
    checkEqualFrontiers(index)
    checkVersionAfterStart(of: index)
    resumeWork(of: index)
  }

  /// Sends a started node the initial events that its runtime would, and dials its peers.
  private func resumeWork(of index: Int) {
    if makesSnapshots {
      updateSnapshots(index)
      queue.add(
        .rescue(node: index, incarnation: nodes[index].incarnation), at: now + .milliseconds(20))
    }
    if scenario.usesRelays { enqueue(.routes(routes[index]), to: index) }
    notifyQuestionPhases(index)
    announceSelf(index)
    startMemories(index)
    scheduleTurn(index)
    for pair in network.allPairs where pair.contains(index) {
      scheduleDial(pair, within: .milliseconds(50))
    }
    for guest in otherWorlds { guest.startNode(index) }
  }

  /// Starts the process for `main`, or adds another swarm to it.
  private func startMachine(_ recovery: SwarmRecovery, at index: Int) throws {
    let moment = nodes[index].moment(at: now)
    let swarm = try SwarmMachine(swarmConfiguration(of: index), recovery: recovery, at: moment)
    guard swarmIndex == .main else {
      return nodes[index].begin(swarm, number: placement?.number, at: moment)
    }
    let configuration = controlConfiguration(of: index)
    if control.configurations.isEmpty {
      control.configurations = [(now, configuration.bootstrap)]
    }
    nodes[index].setMachine(
      try NodeMachine(configuration, recovery: recoverControl(index), main: swarm, at: moment))
  }

  private func controlConfiguration(of index: Int) -> ControlPlaneConfiguration {
    var control = ControlPlaneConfiguration(
      node: nodes[index].id, cluster: cluster, founders: initialMembers.map(\.id),
      attributes: nodes[index].attributes(supporting: advertisedVersion(of: index)),
      seed: nodes[index].coreSeed &+ nodes[index].incarnation)
    control.emitsApplied = true
    control.initialVersion = scenario.protocolVersion
    control.raft.snapshotAfterEntries = 200
    control.raft.keepEntries = 50
    return control
  }

  private func swarmConfiguration(of index: Int) -> SwarmConfiguration {
    var configuration = SwarmConfiguration(
      key: nodes[index].key, epoch: nodes[index].epoch, cluster: cluster, swarm: swarm,
      seed: nodes[index].coreSeed &+ nodes[index].incarnation)
    configuration.waitersMax = 64
    if index % 2 == 1 { configuration.workBudgetPerTurn = 1 + 9 * index }
    // Evict answers early, after a delay that varies by node.
    configuration.evictionDelayMilliseconds = 200 * UInt64(index % 3)
    configuration.finality = finalityConfiguration(of: index)
    configurePruning(&configuration)
    return configuration
  }

  private func resetDriver(of index: Int) {
    nodes[index].inbox.removeAll()
    nodes[index].isTurnScheduled = false
    nodes[index].timerAt = nil
    nodes[index].peerIndexes = Array(repeating: nil, count: nodes.count)
    nodes[index].peersByIndex.removeAll()
    nodes[index].hintedAt = Array(repeating: .origin, count: nodes.count)
    nodes[index].pulls.removeAll()
    nodes[index].pulledBundles = 0
    nodes[index].bundlesSigned = 0
    nodes[index].pausedUntil = .origin
  }

  /// Crashes a process, losing its unsynced data.
  func crashNode(_ index: Int) {
    guard nodes[index].isAlive else { return }
    for guest in otherWorlds { guest.crashNode(index) }
    collectProbes(of: index)
    recordVersionBeforeCrash(of: index)
    nodes[index].setMachine(nil)
    timelineRecorder?.recordCrash(index, at: now)
    recordPhase(isDisruptive: true)
    let loss = nodes[index].disk.crash(&diskRandom)
    audit.mix(0x5b, UInt64(loss.stepsKept), UInt64(loss.stepsLost))
    if loss.stepsKept > 0 && loss.stepsLost > 0 { probes[.groupTorn] += 1 }
    addToTrace {
      "node \(index + 1) crashes: steps kept \(loss.stepsKept), lost \(loss.stepsLost), "
        + "rows lost \(loss.rowStepsLost)"
    }
    resetDriver(of: index)
    if nodes[index].controlDisk.crash(&controlDiskRandom) { probes[.controlStepTorn] += 1 }
    nodes[index].chain?.crash(&chainRandom)
    loseLedgerRows(of: index)
    nodes[index].memories = nil
    nodes[index].memoryStore.crash()
    abortWrites(at: index)
    abortCommands(at: index)
    scheduleDetectionCheck(of: index)
    dropLinks(of: index)
  }

  /// Queues an event for a node's next iteration.
  func enqueue(_ event: NodeEvent, to index: Int) {
    nodes[index].inbox.append(event)
    scheduleTurn(index)
  }

  /// Returns the node-wide event for `main`, which also reaches the control plane, and otherwise
  /// the swarm's own.
  func scopedEvent(_ event: NodeEvent, _ other: SwarmEvent) -> NodeEvent {
    swarmIndex == .main ? event : .swarm(swarmIndex, other)
  }

  /// Queues an event for a node's swarm.
  func enqueue(_ event: SwarmEvent, to index: Int) { enqueue(.swarm(swarmIndex, event), to: index) }

  /// Schedules an event loop iteration, unless one is scheduled.
  func scheduleTurn(_ index: Int) {
    guard !nodes[index].isTurnScheduled else { return }
    nodes[index].isTurnScheduled = true
    let delay = TimeSpan.microseconds(turnRandom.next(in: 0...300))
    queue.add(
      .turn(node: index, incarnation: nodes[index].incarnation),
      at: max(now + delay, nodes[index].pausedUntil))
  }

  /// Fires a node's timer, unless it was rearmed.
  func fireTimer(_ index: Int, _ incarnation: UInt64, _ due: Instant) {
    guard nodes[index].isAlive, nodes[index].incarnation == incarnation, nodes[index].timerAt == due
    else {
      return
    }
    if nodes[index].pausedUntil > now {
      queue.add(.timer(node: index, incarnation: incarnation, due), at: nodes[index].pausedUntil)
      return
    }
    nodes[index].timerAt = nil
    nodes[index].inbox.append(scopedEvent(.deadline, .deadline))
    runTurn(index, incarnation)
  }

  /// Runs one event loop iteration: all queued events, then `turnEnded`, then the effects.
  func runTurn(_ index: Int, _ incarnation: UInt64) {
    guard nodes[index].isAlive, nodes[index].incarnation == incarnation else { return }
    if nodes[index].pausedUntil > now {
      queue.add(.turn(node: index, incarnation: incarnation), at: nodes[index].pausedUntil)
      return
    }
    nodes[index].isTurnScheduled = false
    guard checkTimeAdvances(index) else { return }
    nodes[index].configurationBeforeTurn = nodes[index].withMachine {
      $0.control.raft.configuration
    }
    var events: [NodeEvent] = []
    swap(&events, &spareInbox)
    swap(&events, &nodes[index].inbox)
    for event in events { step(index, event) }
    events.removeAll(keepingCapacity: true)
    swap(&events, &spareInbox)
    // Effects can produce new events. As in a real node, the bound keeps an iteration finite.
    for _ in 0..<8 {
      endTurn(index)
      guard violation == nil, performEffects(index) else { break }
    }
    setTimer(of: index)
  }

  private func checkTimeAdvances(_ index: Int) -> Bool {
    nodes[index].spinCount =
      now.since(nodes[index].lastTurnAt) > .microseconds(1) ? 0 : nodes[index].spinCount + 1
    nodes[index].lastTurnAt = now
    guard nodes[index].spinCount < World.spinCountMax else {
      report(.timeAdvances, index, "the state machine busy-loops at one instant")
      return false
    }
    return true
  }

  private func setTimer(of index: Int) {
    let deadline =
      swarmIndex == .main
      ? nodes[index].withMachine { $0.nextDeadline } : nodes[index].withSwarm { $0.nextDeadline }
    guard let due = deadline ?? nil,
      nodes[index].timerAt != due
    else { return }
    nodes[index].timerAt = due
    queue.add(
      .timer(node: index, incarnation: nodes[index].incarnation, due),
      at: max(due, now + .microseconds(1)))
  }

  /// Passes an event to the core.
  func step(_ index: Int, _ event: NodeEvent) {
    guard violation == nil else { return }
    audit.mix(now.nanoseconds, UInt64(index), event.auditTag)
    addToTrace { "node \(index + 1) \(event.traceText)" }
    let moment = nodes[index].moment(at: now)
    _ = nodes[index].withMachine { $0.handle(event, at: moment, into: &effects.value) }
  }

  /// Passes an event to the swarm's state machine.
  func step(_ index: Int, _ event: SwarmEvent) { step(index, .swarm(swarmIndex, event)) }

  /// Ends the iteration and checks the core's invariants.
  private func endTurn(_ index: Int) {
    step(index, scopedEvent(.turnEnded, .turnEnded))
    let broken = nodes[index].withMachine { $0.brokenInvariant }
    if let broken, let broken { report(.coreInvariants, index, broken) }
  }

  /// Performs the core's effects. Returns true if that produced new events.
  private func performEffects(_ index: Int) -> Bool {
    let pending = effects
    effects = spareEffects
    defer {
      pending.value.removeAll()
      spareEffects = pending
    }
    let hasEvents = performEffects(pending.value.swarms[Int(swarmIndex.value)], of: index) {
      if swarmIndex == .main { performControlEffects(pending, of: index) }
    }
    for (guest, swarmEffects) in zip(otherWorlds, pending.value.swarms.dropFirst()) {
      guest.performGuestEffects(swarmEffects, at: index)
    }
    return hasEvents
  }

  /// Performs the effects that a hosted swarm emitted for a node-wide event.
  private func performGuestEffects(_ swarmEffects: SwarmEffects, at index: Int) {
    guard nodes[index].isAlive else { return }
    if performEffects(swarmEffects, of: index, {}) { scheduleTurn(index) }
  }

  private func performEffects(
    _ swarmEffects: SwarmEffects, of index: Int, _ performControl: () -> Void
  ) -> Bool {
    var hasEvents = false
    if let batch = swarmEffects.batch { persist(batch, of: index) }
    performControl()
    if scenario.epochLength != nil { performFinalityEffects(swarmEffects.finality, of: index) }
    for send in swarmEffects.sends { self.send(send, from: index) }
    for push in swarmEffects.pushes { hasEvents = self.push(push, from: index) || hasEvents }
    for pull in swarmEffects.pulls { hasEvents = start(pull, from: index) || hasEvents }
    for request in swarmEffects.headerRequests { loadHeader(request, at: index) }
    if !swarmEffects.loadRequests.isEmpty { loadAnswers(swarmEffects.loadRequests, at: index) }
    for disconnect in swarmEffects.disconnects {
      addToTrace { "node \(index + 1) disconnects: \(disconnect.reason)" }
      breakLink(index, nodes[index].peersByIndex[Int(disconnect.peer.value)])
    }
    if !swarmEffects.prune.isEmpty { prune(to: swarmEffects.prune, at: index) }
    for notice in swarmEffects.notices { handleNotice(notice, at: index) }
    return hasEvents
  }

  private func loadHeader(_ request: GossipEffects.HeaderRequest, at index: Int) {
    guard let stored = nodes[index].disk.retained(request.position) else { return }
    probes[.headerLoaded] += 1
    let delay = TimeSpan.microseconds(diskRandom.next(in: 50...2_000))
    queue.add(
      .localEvent(
        node: index, incarnation: nodes[index].incarnation,
        .swarm(swarmIndex, .headerLoaded(stored.signedHeader, conflicting: request.conflicting))),
      at: now + delay)
  }

  private func loadAnswers(_ requests: [LoadRequest], at index: Int) {
    probes[.answersLoaded] += 1
    nodes[index].disk.compactRows()
    do {
      let result = try nodes[index].disk.find(requests)
      let delay = TimeSpan.microseconds(answerRandom.next(in: 50...2_000))
      queue.add(
        .localEvent(
          node: index, incarnation: nodes[index].incarnation,
          .swarm(swarmIndex, .answersLoaded(result))),
        at: now + delay)
    } catch {
      report(.recoveryIsExact, index, "the stored answers are invalid: \(error)")
    }
  }

  private func handleNotice(_ notice: SwarmNotice, at index: Int) {
    switch notice {
    case .write(let write, let outcome):
      receive(outcome, of: write, at: index)
    case .membersChanged:
      addToTrace { "node \(index + 1) hears that the members changed" }
    case .laneForked(let proof):
      audit.mix(proof.lane.digest)
      probes[.equivocationProven] += 1
      if nodes[index].view.frozen.insert(proof.lane).inserted {
        let delivered = nodes[index].withSwarm { $0.gossip.frontier[proof.lane] }
        nodes[index].view.deliveredAtFreeze[proof.lane] = delivered ?? 0
      }
      addToTrace { "node \(index + 1) has proof that lane \(proof.lane.digest.short) forks" }
      checkBlame(proof, at: index)
    case .snapshotNeeded(let lanes):
      addToTrace { "node \(index + 1) lacks what nobody holds any more of \(lanes.count) lanes" }
      queue.add(.rejoining(node: index, incarnation: nodes[index].incarnation), at: now)
    case .ownLaneInFuture(let milliseconds):
      addToTrace { "node \(index + 1) finds its lane \(milliseconds) ms ahead" }
      queue.add(.leavingLane(node: index, incarnation: nodes[index].incarnation), at: now)
    case .answersCorrupt:
      report(.recoveryIsExact, index, "the stored answers differ from those evicted from RAM")
    case .ownLaneAhead(let position):
      addToTrace { "node \(index + 1) hears of its own lane at \(position.number)" }
      if byzantine[index] == nil {
        report(
          .noRemoteShutdown, index,
          "the node must stop: a peer holds bundle \(position.number) of its own lane, "
            + "which it lost or never wrote")
      }
    }
  }
}
