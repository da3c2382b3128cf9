internal import BFTCore
internal import Configuration
internal import GossipCore
internal import LaneStorage
internal import MemoryCore
internal import NodeCore
internal import Primitives
internal import Records
package import ServiceKit
package import Telemetry

/// An active health condition, with a reason if that adds to its standard description.
package typealias ConditionFinding = (condition: HealthCondition, reason: String?)

/// The health conditions of a swarm.
extension SwarmHost {
  /// Returns the active conditions. Those that depend on peers are included only if `isMember`.
  package func conditions(isMember: Bool) -> [ConditionFinding] {
    guard isOpen else { return diskConditions + [(.repairing, nil)] }
    var findings = diskConditions + loadConditions
    if rescue != nil { findings.append((.rescueAwaited, nil)) }
    let hasAllMemories = memories?.isComplete ?? false
    if let reason = memoryStore.checkCorruption(at: now, isComplete: hasAllMemories) {
      findings.append((.memoriesCorrupt, reason))
    }
    if let reason = backup?.overdueReason { findings.append((.backupLate, reason)) }
    if let reason = backup?.incompleteReason { findings.append((.backupIncomplete, reason)) }
    guard isMember else { return findings }
    if !hasReachedFloor {
      let reason =
        "protocol version \(protocolVersion) is active here, and writes need version "
        + "\(ProtocolVersion.floor) or later"
      findings.append((.upgrading, reason))
    }
    let missing = lag.lanes.check(at: now) {
      withMachine { $0.gossip.frontierAhead }
    } remaining: { target in
      target.entries.reduce(0) { sum, entry in
        let localNumber = withMachine { $0.gossip.head(of: entry.lane) }?.number ?? 0
        let gap = entry.number - min(entry.number, localNumber)
        // Peers may claim any number.
        return sum > .max - gap ? .max : sum + gap
      }
    }
    if missing > 0 {
      findings.append((.behind, "this node is lagging by \(missing) bundles"))
    }
    if let reason = retention.exporterLag { findings.append((.exporterBehind, reason)) }
    if let reason = forkedLanes { findings.append((.laneForked, reason)) }
    return findings + finalityConditions(at: now)
  }

  private var loadConditions: [ConditionFinding] {
    var findings: [ConditionFinding] = []
    if withMachine({ $0.isAwaitingClock }) { findings.append((.clockAwaited, nil)) }
    if areWritesFull {
      findings.append(
        (.writesFull, "\(waits.count(.level)) writes are waiting for their consistency level"))
    }
    if let stores, isStorageBacklogged || links.arePaused, !isDiskFull {
      findings.append(
        (
          .overloaded,
          "\(stores.verifier.pendingBytes >> 10) KiB of bundles from peers are queued for "
            + "verification, and \(stores.storage.statistics.pendingBytes >> 10) KiB for the disk"
        ))
    }
    return findings
  }

  private var areWritesFull: Bool {
    waits.count(.level) >= configuration.settings.limits.pendingWrites
  }

  /// The current reason for rejecting writes, with the retry delay.
  var writeRefusal: WriteResult {
    let (condition, reason): (HealthCondition, String) =
      if node.fatal != nil {
        (.stopping, "the node is stopping")
      } else if !isOpen {
        (.repairing, "\(HealthCondition.repairing.meaning)")
      } else if !hasReachedFloor {
        (.upgrading, "\(HealthCondition.upgrading.meaning)")
      } else if withMachine({ $0.isAwaitingClock }) {
        (.clockAwaited, "new writes are waiting for the clock to catch up")
      } else if areWritesFull {
        (.writesFull, "too many writes are waiting for their consistency level")
      } else {
        (.overloaded, "too many writes are pending")
      }
    let report = conditions.first { $0.condition == condition }
    return .overloaded(
      retryAfterSeconds: report?.retryAfterSeconds(atMilliseconds: wallMilliseconds)
        ?? condition.retryAfterSeconds.lowerBound, reason: reason)
  }

