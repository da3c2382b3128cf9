internal import Platform
internal import ProgramKit

/// A thread that asks every node again and again how it sees the control plane.
final class DrillMonitor {
  /// A time in which a node said that it leads.
  struct Reign: Sendable {
    let node: Int
    let term: Int64
    let start: UInt64
    var end: UInt64
  }

  private struct State: Sendable {
    var serving: [Int]
    var removed: Set<Int> = []
    var reigns: [Reign] = []
    var agreedAt: UInt64?
  }

  /// The time between two rounds, in milliseconds.
  private static let periodMilliseconds = 25

  private let state: Monitor<State>
  private let threads = ThreadGroup()

  /// Starts asking.
  init(_ stage: DrillStage) {
    state = Monitor(State(serving: stage.serving))
    threads.start { [target = stage.target, state, threads] in
      let looks = target.ids.enumerated().map { (id: $1, look: target.manager($0, target.polling)) }
      while !threads.isCancelled {
        DrillMonitor.look(at: looks, state)
        SystemClock.pause(milliseconds: DrillMonitor.periodMilliseconds)
      }
    }
  }

  private static func look(at nodes: [(id: String, look: APIClient)], _ state: Monitor<State>) {
    let serving = state.value.serving
    let views = nodes.enumerated().map { index, node in
      (id: node.id, view: serving.contains(index) ? ControlView(asking: node.look) : nil)
    }
    let now = SystemClock.nanoseconds
    state.update { state in
      for (index, entry) in views.enumerated() {
        guard let view = entry.view, view.role == "leader" else { continue }
        if let last = state.reigns.lastIndex(where: { $0.node == index && $0.term == view.term }) {
          state.reigns[last].end = now
        } else {
          state.reigns.append(Reign(node: index, term: view.term, start: now, end: now))
        }
      }
      let members = views.indices.filter { !state.removed.contains($0) }.map { views[$0] }
      if ControlView.agree(members) { state.agreedAt = state.agreedAt ?? now }
    }
  }

  /// Polls only serving nodes from now on, since a timeout would delay the others. Agreement still
  /// needs those that are down or paused, but not those that were removed.
  func updateNodes(from stage: DrillStage) {
    state.update { ($0.serving, $0.removed) = (stage.serving, stage.removed) }
  }

  /// Forgets that the nodes agreed: what counts is when they do so again.
  func forgetAgreement() { state.update { $0.agreedAt = nil } }

  /// When all nodes had one view, first since that was last forgotten.
  var agreedAt: UInt64? { state.value.agreedAt }

  /// Who led when, in the order in which it was seen.
  var reigns: [Reign] { state.value.reigns }

  /// Ends the thread.
  func stop() { threads.stop() }
}
