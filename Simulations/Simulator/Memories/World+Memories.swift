internal import ControlCore
internal import CoreKit
internal import GossipCore
internal import MembershipCore
internal import MemoryCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import ScenarioLanguage
internal import SwarmState

/// The simulator's driver of memory replication, the counterpart of `MemoryReplicator`.
extension World {
  /// The interval at which a node polls the cluster state.
  private static let pollInterval = TimeSpan.milliseconds(100)

  /// Starts the core with the facts (stored memory operations) in the node's rows.
  func startMemories(_ index: Int) {
    guard scenario.memoriesPerSecond > 0 else { return }
    nodes[index].memories = SimulatedMemories(node: nodes[index].id)
    nodes[index].memoryStore.removeFacts()
    for table in [LiveTables.spaceFactSchema, LiveTables.memoryFactSchema] {
      applyFacts(nodes[index].disk.newestRows(of: table), at: index)
    }
    schedule(.poll, for: index, at: now)
  }

  /// Passes the facts in newly durable rows to the core.
  func applyFacts(_ rows: some Sequence<Row>, at index: Int) {
    guard let memories = nodes[index].memories else { return }
    var hasChanges = false
    for row in rows where LiveTables.memoryTables.contains(row.table) {
      // The cause does not matter: this binary wrote the row, so any failure is a violation.
      guard let fact = try? StoredFact(row), let operation = fact.content else {
        return report(.recoveryIsExact, index, "a memory row cannot be read")
      }
      if case .forget(let deletion) = operation {
        memories.record(deletion)
        if options.mutant == .skipErasure { continue }
      }
      nodes[index].memoryStore.append(operation, at: fact.stamp)
      if operation.memory == nil { memories.core.apply(operation, at: fact.stamp) }
      hasChanges = true
    }
    if hasChanges { schedule(.event(.tick), for: index, at: now) }
  }

  /// Schedules an action for a node's current incarnation.
  func schedule(_ action: SimulatedMemories.Action, for index: Int, at instant: Instant) {
    queue.add(.memories(node: index, incarnation: nodes[index].incarnation, action), at: instant)
  }

  func perform(_ action: SimulatedMemories.Action, _ index: Int, _ incarnation: UInt64) {
    guard nodes[index].incarnation == incarnation, let memories = nodes[index].memories else {
      return
    }
    guard nodes[index].pausedUntil <= now else {
      return schedule(action, for: index, at: nodes[index].pausedUntil)
    }
    switch action {
    case .poll:
      schedule(.poll, for: index, at: now + World.pollInterval)
      failBrokenCalls(of: index)
      pollCluster(index)
    case .timer(let due):
      guard memories.timerAt == due else { return }
      memories.timerAt = nil
      step(.tick, at: index)
    case .synced: endSync(index)
    case .event(let event): step(event, at: index)
    case .request(let request, let call): deliver(request, call, at: index)
    case .response(let body, let call): deliver(body, call, at: index)
    }
  }

  /// Sends the core the node's view of the cluster, if it has changed.
  func pollCluster(_ index: Int) {
    let node = nodes[index]
    guard let memories = node.memories else { return }
    let view = node.withMachine { machine in
      memories.lag = memories.catchUp.check(at: machine, now: now)
      let heads = machine.swarms[0].gossip.heads
      let current = Set(
        initialMembers.map(\.id) + machine.swarms[0].tables.members.map(\.node) + [node.id])
      let members = current.sorted().filter { !machine.control.isRemoved($0) }.map { id in
        ReplicaMember(
          node: id, lanes: heads.filter { $0.node == id }.map(\.lane),
          isEdge: machine.control.desiredRole(of: id) == .edge,
          isReachable: id == node.id
            || machine.swarms[0].gossip.isConnected(id)
              && machine.control.membership.member(id)?.state.isPresent == true
        )
      }
      return ReplicaView(
        members: members, ownLane: node.lane,
        isCaughtUp: memories.catchUp.isCaughtUp, completeAsOf: memories.catchUp.completeAsOf)
    }
    guard let view else { return }
    // `completeAsOf` advances with every poll and only orphan deletion needs it, so ignore small
    // changes.
    var current = memories.core.view
    if let old = current.completeAsOf, now.since(old) < .seconds(2) {
      current.completeAsOf = view.completeAsOf
    }
    if view.members.map(\.node) != current.members.map(\.node) {
      addToTrace { "node \(index + 1) places memories on \(view.members.count) members" }
    }
    if view != current { step(.cluster(view), at: index) }
  }

  /// Passes an event to the core. Its effects wait for the next sync of the store.
  func step(_ event: ReplicationEvent, at index: Int) {
    let node = nodes[index]
    guard violation == nil, let memories = node.memories else { return }
    audit.mix(0xf0, now.nanoseconds, UInt64(index))
    do {
      try memories.core.handle(
        event, at: node.moment(at: now), store: &node.memoryStore, into: &memories.pendingEffects)
    } catch {
      report(.coreInvariants, index, "memory replication fails on a valid store: \(error)")
    }
    memories.pendingViews += repeatElement(
      memories.core.view,
      count: memories.pendingEffects.outcomes.count - memories.pendingViews.count)
    if !memories.isSyncing {
      memories.isSyncing = true
      schedule(.synced, for: index, at: now + pickCommitLatency(index, &memoryRandom))
    }
    if options.mutant == .confirmUnsyncedContent { performPendingEffects(of: index) }
    let due = memories.core.nextDeadline
    guard due < memories.timerAt ?? Instant(nanoseconds: .max) else { return }
    memories.timerAt = due
    schedule(.timer(due), for: index, at: max(due, now + .microseconds(100)))
  }

  private func endSync(_ index: Int) {
    nodes[index].memories?.isSyncing = false
    nodes[index].memoryStore.sync()
    recordSyncedContents(at: index)
    performPendingEffects(of: index)
  }

  private func performPendingEffects(of index: Int) {
    guard let memories = nodes[index].memories else { return }
    let effects = memories.pendingEffects
    let views = memories.pendingViews
    memories.pendingEffects = ReplicationEffects()
    memories.pendingViews = []
    for (id, member, request) in effects.requests { send(request, id, to: member, from: index) }
    for (token, body) in effects.responses { respond(body, to: token, from: index) }
    if !effects.operations.isEmpty {
      for case .erase(let erasure) in effects.operations { checkErased(erasure.space, at: index) }
      submit(effects.operations.map { .memory($0) }, .local, within: .seconds(5), to: index) { _ in
      }
    }
    for ((write, outcome), view) in zip(effects.outcomes, views) {
      addToTrace { "node \(index + 1) ends the replication of write \(write): \(outcome)" }
      guard let completion = memories.writes.removeValue(forKey: write) else {
        return report(.writesAreReportedOnce, index, "a memory write gets a second response")
      }
      completion(outcome, view)
    }
  }
}

extension SimulatedMemories {
  fileprivate func record(_ deletion: MemoryDeletion) {
    if let memory = deletion.memory {
      erasedMemories.insert(memory)
    } else {
      erasedSpaces.insert(deletion.space)
    }
  }
}
