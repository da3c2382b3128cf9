internal import CoreKit
internal import GossipCore
internal import MemoryCore
internal import NodeCore
internal import Primitives
internal import RaftCore
internal import Records
internal import SwarmState

extension World {
  /// How many turns of one node may pass without time passing: more is a loop without an end.
  private static let turnsAtOnceMax = 1_000

  /// Starts a node from what its disk holds.
  func startNode(_ index: Int) {
    guard !nodes[index].isAlive, nodes[index].isPresent, nodes[index].isHosted else { return }
    let found: SimulatedDisk.Found
    do {
      // Nodes that unload questions must agree with those that do not.
      guard let recovered = try nodes[index].disk.recover(unloading: index % 4 < 2) else {
        report(.recoveryIsExact, index, "the stored rows lack a bundle that was pruned")
        return
      }
      found = recovered
    } catch {
      report(.recoveryIsExact, index, "the stored rows are invalid: \(error)")
      return
    }
    if found.replayed > 0 { probes[.replayedAfterCrash] += 1 }
    var recovery = SwarmRecovery()
    recovery.lanes = found.lanes
    recovery.proofs = found.proofs
    recovery.withheld = nodes[index].disk.withheld
    if !recovery.withheld.isEmpty { probes[.answersFoundAgain] += 1 }
    recovery.tables = found.tables
    // Some nodes apply operations in steps that others apply at once: nobody must see a difference.
    if index % 2 == 1 { recovery.tables.inlineAnswersMax = 0 }
    recovery.nextBatch = found.replayed > 0 ? 2 : 1
    recovery.finality = recoverFinality(index)
    do {
      try begin(recovery, at: index)
    } catch {
      report(.recoveryIsExact, index, "the stored Raft log is invalid: \(error)")
      return
    }
    nodes[index].life += 1
    picture?.noteStart(index, at: now)
    resetDriver(of: index)
    rebuildView(of: index)
    beginFeed(of: index)
    audit.mix(0x5a, UInt64(index), nodes[index].life)
    note { "node \(index + 1) starts, life \(nodes[index].life), replays \(found.replayed)" }
    checkEqualFrontiers(index)
    checkRulesAfterStart(of: index)
    resumeWork(of: index)
  }

  /// Gives a node that has just started what its runtime would, and has it dial its peers.
  private func resumeWork(of index: Int) {
    if makesSnapshots {
      tellSnapshots(index)
      queue.add(.rescue(node: index, life: nodes[index].life), at: now + .milliseconds(20))
    }
    if scenario.usesRelays { give(.routes(routes[index]), to: index) }
    tellCourses(index)
    announceSelf(index)
    startMemories(index)
    plan(index)
    for pair in network.allPairs where pair.contains(index) {
      planDial(pair, within: .milliseconds(50))
    }
    for guest in guests { guest.startNode(index) }
  }

  /// Starts the process with `main`, or has it host another swarm.
  private func begin(_ recovery: SwarmRecovery, at index: Int) throws {
    let moment = nodes[index].moment(at: now)
    let swarm = try SwarmMachine(swarmConfiguration(of: index), recovery: recovery, at: moment)
    guard place == .main else {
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
      node: nodes[index].id, cluster: cluster, founders: founders.map(\.id),
      attributes: nodes[index].attributes(knowing: toldRules(of: index)),
      seed: nodes[index].coreSeed &+ nodes[index].life)
    control.emitsApplied = true
    control.initialVersion = scenario.rules
    control.raft.snapshotAfterEntries = 200
    control.raft.keepEntries = 50
    return control
  }

  private func swarmConfiguration(of index: Int) -> SwarmConfiguration {
    var configuration = SwarmConfiguration(
      key: nodes[index].key, epoch: nodes[index].epoch, cluster: cluster, swarm: swarm,
      seed: nodes[index].coreSeed &+ nodes[index].life)
    configuration.waitersMax = 64
    if index % 2 == 1 { configuration.effortPerTurn = 1 + 9 * index }
    // Answers rest early, and at some nodes earlier than at others.
    configuration.evictionDelayMilliseconds = 200 * UInt64(index % 3)
    configuration.finality = finalityConfiguration(of: index)
    configurePruning(&configuration)
    return configuration
  }

  private func resetDriver(of index: Int) {
    nodes[index].inbox.removeAll()
    nodes[index].isTurnPlanned = false
    nodes[index].timerAt = nil
    nodes[index].peerIndexes = Array(repeating: nil, count: nodes.count)
    nodes[index].peersByIndex.removeAll()
    nodes[index].hintedAt = Array(repeating: .origin, count: nodes.count)
    nodes[index].pulls.removeAll()
    nodes[index].pulledBundles = 0
    nodes[index].bundlesSigned = 0
    nodes[index].pausedUntil = .origin
  }

