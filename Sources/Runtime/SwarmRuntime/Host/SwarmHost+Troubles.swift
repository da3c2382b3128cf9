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

/// A trouble that is present, and its reason where there is more to say than its meaning.
package typealias TroubleFinding = (trouble: HealthCondition, reason: String?)

/// The troubles of a swarm.
extension SwarmHost {
  /// Finds the present troubles; those that depend on peers only if the node `isMember`.
  package func troubles(isMember: Bool) -> [TroubleFinding] {
    guard isOpen else { return diskTroubles + [(.repairing, nil)] }
    var found = diskTroubles + loadTroubles
    if rescue != nil { found.append((.rescueAwaited, nil)) }
    if let reason = memoryStore.lookAtDamage(at: now, isComplete: memories?.isComplete == true) {
      found.append((.memoriesCorrupt, reason))
    }
    if let reason = backup?.lateness { found.append((.backupLate, reason)) }
    if let reason = backup?.incompleteness { found.append((.backupIncomplete, reason)) }
    guard isMember else { return found }
    let missing = lag.lanes.look(at: now) {
      ask { $0.gossip.frontierAhead }
    } lack: { goal in
      goal.entries.reduce(0) { sum, entry in
        let held = ask { $0.gossip.head(of: entry.lane) }?.number ?? 0
        let lacking = entry.number - min(entry.number, held)
        // Peers may claim any number.
        return sum > .max - lacking ? .max : sum + lacking
      }
    }
    if missing > 0 {
      found.append((.behind, "this node is lagging by \(missing) bundles"))
    }
    if let reason = exporterLag { found.append((.exporterBehind, reason)) }
    if let reason = forkedLanes { found.append((.laneForked, reason)) }
    return found + finalityTroubles(at: now)
  }

  private var loadTroubles: [TroubleFinding] {
    var found: [TroubleFinding] = []
    if ask({ $0.isAwaitingClock }) { found.append((.clockAwaited, nil)) }
    if areWritesFull {
      found.append(
        (.writesFull, "\(waits.count(.level)) writes are waiting for their consistency level"))
    }
    if let stores, isStorageLoaded || links.arePaused, !isDiskFull {
      found.append(
        (
          .overloaded,
          "\(stores.verifier.pendingBytes >> 10) KiB of bundles from peers are queued for "
            + "verification, and \(stores.storage.statistics.pendingBytes >> 10) KiB for the disk"
        ))
    }
    return found
  }

  private var areWritesFull: Bool {
    waits.count(.level) >= configuration.settings.limits.pendingWrites
  }

  /// Why a write was not taken, and when the next one may be.
  var writeRefusal: WriteResult {
    let (trouble, reason): (HealthCondition, String) =
      if node.fatal != nil {
        (.stopping, "the node is stopping")
      } else if !isOpen {
        (.repairing, "\(HealthCondition.repairing.meaning)")
      } else if ask({ $0.isAwaitingClock }) {
        (.clockAwaited, "new writes are waiting for the clock to catch up")
      } else if areWritesFull {
        (.writesFull, "too many writes are waiting for their consistency level")
      } else {
        (.overloaded, "too many writes are pending")
      }
    let present = conditions.first { $0.condition == trouble }
    return .overloaded(
      retryAfterSeconds: present?.retryAfterSeconds(atMilliseconds: wallMilliseconds)
        ?? trouble.retryAfterSeconds.lowerBound, reason: reason)
  }

  /// The troubles of memories that are not replicated yet.
  package var memoryTroubles: [TroubleFinding] {
    guard let memories else { return [] }
    let status = memories.status
    var found: [TroubleFinding] = []
    if let failure = memories.driver.failure {
      found.append((.memoriesBehind, "the memories of this node cannot be checked: \(failure)"))
    } else if !node.catchUp.isCaughtUp {
      // Until then it is not known what the node should have, and `catching-up` says so.
    } else if !status.isChecked {
      found.append(
        (
          .memoriesBehind,
          "this node is checking and fetching its memories; \(status.missingCount) are known "
            + "to be missing"
        ))
    } else if !memories.isCataloged {
      found.append((.memoriesBehind, "this node is indexing its memories"))
    } else if status.isLeaving, status.surplusCount > 0 {
      found.append((.memoriesBehind, "this node is handing over \(status.surplusCount) spaces"))
    }
    if status.isChecked, status.unavailableCount > 0 {
      let names = status.absent.map(\.key.short).joined(separator: ", ")
      found.append(
        (
          .memoriesUnavailable,
          "\(status.unavailableCount) memory contents or keys have no reachable replica"
            + (names.isEmpty ? "" : "; no response from \(names)")
        ))
    }
    if status.lostCount > 0 {
      found.append(
        (.memoriesLost, "no node has the content or key of \(status.lostCount) memories"))
    }
    if let reason = memories.embeddingTrouble { found.append((.embeddingsBehind, reason)) }
    return found
  }

  /// Lanes that forked and whose nodes have not gone on in others.
  private var forkedLanes: String? {
    let forks = machine.gossip.forkProofs
    guard !forks.isEmpty else { return nil }
    let heads = machine.gossip.heads
    let stopped = forks.filter { fork in
      let end = heads.first { $0.lane == fork.lane }?.lastTime ?? .zero
      let node = fork.first.header.node
      return !heads.contains { $0.node == node && $0.lane != fork.lane && $0.lastTime > end }
    }
    guard !stopped.isEmpty else { return nil }
    let names = stopped.map { "\($0.first.header.node.key.short)" }
    return "new bundles are rejected from the forked lanes of \(names.joined(separator: ", "))"
  }

  // MARK: Finality

  private func finalityTroubles(at now: Instant) -> [TroubleFinding] {
    guard let plane = machine.finality else { return [] }
    var found: [TroubleFinding] = []
    if let hindrance = finalityHindrance { found.append(hindrance) }
    if let abstention = abstention { found.append(abstention) }
    let executed = finality.executed.height
    let missing = lag.ledger.look(at: now) {
      plane.engine.finalized.height
    } lack: { goal in
      goal - min(goal, executed)
    }
    if missing > 0 {
      found.append(
        (.ledgerBehind, "execution is lagging by \(missing) final blocks"))
    }
    if let reason = stores?.snapshots.statistics.lastFailure {
      found.append((.snapshotFailed, "the last snapshot failed: \(reason)"))
    }
    return found
  }
}

extension Logger {
  /// Says that a node has a trouble: in the words of the table, with its name, the reason where
  /// that says more, further details, and the remedy. Who waits for a start hears what it does.
  package func tell(
    _ trouble: HealthCondition, _ reason: String? = nil, _ details: [LogField] = [],
    at level: LogLevel? = nil
  ) {
    let usual: LogLevel =
      switch trouble.readiness {
      case .notReady: .error
      case .ready, .readyWithoutQuorum: .warning
      // What many a start takes some time for.
      case .noResponse: .info
      }
    report(.began("\(trouble.meaning)"))
    var fields = [LogField("trouble", trouble.rawValue)]
    if let reason, reason != "\(trouble.meaning)" { fields.append(LogField("reason", reason)) }
    log(level ?? usual, trouble.meaning, fields + details + [LogField("remedy", trouble.remedy)])
  }

  /// Says that a trouble is over.
  package func tellEnd(of trouble: HealthCondition) {
    log(
      .info, "a health condition cleared",
      [LogField("trouble", trouble.rawValue), LogField("was", "\(trouble.meaning)")])
  }
}
