internal import Histories
internal import NodeCore
internal import Primitives
internal import Records
internal import ScenarioLanguage

/// The state of a scenario's faults.
struct FaultState {
  /// The number of `heal` steps so far. One ends every earlier cut.
  var healCount = 0
  /// The first required step that could not be injected, and why.
  var firstMiss: String?
}

/// The end of a fault that has a duration, unless it is a restart or a timestamp.
enum FaultEnd {
  /// Links work again, unless a `heal` has come first; `partition` indexes the ledger's.
  case cut([FaultPhase.Link], partition: Int?, healCount: Int)
  case clockJump(node: Int, milliseconds: Int64)
}

extension World {
  /// The time between two attempts of a step that waits for a leader.
  private static let leaderPollInterval = TimeSpan.milliseconds(10)
  /// The duration of a fault without `for`, which outlasts the fault phase of any run.
  private static let endless = Scenario.durationMax * 2

  /// Performs a step of the scenario, and records it if it is required and has no effect.
  func perform(_ step: Scenario.Step) {
    guard !step.isOptional else { return injectFault(step.fault) }
    let lacksLeader = step.fault.targets.contains(.leader) && leader == nil
    let retryAt = now + Self.leaderPollInterval
    if lacksLeader, retryAt <= min(step.at + Scenario.leaderTimeout, .origin + scenario.duration) {
      return queue.add(.step(step), at: retryAt)
    }
    let obstacle = isHealing ? "the duration was over" : inject(step.fault, isForced: true)
    guard let obstacle, faults.firstMiss == nil else { return }
    faults.firstMiss = "'\(step.statement)': \(lacksLeader ? "there is no leader" : obstacle)"
  }

  /// Injects a fault as far as that is possible and safe.
  func injectFault(_ fault: Fault) {
    if !isHealing { _ = inject(fault, isForced: false) }
  }

  func endFault(_ end: FaultEnd) {
    switch end {
    case .cut(let links, let partition, let healCount):
      guard !isHealing, healCount == faults.healCount else { return }
      addToTrace { "a cut of \(links.count) links ends" }
      for link in links { change { $0.restoreLink(link.from, link.to) } }
      recordPhase(isDisruptive: false)
      if let partition { ledger.partitions[partition].end = now.nanoseconds }
    case .clockJump(let node, let milliseconds):
      addToTrace { "the clock of node \(node + 1) is corrected" }
      nodes[node].clockOffsetMilliseconds -= milliseconds
    }
  }

  /// Reports a required step that was not injected.
  func checkFaultsInjected() {
    guard let miss = ([self] + otherWorlds).compactMap(\.faults.firstMiss).first else { return }
    report(.expectationsHold, nil, "expected that every fault is injected; found: \(miss)")
  }

  /// Returns what has kept the fault from taking effect, if anything.
  private func inject(_ fault: Fault, isForced: Bool) -> String? {
    addToTrace { "fault: \(fault.label)" }
    timelineRecorder?.record(fault, at: now)
    recordPhase(isDisruptive: fault.isDisruptive)
    let fault =
      fault.targetsRole ? fault.resolved(leader: leader, follower: pickFollower(for: fault)) : fault
    if fault.affectsLinks { return disruptLinks(fault) ? nil : "it affects no link" }
    let all = nodes.indices.filter { nodes[$0].isAlive || !fault.needsRunningNode }
    let groups = fault.groups(among: all)
    if fault.kind == .heal {
      heal()
    } else if fault.kind == .changeValidators {
      changeValidators(groups[0], groups[1])
    } else {
      guard !groups[0].isEmpty else { return "no such node runs" }
      let obstacles = groups[0].compactMap { node in
        let isDown = fault.needsRunningNode && !nodes[node].isAlive
        let didApply = apply(fault, to: node, recipients: groups.dropFirst().first, isForced)
        if isDown { return "node \(node + 1) is down" }
        return didApply ? nil : "node \(node + 1) lacks the connections for it"
      }
      return obstacles.first
    }
    return nil
  }

  /// Draws a follower if the fault needs one. A node can be isolated while it is down.
  private func pickFollower(for fault: Fault) -> Int? {
    guard fault.targets.contains(.follower) else { return nil }
    let leader = leader
    let followers = nodes.indices.filter {
      $0 != leader && (nodes[$0].isAlive || fault.kind == .isolate)
    }
    return followers.isEmpty ? nil : followers[faultRandom.next(below: followers.count)]
  }

