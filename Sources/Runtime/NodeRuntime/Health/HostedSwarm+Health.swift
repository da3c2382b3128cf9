internal import HandlerKit
internal import AgentService
internal import AgentAPI
internal import Telemetry
internal import Primitives
internal import CoreKit
internal import NodeCore
internal import ServiceKit
internal import SwarmRuntime

/// The health check of a swarm. The check of `main` also covers the node's conditions.
extension HostedSwarm {
  /// Conditions that are logged where they begin.
  private static let loggedElsewhere: [HealthCondition] = [.diskFull, .stopping, .repairing]
  /// Conditions that are a normal part of a start.
  private static let startupConditions: [HealthCondition] = [
    .catchingUp, .memoriesBehind, .swarmsBehind, .upgrading,
  ]

  var conditions: [ConditionReport] {
    checkHealth()
    return lastConditions
  }

  /// The conditions as of the last check.
  var lastConditions: [ConditionReport] { debouncer.active }

  /// Checks the health conditions, unless the last check is fresh, and logs the changes.
  func checkHealth(force: Bool = false) {
    let now = node.moment.instant
    let wasFull = lastConditions.contains { $0.condition == .diskFull }
    if !force, node.isDiskFull == wasFull, let healthCheckedAt,
      now.since(healthCheckedAt) < HealthMonitor.freshness
    {
      return
    }
    healthCheckedAt = now
    // A removed node reaches no peer, which is expected and raises no further conditions.
    let isMember = !node.isRemoved
    var findings =
      (tenant?.environmentConditions ?? node.environmentConditions)
      + swarm.conditions(isMember: isMember)
    if isLost { findings.append((.copyLost, nil)) }
    api?.service.shared.isLost = isLost
    if isMember, swarm.isOpen { addReadinessConditions(to: &findings) }
    for change in debouncer.update(findings, at: now, milliseconds: wallMilliseconds) {
      switch change {
      case .began(let report) where !Self.loggedElsewhere.contains(report.condition):
        logger.logCondition(
          report.condition, report.reason,
          at: Self.startupConditions.contains(report.condition) ? .info : nil
        )
      case .ended(let condition) where !Self.loggedElsewhere.contains(condition):
        logger.logEnd(of: condition)
      case .began, .ended: break
      }
    }
  }

  /// Adds the readiness conditions. Each is present until the node has ruled it out, so their
  /// absence means that it is safe to take down the next node.
  private func addReadinessConditions(to findings: inout [ConditionFinding]) {
    var tracker = catchUp
    let now = node.moment.instant
    let lag = node.withMachine { tracker.check(at: $0, now: now) }
    catchUp = tracker
    // A swarm that has caught up needs no leader.
    if lag == .raftLog, tenant != nil { findings.append((.noLeader, nil)) }
    let isExplained = lastConditions.contains { report in
      [.noQuorum, .noLeader, .alone].contains(report.condition)
        && findings.contains { $0.condition == report.condition }
    }
    if let lag, !isExplained { findings.append((.catchingUp, Self.reason(for: lag))) }
    findings += swarm.memoryConditions
  }

  private static func reason(for lag: CatchUpTracker.Lag) -> String {
    switch lag {
    case .raftLog: "this node has not applied all that the Raft leader has committed"
    case .peers(let reported, let needed):
      "\(reported) other voters have reported their lanes, and \(needed) are required to cover "
        + "every quorum write"
    case .lanes: "this node is fetching and applying bundles from its peers"
    case .raftRole: "this node does not have its role in the Raft configuration yet"
    }
  }
}
