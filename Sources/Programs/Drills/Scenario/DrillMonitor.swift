internal import Configuration
internal import Platform
internal import ProgramKit
internal import Synchronization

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
    var resting: Set<Int> = []
    var reigns: [Reign] = []
    var agreedAt: UInt64?
    var isOver = false
  }

  /// The time between two rounds, in milliseconds.
  private static let periodMilliseconds = 25

  private let shared: Shared
  private var thread: WorkerThread?

  private final class Shared: Sendable {
    let state = Mutex(State())
  }

  /// Starts asking.
  init(_ stage: DrillStage) {
    let shared = Shared()
    let nodes = stage.cluster.file.nodes.map { (id: $0.id, api: $0.api) }
    self.shared = shared
    thread = WorkerThread {
      let looks = nodes.map { (id: $0.id, look: APIClient(lookingAt: $0.api, milliseconds: 100)) }
      while !shared.state.withLock({ $0.isOver }) {
        DrillMonitor.look(at: looks, shared)
        MonotonicClock.pause(milliseconds: DrillMonitor.periodMilliseconds)
      }
    }
  }

  private static func look(at nodes: [(id: String, look: APIClient)], _ shared: Shared) {
    let resting = shared.state.withLock { $0.resting }
    let views = nodes.enumerated().map { index, node in
      (id: node.id, view: resting.contains(index) ? nil : ControlView(asking: node.look))
    }
    let now = MonotonicClock.nanoseconds
    shared.state.withLock { state in
      for (index, entry) in views.enumerated() {
        guard let view = entry.view, view.role == "leader" else { continue }
        if let last = state.reigns.lastIndex(where: { $0.node == index && $0.term == view.term }) {
          state.reigns[last].end = now
        } else {
          state.reigns.append(Reign(node: index, term: view.term, start: now, end: now))
        }
      }
      if ControlView.agree(views) { state.agreedAt = state.agreedAt ?? now }
    }
  }

  /// Leaves nodes alone that cannot answer: waiting for them would slow the look at the others.
  func rest(_ nodes: Set<Int>) { shared.state.withLock { $0.resting = nodes } }

  /// Forgets that the nodes agreed: what counts is when they do so again.
  func forgetAgreement() { shared.state.withLock { $0.agreedAt = nil } }

  /// When all nodes had one view, first since that was last forgotten.
  var agreedAt: UInt64? { shared.state.withLock { $0.agreedAt } }

  /// Who led when, in the order in which it was seen.
  var reigns: [Reign] { shared.state.withLock { $0.reigns } }

  /// Ends the thread.
  func stop() {
    shared.state.withLock { $0.isOver = true }
    thread?.join()
    thread = nil
  }
}
