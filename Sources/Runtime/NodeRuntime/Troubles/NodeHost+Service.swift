internal import AgentService
internal import CausalClocks
internal import CoreKit
internal import NodeCore
internal import RaftCore
internal import Reactor
package import ServiceKit
internal import ServiceNotices
internal import SwarmRuntime

/// Telling whoever has started the node as a service how it is.
extension NodeHost {
  /// After so long a node that answers counts as started although it cannot serve, as with a full
  /// disk, which no new start would mend.
  private static let startMillisecondsMax: UInt64 = 60_000

  /// Lets the loop, which is about to run, speak for the node.
  func informService() {
    guard let service else { return }
    service.attach(loop)
    // Agents get their first answers in the first turn, too.
    loop.schedule(at: loop.now()) { [unowned self] in tellService() }
  }

  /// Tells what is new: that `/ready` answers 200, and what the node does.
  func tellService() {
    guard let service else { return }
    let troubles = troubles
    let now = ask { $0.time.time(at: Moment(of: loop)) }
    service.report(
      isReady: troubles.blockers.isEmpty
        || now > startedMilliseconds + NodeHost.startMillisecondsMax,
      status: ServiceStatus.text(
        troubles, isLeader: ask { $0.control.raft.isLeader },
        isWritingSnapshot: main.isWritingSnapshot))
  }
}

/// What a node that runs does, in one line. It has no figures, which would change every second.
package enum ServiceStatus {
  /// Describes a node by its troubles and by what it does beside serving.
  package static func text(
    _ troubles: [ConditionReport], isLeader: Bool, isWritingSnapshot: Bool
  ) -> String {
    func meanings(_ troubles: [ConditionReport]) -> String {
      troubles.map { "\($0.condition.meaning)" }.joined(separator: "; ")
    }
    guard troubles.blockers.isEmpty else {
      return "not serving: \(meanings(troubles.blockers))"
    }
    var text = isLeader ? "serving as leader" : "serving"
    if isWritingSnapshot { text += ", writing a snapshot" }
    return troubles.isEmpty ? text : "\(text), but: \(meanings(troubles))"
  }
}
