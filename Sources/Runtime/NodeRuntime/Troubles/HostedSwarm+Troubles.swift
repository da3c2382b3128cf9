internal import Telemetry
internal import Primitives
internal import CoreKit
internal import NodeCore
internal import ServiceKit
internal import SwarmRuntime

/// The health check of a swarm. That of `main` includes the conditions of the node.
extension HostedSwarm {
  /// Conditions that are logged where they begin.
  private static let loggedElsewhere: [HealthCondition] = [.diskFull, .stopping, .repairing]
  /// Conditions that every start goes through.
  private static let routine: [HealthCondition] = [.catchingUp, .memoriesBehind, .swarmsBehind]

  var troubles: [ConditionReport] {
    lookForTroubles()
    return lastTroubles
  }

  /// The conditions as of the last check.
  var lastTroubles: [ConditionReport] { debouncer.present }

  /// Checks, unless that was just done, and logs the changes.
  func lookForTroubles(atOnce: Bool = false) {
    let now = node.moment.instant
    let wasFull = lastTroubles.contains { $0.condition == .diskFull }
    if !atOnce, node.isDiskFull == wasFull, let lookedAt,
      now.since(lookedAt) < TroubleWatch.freshness
    {
      return
    }
    lookedAt = now
    // A removed node reaches no peer, which needs no remedies of its own.
    let isMember = !node.isRemoved
    var found =
      (tenant?.environmentTroubles ?? node.environmentTroubles) + swarm.troubles(isMember: isMember)
    if isMember, swarm.isOpen { addReadinessTroubles(to: &found) }
    for change in debouncer.note(found, at: now, milliseconds: wallMilliseconds) {
      switch change {
      case .began(let report) where !Self.loggedElsewhere.contains(report.condition):
        logger.tell(
          report.condition, report.reason, at: Self.routine.contains(report.condition) ? .info : nil)
      case .ended(let trouble) where !Self.loggedElsewhere.contains(trouble):
        logger.tellEnd(of: trouble)
      case .began, .ended: break
      }
    }
  }

  /// Each of these is present until the node has checked, so that their absence means that it is
  /// safe to take down the next node.
  private func addReadinessTroubles(to found: inout [TroubleFinding]) {
    var (watch, now) = (catchUp, node.moment.instant)
    let lag = node.ask { watch.check(at: $0, now: now) }
    catchUp = watch
    // A swarm that has caught up needs no leader.
    if lag == .raftLog, tenant != nil { found.append((.noLeader, nil)) }
    let isExplained = lastTroubles.contains { report in
      [.noQuorum, .noLeader, .alone].contains(report.condition)
        && found.contains { $0.trouble == report.condition }
    }
    if let lag, !isExplained { found.append((.catchingUp, Self.reason(for: lag))) }
    found += swarm.memoryTroubles
  }

  private static func reason(for lag: CatchUpWatch.Lag) -> String {
    switch lag {
    case .raftLog: "this node has not applied all that the Raft leader has committed"
    case .peers(let heard, let needed):
      "\(heard) other voters have reported their lanes, and \(needed) are required to cover "
        + "every quorum write"
    case .lanes: "this node is fetching and applying bundles from its peers"
    case .raftRole: "this node does not have its role in the Raft configuration yet"
    }
  }
}
