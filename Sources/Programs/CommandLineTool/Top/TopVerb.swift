internal import Glibc
internal import ProgramKit

/// `top`: a cluster at a glance, again every second.
enum TopVerb {
  private static let periodMilliseconds = 1_000
  /// Looks over which rates are told.
  private static let looksMax = 6

  static let verb = Verb(
    "top", group: .node, summary: "Watch a cluster live in a terminal",
    details: """
      Shows its nodes, who leads, how far each is behind, what is final, requests and
      writes per second, how long they take, and troubles with what helps. When the node
      that is asked dies, another one is. LAG counts bundles that a node lacks. q or
      Ctrl-C ends it. Prints once, after a second, when the output is no terminal. Exit
      status 1 when no node answers.
      """,
    options: [APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, .output],
    examples: [
      Verb.Example("top", "the cluster of ./swarm"),
      Verb.Example("top --api 192.0.2.1:8001,192.0.2.2:8001", "another one"),
      Verb.Example("top -o json", "once, for programs"),
    ]
  ) { arguments, console in
    var watch = ClusterWatch(
      try APIOptions.endpoints(arguments), credentials: try APIOptions.credentials(arguments))
    guard !arguments.wantsJSON, let terminal = Terminal(console) else {
      return try printOnce(&watch, arguments, console)
    }
    defer { terminal.restore() }
    var signals = SignalWait()
    signals.begin()
    var looks: [ClusterLook] = []
    repeat {
      let due = MonotonicClock.milliseconds + periodMilliseconds
      if let look = try watch.look() {
        looks = looks.suffix(looksMax - 1) + [look]
        let (columns, rows) = terminal.size
        let lines = TopReport(looks).lines(console, columns: columns, rows: rows)
        terminal.show([lines[0] + "  q ends this"] + lines.dropFirst())
      } else {
        terminal.show([console.colored("no node answers", .red) + "  q ends this"])
      }
      // Whoever watched may have gone away.
      try console.checkWritten()
      if isEnded(before: due, terminal, signals) { return ExitStatus.success }
    } while true
  }

  /// Waits until it is time to look again; true when somebody has had enough.
  private static func isEnded(
    before due: Int, _ terminal: Terminal, _ signals: SignalWait
  ) -> Bool {
    repeat {
      let left = max(0, min(100, due - MonotonicClock.milliseconds))
      if let key = terminal.key(milliseconds: left), Terminal.endKeys.contains(key) { return true }
      if let signal = signals.wait(milliseconds: 0), signal != SIGCHLD { return true }
    } while MonotonicClock.milliseconds < due
    return false
  }

  private static func printOnce(
    _ watch: inout ClusterWatch, _ arguments: ArgumentList, _ console: Console
  ) throws -> Int32 {
    // The first look finds the other nodes, whose rates count from the second one on.
    guard try watch.look() != nil, let first = try watch.look() else {
      throw WorkFailure("no node answers")
    }
    MonotonicClock.pause(milliseconds: periodMilliseconds)
    let report = TopReport([first] + [try watch.look()].compactMap(\.self))
    if arguments.wantsJSON {
      console.write(report.json)
    } else {
      for line in report.lines(console) { console.line(line) }
    }
    return ExitStatus.success
  }
}
