internal import AgentService
internal import CausalClocks
internal import CoreKit
internal import NodeCore
internal import RaftCore
internal import Reactor
package import ServiceKit
internal import ServiceNotices
internal import SwarmRuntime

/// Status notifications to the service manager.
extension NodeHost {
  /// The time after which a responsive node counts as started even if it is not ready, as with a
  /// full disk, which a restart would not fix.
  private static let startMillisecondsMax: UInt64 = 60_000

  /// Hands the notifications over to the event loop, which is about to run.
  func attachServiceManager() {
    guard let service else { return }
    service.attach(loop)
    // The first iteration is also when agents get their first responses.
    loop.schedule(at: loop.now()) { [unowned self] in notifyServiceManager() }
  }

  /// Reports changes in readiness (`/ready` returns 200) and in the status line.
  func notifyServiceManager() {
    guard let service else { return }
    let conditions = conditions
    let now = withMachine { $0.time.time(at: Moment(of: loop)) }
    service.report(
      isReady: conditions.blockers.isEmpty
        || now > startedMilliseconds + NodeHost.startMillisecondsMax,
      status: ServiceStatus.text(
        conditions, isLeader: withMachine { $0.control.raft.isLeader },
        isWritingSnapshot: main.isWritingSnapshot))
  }
}

/// The one-line status of a running node. It omits numbers, which would change every second.
package enum ServiceStatus {
  /// Describes a node by its health conditions, role and background work.
  package static func text(
    _ conditions: [ConditionReport], isLeader: Bool, isWritingSnapshot: Bool
  ) -> String {
    func meanings(_ conditions: [ConditionReport]) -> String {
      conditions.map { "\($0.condition.meaning)" }.joined(separator: "; ")
    }
    guard conditions.blockers.isEmpty else {
      return "not serving: \(meanings(conditions.blockers))"
    }
    var text = isLeader ? "serving as leader" : "serving"
    if isWritingSnapshot { text += ", writing a snapshot" }
    return conditions.isEmpty ? text : "\(text), but: \(meanings(conditions))"
  }
}