  /// Returns false if the node lacks the connections that the fault needs.
  private func apply(_ fault: Fault, to node: Int, recipients: [Int]?, _ isForced: Bool) -> Bool {
    let duration = fault.duration ?? Self.endless
    switch fault.kind {
    case .crash where fault.duration == nil: crashNode(node)
    case .crash, .failSync: crash(node, for: duration)
    case .start: startNode(node)
    case .pause: pause(node, for: duration)
    case .wipe: wipe(node, for: duration, isForced: isForced)
    case .corrupt: nodes[node].isControlCorrupt = true
    case .rejoin: rejoin(node, for: duration)
    case .upgrade:
      nodes[node].supportedVersion = ProtocolVersion.latest
      crash(node, for: duration)
    case .slowDisk(let latency):
      nodes[node].diskSlowdowns.add(latency, at: now, until: now + duration)
      timelineRecorder?.record(.slow, of: node, from: now, for: duration)
    case .clockJump(let milliseconds):
      nodes[node].clockOffsetMilliseconds += milliseconds
      schedule(.clockJump(node: node, milliseconds: milliseconds), after: fault.duration)
    case .setRole(let role): setRole(node, role)
    case .remove: remove(node)
    case .transfer: enqueue(.control(.transferLeadership(nil)), to: node)
    case .equivocate: return equivocate(node, recipients)
    case .forge: return forge(node)
    case .stop, .join, .hardware, .lie:
      preconditionFailure("\(fault.label) needs the whole-node simulator")
    case .partition, .isolate, .cut, .clog, .slowNetwork, .heal, .changeValidators:
      preconditionFailure("\(fault.label) is not a fault of one node")
    }
    return true
  }

  /// Returns whether the fault affects any link.
  private func disruptLinks(_ fault: Fault) -> Bool {
    let links = fault.links(nodeCount: nodes.count)
    let until = now + (fault.duration ?? Self.endless)
    if case .slowNetwork(let delay) = fault.kind {
      for link in links { change { $0.slow(link.from, link.to, by: delay, at: now, until: until) } }
    } else if fault.kind == .clog {
      for link in links { change { $0.clog(link.from, link.to, until: until) } }
    } else if fault.kind == .cut {
      cut(links, partition: nil, for: fault.duration)
    } else if !links.isEmpty {
      let sides = fault.sides(nodeCount: nodes.count)
      ledger.partitions.append(PartitionInterval(sides, from: now.nanoseconds))
      cut(links, partition: ledger.partitions.count - 1, for: fault.duration)
    }
    return !links.isEmpty
  }

  private func cut(_ links: [FaultPhase.Link], partition: Int?, for duration: TimeSpan?) {
    for link in links { change { $0.cut(link.from, link.to) } }
    timeOutCutLinks()
    schedule(.cut(links, partition: partition, healCount: faults.healCount), after: duration)
  }

  private func schedule(_ end: FaultEnd, after duration: TimeSpan?) {
    if let duration { queue.add(.faultEnd(end), at: now + duration) }
  }

  private func pause(_ node: Int, for duration: TimeSpan) {
    let end =
      scenario.isOperated ? now + duration : min(now + duration, .origin + scenario.duration)
    nodes[node].pausedUntil = max(nodes[node].pausedUntil, end)
    timelineRecorder?.record(.paused, of: node, from: now, for: duration)
    dropRoutes(of: node)
  }

  private func heal() {
    change { $0.heal() }
    faults.healCount += 1
    ledger.partitions.heal(at: now.nanoseconds)
  }

  /// Ends the fault phase: heals all faults, starts all nodes and stops the clients.
  func healAll() {
    addToTrace { "everything is healed" }
    checkCommandGap()
    isHealing = true
    ledger.partitions.heal(at: now.nanoseconds)
    network.heal()
    for index in nodes.indices {
      nodes[index].diskSlowdowns = Slowdowns()
      nodes[index].pausedUntil = min(nodes[index].pausedUntil, now)
      startNode(index)
    }
    queue.add(.convergenceCheck, at: now + .milliseconds(10))
  }

  func scheduleChaos() {
    for step in scenario.chaosSteps(&faultRandom) { queue.add(.step(step), at: step.at) }
  }
}