  /// Ends a process and loses what its disk had not synced.
  func crashNode(_ index: Int) {
    guard nodes[index].isAlive else { return }
    for guest in guests { guest.crashNode(index) }
    collectProbes(of: index)
    noteRulesBeforeCrash(of: index)
    nodes[index].setMachine(nil)
    picture?.noteCrash(index, at: now)
    let loss = nodes[index].disk.crash(&diskRandom)
    audit.mix(0x5b, UInt64(loss.stepsKept), UInt64(loss.stepsLost))
    if loss.stepsKept > 0 && loss.stepsLost > 0 { probes[.groupTorn] += 1 }
    note {
      "node \(index + 1) crashes: steps kept \(loss.stepsKept), lost \(loss.stepsLost), "
        + "rows lost \(loss.rowStepsLost)"
    }
    resetDriver(of: index)
    if nodes[index].controlDisk.crash(&controlDiskRandom) { probes[.controlStepTorn] += 1 }
    nodes[index].chain?.crash(&chainRandom)
    loseLedgerRows(of: index)
    nodes[index].memories = nil
    nodes[index].memoryStore.crash()
    cutOffWrites(at: index)
    cutOffCommands(at: index)
    planDetection(of: index)
    dropLinks(of: index)
  }

  /// Gives a node an event: it takes part in the node's next turn.
  func give(_ event: NodeEvent, to index: Int) {
    nodes[index].inbox.append(event)
    plan(index)
  }

  /// What the control plane and `main` are told at once, every other swarm for itself.
  func own(_ event: NodeEvent, _ other: SwarmEvent) -> NodeEvent {
    place == .main ? event : .swarm(place, other)
  }

  /// Gives a node's swarm an event.
  func give(_ event: SwarmEvent, to index: Int) { give(.swarm(place, event), to: index) }

  /// Plans a turn soon, unless one is planned.
  func plan(_ index: Int) {
    guard !nodes[index].isTurnPlanned else { return }
    nodes[index].isTurnPlanned = true
    let delay = TimeSpan.microseconds(turnRandom.next(in: 0...300))
    queue.add(
      .turn(node: index, life: nodes[index].life), at: max(now + delay, nodes[index].pausedUntil))
  }

  /// A deadline has come, unless another was set since.
  func ring(_ index: Int, _ life: UInt64, _ due: Instant) {
    guard nodes[index].isAlive, nodes[index].life == life, nodes[index].timerAt == due else {
      return
    }
    if nodes[index].pausedUntil > now {
      queue.add(.timer(node: index, life: life, due), at: nodes[index].pausedUntil)
      return
    }
    nodes[index].timerAt = nil
    nodes[index].inbox.append(own(.deadline, .deadline))
    takeTurn(index, life)
  }

  /// One turn of a node's loop: all events at hand, then the end of the turn, then the effects.
  func takeTurn(_ index: Int, _ life: UInt64) {
    guard nodes[index].isAlive, nodes[index].life == life else { return }
    if nodes[index].pausedUntil > now {
      queue.add(.turn(node: index, life: life), at: nodes[index].pausedUntil)
      return
    }
    nodes[index].isTurnPlanned = false
    guard timeMovesOn(index) else { return }
    nodes[index].configurationBeforeTurn = nodes[index].withMachine {
      $0.control.raft.configuration
    }
    var events: [NodeEvent] = []
    swap(&events, &spareInbox)
    swap(&events, &nodes[index].inbox)
    for event in events { step(index, event) }
    events.removeAll(keepingCapacity: true)
    swap(&events, &spareInbox)
    // Doing what the core asks can make events; as in the node, the bound keeps a turn finite.
    for _ in 0..<8 {
      endTurn(index)
      guard violation == nil, carryOut(index) else { break }
    }
    setTimer(of: index)
  }

  private func timeMovesOn(_ index: Int) -> Bool {
    nodes[index].turnsAtOnce =
      now.since(nodes[index].lastTurnAt) > .microseconds(1) ? 0 : nodes[index].turnsAtOnce + 1
    nodes[index].lastTurnAt = now
    guard nodes[index].turnsAtOnce < World.turnsAtOnceMax else {
      report(.timeMovesOn, index, "the state machine busy-loops at one instant")
      return false
    }
    return true
  }

  private func setTimer(of index: Int) {
    let asked =
      place == .main
      ? nodes[index].withMachine { $0.nextDeadline } : nodes[index].withSwarm { $0.nextDeadline }
    guard let due = asked ?? nil,
      nodes[index].timerAt != due
    else { return }
    nodes[index].timerAt = due
    queue.add(
      .timer(node: index, life: nodes[index].life, due), at: max(due, now + .microseconds(1)))
  }

  /// Gives the core one event.
  func step(_ index: Int, _ event: NodeEvent) {
    guard violation == nil else { return }
    audit.mix(now.nanoseconds, UInt64(index), event.auditTag)
    note { "node \(index + 1) \(event.traceText)" }
    let moment = nodes[index].moment(at: now)
    _ = nodes[index].withMachine { $0.handle(event, at: moment, into: &effects.value) }
  }

