internal import Platform
internal import ProgramKit

/// The measurements of one node's crash and restart under load.
struct DemoOutage: Sendable {
  /// The node's number, from 1.
  let node: Int
  /// The question, from 1, that was being settled when the node was killed.
  let question: Int
  /// The time of the kill, relative to the first question.
  let killedMilliseconds: Int
  /// From the kill to the restart.
  let downMilliseconds: Int
  /// From the restart until it was ready.
  let readyMilliseconds: Int
  /// From the restart until it reached the frontier that the others had at the restart.
  let catchUpMilliseconds: Int
  let bundlesMissed: Int64
  /// Answers acknowledged between the kill and the restart.
  let answersDuringOutage: Int
}

/// A drill that kills a node, restarts it later, and waits for it to catch up.
struct DemoOutageDrill: Sendable {
  let settings: DemoSettings
  let nodes: DemoNodes
  let sharedState: Monitor<DemoState>
  let startMilliseconds: Int
  let report: @Sendable (String) -> Void

  /// Runs the drill; returns `nil` if the demo stops early.
  func run() throws -> DemoOutage? {
    let victim = DemoSettings.victim
    let sharedState = sharedState
    let inspection = NodeInspection(nodes.endpoints, isCancelled: { sharedState.value.shouldStop })
    guard awaitSettled(settings.killIndex) else { return nil }
    let victimFrontier = try inspection.state(victim).frontier
    try nodes.kill(victim)
    let killTime = SystemClock.milliseconds
    let answersBefore = sharedState.value.acknowledged
    report("killed node-\(victim + 1) with SIGKILL; its agents fail over to the next node")
    guard awaitSettled(settings.restartIndex) else { return nil }
    let target = try inspection.state(0).frontier
    let missed = NodeState.missing(victimFrontier, of: target)
    let duringOutage = sharedState.value.acknowledged - answersBefore
    let restart = SystemClock.milliseconds
    report(
      "restarting node-\(victim + 1) after \(restart - killTime) ms; it missed \(missed) "
        + "bundles")
    try nodes.start([victim])
    let readyTime = SystemClock.milliseconds
    var backoff = Backoff(milliseconds: DemoSettings.timeoutMilliseconds)
    while NodeState.missing(try inspection.state(victim).frontier, of: target) > 0 {
      guard backoff.wait() else {
        throw WorkFailure("node-\(victim + 1) did not catch up in time")
      }
    }
    let caughtUp = SystemClock.milliseconds
    report("node-\(victim + 1) caught up \(caughtUp - restart) ms after its restart")
    return DemoOutage(
      node: victim + 1, question: settings.killIndex + 1,
      killedMilliseconds: killTime - startMilliseconds, downMilliseconds: restart - killTime,
      readyMilliseconds: readyTime - restart, catchUpMilliseconds: caughtUp - restart,
      bundlesMissed: missed, answersDuringOutage: duringOutage)
  }

  private func awaitSettled(_ count: Int) -> Bool {
    sharedState.wait { state in
      if state.shouldStop { return false }
      return state.settledCount >= count ? true : nil
    }
  }
}