  /// The health conditions of memory replication.
  package var memoryConditions: [ConditionFinding] {
    guard let memories else { return [] }
    let status = memories.status
    var findings: [ConditionFinding] = []
    if let failure = memories.driver.failure {
      findings.append((.memoriesBehind, "the memories of this node cannot be checked: \(failure)"))
    } else if !node.catchUp.isCaughtUp {
      // Until it has caught up, the node cannot know what is missing; `catching-up` reports that.
    } else if !status.isChecked {
      findings.append(
        (
          .memoriesBehind,
          "this node is checking and fetching its memories; \(status.missingCount) are known "
            + "to be missing"
        ))
    } else if !memories.isCataloged {
      findings.append((.memoriesBehind, "this node is indexing its memories"))
    } else if status.isLeaving, status.surplusCount > 0 {
      findings.append((.memoriesBehind, "this node is handing over \(status.surplusCount) spaces"))
    }
    if status.isChecked, status.unavailableCount > 0 {
      let names = status.absentMembers.map(\.key.short).joined(separator: ", ")
      findings.append(
        (
          .memoriesUnavailable,
          "\(status.unavailableCount) memory contents or keys have no reachable replica"
            + (names.isEmpty ? "" : "; no response from \(names)")
        ))
    }
    if status.lostCount > 0 {
      findings.append(
        (.memoriesLost, "no node has the content or key of \(status.lostCount) memories"))
    }
    if let reason = memories.embeddingCondition { findings.append((.embeddingsBehind, reason)) }
    return findings
  }

  /// A description of the forked lanes whose nodes have not started new ones.
  private var forkedLanes: String? {
    let forks = machine.gossip.forkProofs
    guard !forks.isEmpty else { return nil }
    let heads = machine.gossip.heads
    let frozenForks = forks.filter { fork in
      let end = heads.first { $0.lane == fork.lane }?.lastTime ?? .zero
      let node = fork.first.header.node
      return !heads.contains { $0.node == node && $0.lane != fork.lane && $0.lastTime > end }
    }
    guard !frozenForks.isEmpty else { return nil }
    let names = frozenForks.map { "\($0.first.header.node.key.short)" }
    return "new bundles are rejected from the forked lanes of \(names.joined(separator: ", "))"
  }

  // MARK: Finality

  private func finalityConditions(at now: Instant) -> [ConditionFinding] {
    guard let plane = machine.finality else { return [] }
    var findings: [ConditionFinding] = []
    if let blocker = finalityBlocker { findings.append(blocker) }
    if let abstention = abstention { findings.append(abstention) }
    let executed = finality.executed.height
    let missing = lag.ledger.check(at: now) {
      plane.engine.finalized.height
    } remaining: { target in
      target - min(target, executed)
    }
    if missing > 0 {
      findings.append(
        (.ledgerBehind, "execution is lagging by \(missing) final blocks"))
    }
    if let reason = stores?.snapshots.statistics.lastFailure {
      findings.append((.snapshotFailed, "the last snapshot failed: \(reason)"))
    }
    return findings
  }
}

extension Logger {
  /// Logs a health condition with its description, name, reason (if different), details and remedy.
  /// Also reports it as startup progress.
  package func logCondition(
    _ condition: HealthCondition, _ reason: String? = nil, _ details: [LogField] = [],
    at level: LogLevel? = nil
  ) {
    let defaultLevel: LogLevel =
      switch condition.readiness {
      case .notReady: .error
      case .ready, .unsafe, .readyWithoutQuorum: .warning
      // A normal phase of startup.
      case .noResponse: .info
      }
    report(.began("\(condition.meaning)"))
    var fields = [LogField("trouble", condition.rawValue)]
    if let reason, reason != "\(condition.meaning)" { fields.append(LogField("reason", reason)) }
    log(
      level ?? defaultLevel, condition.meaning,
      fields + details + [LogField("remedy", condition.remedy)])
  }

  /// Logs that a health condition has cleared.
  package func logEnd(of condition: HealthCondition) {
    log(
      .info, "a health condition cleared",
      [LogField("trouble", condition.rawValue), LogField("was", "\(condition.meaning)")])
  }
}