  /// Gives the core's part of the swarm one event.
  func step(_ index: Int, _ event: SwarmEvent) { step(index, .swarm(place, event)) }

  /// Ends the turn and checks the core's invariants.
  private func endTurn(_ index: Int) {
    step(index, own(.turnEnded, .turnEnded))
    let broken = nodes[index].withMachine { $0.brokenInvariant }
    if let broken, let broken { report(.coreInvariants, index, broken) }
  }

  /// Does what the core asked for; true when that gave it new events.
  private func carryOut(_ index: Int) -> Bool {
    let taken = effects
    effects = spareEffects
    defer {
      taken.value.removeAll()
      spareEffects = taken
    }
    let hasEvents = carryOut(taken.value.swarms[Int(place.value)], of: index) {
      if place == .main { carryOutControl(taken, of: index) }
    }
    for (guest, asked) in zip(guests, taken.value.swarms.dropFirst()) {
      guest.take(asked, at: index)
    }
    return hasEvents
  }

  /// Does what the swarm asked for because of something that happened to its node.
  private func take(_ asked: SwarmEffects, at index: Int) {
    guard nodes[index].isAlive else { return }
    if carryOut(asked, of: index, {}) { plan(index) }
  }

  private func carryOut(_ asked: SwarmEffects, of index: Int, _ carryOutControl: () -> Void) -> Bool
  {
    var hasEvents = false
    if let batch = asked.batch { hand(batch, of: index) }
    carryOutControl()
    if scenario.epochLength != nil { carryOutFinality(asked.finality, of: index) }
    for send in asked.sends { self.send(send, from: index) }
    for push in asked.pushes { hasEvents = self.push(push, from: index) || hasEvents }
    for pull in asked.pulls { hasEvents = start(pull, from: index) || hasEvents }
    for wanted in asked.headersWanted { load(wanted, at: index) }
    if !asked.answersWanted.isEmpty { find(asked.answersWanted, at: index) }
    for disconnect in asked.disconnects {
      note { "node \(index + 1) disconnects: \(disconnect.reason)" }
      breakLink(index, nodes[index].peersByIndex[Int(disconnect.peer.value)])
    }
    if !asked.prune.isEmpty { prune(to: asked.prune, at: index) }
    for notice in asked.notices { hear(notice, at: index) }
    return hasEvents
  }

  private func load(_ wanted: GossipEffects.HeaderRequest, at index: Int) {
    guard let stored = nodes[index].disk.held(wanted.position) else { return }
    probes[.headerLoaded] += 1
    let delay = TimeSpan.microseconds(diskRandom.next(in: 50...2_000))
    queue.add(
      .own(
        node: index, life: nodes[index].life,
        .swarm(place, .headerLoaded(stored.signedHeader, conflicting: wanted.conflicting))),
      at: now + delay)
  }

  private func find(_ wanted: [LoadRequest], at index: Int) {
    probes[.answersWoken] += 1
    nodes[index].disk.settleRows()
    do {
      let found = try nodes[index].disk.find(wanted)
      let delay = TimeSpan.microseconds(answerRandom.next(in: 50...2_000))
      queue.add(
        .own(node: index, life: nodes[index].life, .swarm(place, .answersLoaded(found))),
        at: now + delay)
    } catch {
      report(.recoveryIsExact, index, "the stored answers are invalid: \(error)")
    }
  }

  private func hear(_ notice: SwarmNotice, at index: Int) {
    switch notice {
    case .write(let write, let outcome):
      take(outcome, of: write, at: index)
    case .membersChanged:
      note { "node \(index + 1) hears that the members changed" }
    case .laneForked(let proof):
      audit.mix(proof.lane.digest)
      probes[.equivocationProven] += 1
      if nodes[index].view.frozen.insert(proof.lane).inserted {
        let delivered = nodes[index].withSwarm { $0.gossip.frontier[proof.lane] }
        nodes[index].view.deliveredAtFreezing[proof.lane] = delivered ?? 0
      }
      note { "node \(index + 1) has proof that lane \(proof.lane.digest.short) forks" }
      checkBlame(proof, at: index)
    case .snapshotNeeded(let lanes):
      note { "node \(index + 1) lacks what nobody holds any more of \(lanes.count) lanes" }
      queue.add(.rejoining(node: index, life: nodes[index].life), at: now)
    case .ownLaneInFuture(let milliseconds):
      note { "node \(index + 1) finds its lane \(milliseconds) ms ahead" }
      queue.add(.leavingLane(node: index, life: nodes[index].life), at: now)
    case .answersCorrupt:
      report(.recoveryIsExact, index, "the stored answers differ from those evicted from RAM")
    case .ownLaneAhead(let position):
      note { "node \(index + 1) hears of its own lane at \(position.number)" }
      if liars[index] == nil {
        report(
          .nobodyIsTalkedDown, index,
          "the node must stop: a peer holds bundle \(position.number) of its own lane, "
            + "which it lost or never wrote")
      }
    }
  }
}
