internal import Histories
internal import NodeCore
internal import Primitives
internal import Records
internal import ScenarioLanguage

extension World {
  func injectFault(_ fault: Fault) {
    guard !isHealing else { return }
    addToTrace { "fault: \(fault.label)" }
    timelineRecorder?.record(fault, at: now)
    switch fault {
    case .partition(let groups): partition(groups)
    case .isolate(let node): isolate(node)
    case .isolateLeader: if let leader { isolate(leader) }
    case .isolateFollower:
      let followers = nodes.indices.filter { $0 != leader }
      if !followers.isEmpty { isolate(followers[faultRandom.next(below: followers.count)]) }
    case .crashLeader(let duration): if let leader { crash(leader, for: duration) }
    case .pauseLeader(let duration):
      if let leader {
        pause(leader, for: duration)
        timelineRecorder?.record(.pause(leader, duration), at: now)
      }
    case .wipe(let node, let duration): wipe(node, for: duration)
    case .wipeLeader(let duration): if let leader { wipe(leader, for: duration) }
    case .cutLeader(let isOutbound):
      forEachLeaderLink(isOutbound) { from, to in change { $0.cut(from, to) } }
      timeOutCutLinks()
    case .clogLeader(let isOutbound, let duration):
      forEachLeaderLink(isOutbound) { clog($0, $1, for: duration) }
    case .corrupt(let node): nodes[node].isControlCorrupt = true
    case .failSync(let node, let duration): crash(node, for: duration)
    case .setRole(let node, let role): setRole(node, role)
    case .remove(let node): remove(node)
    case .changeValidators(let added, let removed): changeValidators(added, removed)
    case .rejoin(let node, let duration): rejoin(node, for: duration)
    case .transfer:
      if let leader { enqueue(.control(.transferLeadership(nil)), to: leader) }
    case .cut(let from, let to):
      change { $0.cut(from, to) }
      timeOutCutLinks()
    case .clog(let from, let to, let duration): clog(from, to, for: duration)
    case .heal: heal()
    case .crash(let node): crashNode(node)
    case .crashFor(let node, let duration): crash(node, for: duration)
    case .upgrade(let node, let duration): upgrade(node, for: duration)
    case .start(let node): startNode(node)
    case .pause(let node, let duration): pause(node, for: duration)
    case .slowNetwork(let delay, let duration): change { $0.slowdown = (delay, now + duration) }
    case .slowDisk(let node, let latency, let duration):
      nodes[node].slowLatency = latency
      nodes[node].slowUntil = now + duration
    case .clockJump(let node, let milliseconds):
      nodes[node].clockOffsetMilliseconds += milliseconds
    case .equivocate(let node, let only): equivocate(node, only)
    case .forge(let node): forge(node)
    case .hardware, .lie: preconditionFailure("\(fault.label) needs the whole-node simulator")
    }
  }

  private func clog(_ from: Int, _ to: Int, for duration: TimeSpan) {
    change { $0.clog(from, to, until: now + duration) }
  }

  /// Crashes a node and restarts it with the latest binary.
  private func upgrade(_ node: Int, for duration: TimeSpan) {
    nodes[node].supportedVersion = ProtocolVersion.latest
    crash(node, for: duration)
  }

  private func pause(_ node: Int, for duration: TimeSpan) {
    let end =
      scenario.isOperated ? now + duration : min(now + duration, .origin + scenario.duration)
    nodes[node].pausedUntil = max(nodes[node].pausedUntil, end)
    dropRoutes(of: node)
  }

  private func heal() {
    change { $0.heal() }
    ledger.partitions.heal(at: now.nanoseconds)
  }

  private func isolate(_ node: Int) { partition([[node], nodes.indices.filter { $0 != node }]) }

  private func forEachLeaderLink(_ isOutbound: Bool, _ body: (_ from: Int, _ to: Int) -> Void) {
    guard let leader else { return }
    for other in nodes.indices where other != leader {
      if isOutbound { body(leader, other) } else { body(other, leader) }
    }
  }

  private func partition(_ groups: [[Int]]) {
    ledger.partitions.append(
      PartitionInterval(groups.filter { !$0.isEmpty }, from: now.nanoseconds))
    for (left, group) in groups.enumerated() {
      for (right, other) in groups.enumerated() where left != right {
        for from in group {
          for to in other { change { $0.cut(from, to) } }
        }
      }
    }
    timeOutCutLinks()
  }

  /// Ends the fault phase: heals all faults, starts all nodes and stops the clients.
  func healAll() {
    addToTrace { "everything is healed" }
    checkCommandGap()
    isHealing = true
    ledger.partitions.heal(at: now.nanoseconds)
    network.heal()
    for index in nodes.indices {
      nodes[index].slowUntil = .origin
      nodes[index].pausedUntil = min(nodes[index].pausedUntil, now)
      startNode(index)
    }
    queue.add(.convergenceCheck, at: now + .milliseconds(10))
  }

  func scheduleChaos() {
    for step in scenario.chaosSteps(&faultRandom) { queue.add(.fault(step.fault), at: step.at) }
  }
}
