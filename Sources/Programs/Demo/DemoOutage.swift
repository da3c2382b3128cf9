internal import Platform
internal import ProgramKit

/// One node's death and return in the midst of the work.
struct DemoOutage: Sendable {
  /// The node's number, from 1.
  let node: Int
  /// The question, from 1, that was being settled when the node was killed.
  let question: Int
  /// When it was killed, in milliseconds since the first question.
  let killedMilliseconds: Int
  /// From its death until it was started again, in milliseconds.
  let downMilliseconds: Int
  /// From its start until it was ready, in milliseconds.
  let readyMilliseconds: Int
  /// From its start until it had all that the others had at that moment, in milliseconds.
  let catchUpMilliseconds: Int
  /// How many bundles it missed.
  let bundlesMissed: Int64
  /// Answers acknowledged between its death and its start.
  let answersMeanwhile: Int
}

/// Kills a node, waits, starts it again, and watches it catch up.
struct DemoOutageDrill: Sendable {
  let settings: DemoSettings
  let nodes: DemoNodes
  let board: Monitor<DemoBoard>
  let startMilliseconds: Int
  let report: @Sendable (String) -> Void

  /// Runs the drill; returns `nil` when the demonstration ends before.
  func run() throws -> DemoOutage? {
    let victim = DemoSettings.victim
    let board = board
    let inspection = NodeInspection(nodes.endpoints, isCancelled: { board.value.isOver })
    guard awaitSettled(settings.killPlace) else { return nil }
    let last = try inspection.state(victim).frontier
    try nodes.kill(victim)
    let killed = SystemClock.milliseconds
    let before = board.value.acknowledged
    report("killed node-\(victim + 1) with SIGKILL; its agents fail over to the next node")
    guard awaitSettled(settings.restartPlace) else { return nil }
    let target = try inspection.state(0).frontier
    let missed = NodeState.missing(last, of: target)
    let meanwhile = board.value.acknowledged - before
    let started = SystemClock.milliseconds
    report(
      "restarting node-\(victim + 1) after \(started - killed) ms; it missed \(missed) "
        + "bundles")
    try nodes.start([victim])
    let ready = SystemClock.milliseconds
    var backoff = Backoff(milliseconds: DemoSettings.patienceMilliseconds)
    while NodeState.missing(try inspection.state(victim).frontier, of: target) > 0 {
      guard backoff.wait() else {
        throw WorkFailure("node-\(victim + 1) did not catch up in time")
      }
    }
    let level = SystemClock.milliseconds
    report("node-\(victim + 1) caught up \(level - started) ms after its restart")
    return DemoOutage(
      node: victim + 1, question: settings.killPlace + 1,
      killedMilliseconds: killed - startMilliseconds, downMilliseconds: started - killed,
      readyMilliseconds: ready - started, catchUpMilliseconds: level - started,
      bundlesMissed: missed, answersMeanwhile: meanwhile)
  }

  private func awaitSettled(_ count: Int) -> Bool {
    board.wait { state in state.isOver ? false : state.settled >= count ? true : nil }
  }
}
