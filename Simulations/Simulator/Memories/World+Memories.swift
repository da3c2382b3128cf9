internal import ControlCore
internal import CoreKit
internal import GossipCore
internal import MembershipCore
internal import MemoryCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// The simulator's driver of memory replication, the counterpart of `MemoryReplicator`.
extension World {
  /// How often a node looks at the cluster.
  private static let lookPeriod = TimeSpan.milliseconds(100)

  /// Starts the core with the facts that the node's rows hold.
  func startMemories(_ index: Int) {
    guard scenario.memoriesPerSecond > 0 else { return }
    nodes[index].memories = SimulatedMemories(node: nodes[index].id)
    nodes[index].memoryStore.removeFacts()
    for table in [LiveTables.spaceFactSchema, LiveTables.memoryFactSchema] {
      takeFacts(nodes[index].disk.newest(of: table), at: index)
    }
    plan(.look, for: index, at: now)
  }

  /// Gives the core the facts among rows that have become durable.
  func takeFacts(_ rows: some Sequence<Row>, at index: Int) {
    guard let memories = nodes[index].memories else { return }
    var hasNews = false
    for row in rows where LiveTables.memoryTables.contains(row.table) {
      // The reason does not matter: this program wrote the row, so any failure breaks the rule.
      guard let fact = try? StoredFact(row), let operation = fact.content else {
        return report(.recoveryIsExact, index, "a memory row cannot be read")
      }
      if case .forget(let forgetting) = operation {
        memories.note(forgetting)
        if options.mutant == .skipForgetting { continue }
      }
      nodes[index].memoryStore.append(operation, at: fact.stamp)
      if operation.memory == nil { memories.core.apply(operation, at: fact.stamp) }
      hasNews = true
    }
    if hasNews { plan(.event(.tick), for: index, at: now) }
  }

  /// Plans something for the present process of a node.
  func plan(_ action: SimulatedMemories.Action, for index: Int, at instant: Instant) {
    queue.add(.memories(node: index, life: nodes[index].life, action), at: instant)
  }

  func perform(_ action: SimulatedMemories.Action, _ index: Int, _ life: UInt64) {
    guard nodes[index].life == life, let memories = nodes[index].memories else { return }
    guard nodes[index].pausedUntil <= now else {
      return plan(action, for: index, at: nodes[index].pausedUntil)
    }
    switch action {
    case .look:
      plan(.look, for: index, at: now + World.lookPeriod)
      failBrokenCalls(of: index)
      lookAtCluster(index)
    case .timer(let due):
      guard memories.timerAt == due else { return }
      memories.timerAt = nil
      step(.tick, at: index)
    case .synced: endSync(index)
    case .event(let event): step(event, at: index)
    case .request(let request, let call): arrive(request, call, at: index)
    case .response(let body, let call): arrive(body, call, at: index)
    }
  }

  /// Tells the core what its node knows of the cluster, if that has changed.
  func lookAtCluster(_ index: Int) {
    let node = nodes[index]
    guard let memories = node.memories else { return }
    let view = node.withMachine { machine in
      memories.lag = memories.watch.check(at: machine, now: now)
      let heads = machine.swarms[0].gossip.heads
      let known = Set(founders.map(\.id) + machine.swarms[0].tables.members.map(\.node) + [node.id])
      let members = known.sorted().filter { !machine.control.isRemoved($0) }.map { id in
        ReplicaMember(
          node: id, lanes: heads.filter { $0.node == id }.map(\.lane),
          isEdge: machine.control.desiredRole(of: id) == .edge,
          isReachable: id == node.id
            || machine.swarms[0].gossip.isConnected(id)
              && machine.control.membership.member(id)?.state.isPresent == true
        )
      }
      return ReplicaView(
        members: members, ownLane: node.lane, protocolVersion: machine.swarms[0].protocolVersion,
        isCaughtUp: memories.watch.isCaughtUp, completeAsOf: memories.watch.completeAsOf)
    }
    guard let view else { return }
    // That instant advances with every look, and only the deletion of orphans waits for it.
    var known = memories.core.view
    if let old = known.completeAsOf, now.since(old) < .seconds(2) {
      known.completeAsOf = view.completeAsOf
    }
    if view.members.map(\.node) != known.members.map(\.node) {
      note { "node \(index + 1) places memories on \(view.members.count) members" }
    }
    if view != known { step(.cluster(view), at: index) }
  }

  /// Gives the core one event. Its effects wait for the next sync of the store.
  func step(_ event: ReplicationEvent, at index: Int) {
    let node = nodes[index]
    guard violation == nil, let memories = node.memories else { return }
    audit.mix(0xf0, now.nanoseconds, UInt64(index))
    do {
      try memories.core.handle(
        event, at: node.moment(at: now), store: &node.memoryStore, into: &memories.held)
    } catch {
      report(.coreInvariants, index, "memory replication fails on a valid store: \(error)")
    }
    memories.heldViews += repeatElement(
      memories.core.view, count: memories.held.outcomes.count - memories.heldViews.count)
    if !memories.isSyncing {
      memories.isSyncing = true
      plan(.synced, for: index, at: now + pickCommitLatency(index, &memoryRandom))
    }
    if options.mutant == .confirmUnsyncedTexts { carryOutHeld(of: index) }
    let due = memories.core.nextDeadline
    guard due < memories.timerAt ?? Instant(nanoseconds: .max) else { return }
    memories.timerAt = due
    plan(.timer(due), for: index, at: max(due, now + .microseconds(100)))
  }

  private func endSync(_ index: Int) {
    nodes[index].memories?.isSyncing = false
    nodes[index].memoryStore.sync()
    noteSyncedTexts(at: index)
    carryOutHeld(of: index)
  }

  private func carryOutHeld(of index: Int) {
    guard let memories = nodes[index].memories else { return }
    let (effects, views) = (memories.held, memories.heldViews)
    (memories.held, memories.heldViews) = (ReplicationEffects(), [])
    for (id, member, request) in effects.requests { send(request, id, to: member, from: index) }
    for (token, body) in effects.responses { respond(body, to: token, from: index) }
    if !effects.operations.isEmpty {
      for case .erase(let erasure) in effects.operations { checkErased(erasure.space, at: index) }
      submit(effects.operations.map { .memory($0) }, .local, within: .seconds(5), to: index) { _ in
      }
    }
    for ((write, outcome), view) in zip(effects.outcomes, views) {
      note { "node \(index + 1) ends the replication of write \(write): \(outcome)" }
      guard let done = memories.writes.removeValue(forKey: write) else {
        return report(.writesAreReportedOnce, index, "a memory write gets a second response")
      }
      done(outcome, view)
    }
  }
}

extension SimulatedMemories {
  fileprivate func note(_ forgetting: MemoryDeletion) {
    if let memory = forgetting.memory {
      forgottenMemories.insert(memory)
    } else {
      forgottenSpaces.insert(forgetting.space)
    }
  }
}
