internal import NodeCore
internal import Primitives
internal import ScenarioLanguage

/// The checks after every episode.
extension SimulatedOperator {
  /// Makes every kind of write at every member and level. A write is retried only where a client
  /// would: when the node wrote nothing, or its process ended.
  func checkWrites() throws(Stopped) {
    var backlog = roster.members.flatMap { node in
      WriteKind.all.flatMap { kind in kind.levels.map { (kind: kind, level: $0, node: node) } }
    }
    var pending: [CheckedWrite] = []
    try wait(.writesSucceed, for: "every kind of write") {
      for write in pending {
        if case .failed(let reason) = write.state {
          world.report(.writesSucceed, write.node, "\(write.name) failed: \(reason)")
        } else if write.state == .rejected || write.isInterrupted {
          backlog.append((write.kind, write.level, write.node))
        }
      }
      pending.removeAll { $0.state != .waiting || $0.isInterrupted }
      for write in backlog where world.nodes[write.node].isAlive {
        pending.append(CheckedWrite(write.kind, level: write.level, at: write.node, in: world))
      }
      backlog.removeAll { world.nodes[$0.node].isAlive }
      return pending.first.map { ($0.node, "\($0.name) is not acknowledged") }
        ?? backlog.first.map { ($0.node, "the node is not running") }
    }
  }

  /// Waits for convergence, then reads every acknowledged write on every member.
  func checkReads() throws(Stopped) {
    try waitForConvergence()
    world.checkNoLostWrites()
    try wait(world.findUnreadable()?.checker ?? .convergence, for: "acknowledged writes") {
      world.findUnreadable()?.found
    }
    if world.violation != nil { throw Stopped() }
    for index in world.operations.acknowledged.indices {
      world.operations.acknowledged[index].node = nil
    }
  }

  func waitForConvergence() throws(Stopped) {
    try wait(.convergence, for: "all members to converge") { world.findDifference() }
  }
}
