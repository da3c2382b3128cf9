internal import Platform
internal import ProgramKit
internal import ScenarioKit

/// A thread that polls every node's view of the control plane.
///
/// While all agree and no link is disrupted, only the leader is polled: it would hear of any
/// election. Polling all nodes would be a third of the work of a simulation with little load.
final class DrillMonitor {
  /// An interval during which a node reported itself as leader.
  struct LeaderInterval: Sendable {
    let node: Int
    let term: Int64
    let start: UInt64
    var end: UInt64
  }

  private struct State: Sendable {
    var serving: [Int]
    var removed: Set<Int> = []
    var leaderIntervals: [LeaderInterval] = []
    var agreedAt: UInt64?
    var areLinksDisrupted = false
    /// The index in `leaderIntervals` of the undisputed leader.
    var steadyInterval: Int?
  }

  /// The polling interval.
  private static let intervalMilliseconds = 25

  private let state: Monitor<State>
  private let threads = ThreadGroup()

  /// Starts polling.
  init(_ injector: FaultInjector) {
    state = Monitor(State(serving: injector.serving))
    threads.start { [target = injector.target, state, threads] in
      let probes = target.ids.enumerated().map {
        (id: $1, probe: target.operatorClient($0, target.polling))
      }
      while !threads.isCancelled {
        if !DrillMonitor.confirmLeader(among: probes, state) {
          DrillMonitor.probe(at: probes, state)
        }
        SystemClock.pause(milliseconds: DrillMonitor.intervalMilliseconds)
      }
    }
  }

  /// Extends the interval of the undisputed leader; false if there is none, or no longer.
  private static func confirmLeader(
    among nodes: [(id: String, probe: APIClient)], _ state: Monitor<State>
  ) -> Bool {
    let known = state.value
    guard let index = known.steadyInterval else { return false }
    let leader = known.leaderIntervals[index]
    guard let view = ControlView(querying: nodes[leader.node].probe), view.role == "leader",
      view.term == leader.term
    else { return false }
    let now = SystemClock.nanoseconds
    state.update { $0.leaderIntervals[index].end = now }
    return true
  }

  private static func probe(at nodes: [(id: String, probe: APIClient)], _ state: Monitor<State>) {
    let serving = state.value.serving
    let views = nodes.enumerated().map { index, node in
      (id: node.id, view: serving.contains(index) ? ControlView(querying: node.probe) : nil)
    }
    let now = SystemClock.nanoseconds
    state.update { state in
      for (index, entry) in views.enumerated() {
        guard let view = entry.view, view.role == "leader" else { continue }
        if let last = state.leaderIntervals.lastIndex(where: {
          $0.node == index && $0.term == view.term
        }) {
          state.leaderIntervals[last].end = now
        } else {
          state.leaderIntervals.append(
            LeaderInterval(node: index, term: view.term, start: now, end: now))
        }
      }
      let members = views.indices.filter { !state.removed.contains($0) }.map { views[$0] }
      state.steadyInterval = nil
      guard ControlView.agree(members) else { return }
      state.agreedAt = state.agreedAt ?? now
      guard !state.areLinksDisrupted, let term = members.first?.view?.term else { return }
      state.steadyInterval = state.leaderIntervals.lastIndex { $0.term == term }
    }
  }

  /// Restricts polling to serving nodes, since a timeout would delay the other polls. Agreement
  /// still requires down and paused nodes, but not removed ones.
  func updateNodes(from injector: FaultInjector) {
    state.update {
      $0.steadyInterval = nil
      $0.areLinksDisrupted = injector.links.isDisrupted
      $0.serving = injector.serving
      $0.removed = injector.nonMembers
    }
  }

  /// Clears the agreement time, so that the next agreement is measured.
  func resetAgreement() {
    state.update {
      $0.agreedAt = nil
      $0.steadyInterval = nil
    }
  }

  /// The first time since the last reset at which all nodes had the same view.
  var agreedAt: UInt64? { state.value.agreedAt }

  /// The leadership intervals, in order of observation.
  var leaderIntervals: [LeaderInterval] { state.value.leaderIntervals }

  /// Stops the thread.
  func stop() { threads.stop() }
}
