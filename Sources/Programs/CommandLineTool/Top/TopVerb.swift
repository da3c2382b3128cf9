internal import Glibc
internal import Platform
internal import ProgramKit

/// `top`: a cluster at a glance, again every second.
enum TopVerb {
  private static let periodMilliseconds = 1_000
  /// Looks over which rates are told.
  private static let looksMax = 6

  static let verb = Subcommand(
    "top", group: .node, summary: "Monitor a cluster live in the terminal",
    details: """
      Shows the nodes, the Raft leader, replication lag (LAG, in bundles), the final block
      height, request and write rates, latency, and health conditions with their remedies.
      Fails over if its node dies. Press q or Ctrl-C to quit. If the output is not a
      terminal, prints one sample after a second. Exits with 1 if no node responds.
      """,
    options: [APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, .output],
    examples: [
      Subcommand.Example("top", "the cluster in ./swarm"),
      Subcommand.Example("top --api 192.0.2.1:8001,192.0.2.2:8001", "a remote cluster"),
      Subcommand.Example("top -o json", "one sample, as JSON"),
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
      let due = SystemClock.milliseconds + periodMilliseconds
      if let look = try watch.look() {
        looks = looks.suffix(looksMax - 1) + [look]
        let (columns, rows) = terminal.size
        let lines = TopReport(looks).lines(console, columns: columns, rows: rows)
        terminal.show([lines[0] + "  q quits"] + lines.dropFirst())
      } else {
        terminal.show([console.colored("no node responds", .red) + "  q quits"])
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
      let left = max(0, min(100, due - SystemClock.milliseconds))
      if let key = terminal.key(milliseconds: left), Terminal.endKeys.contains(key) { return true }
      if let signal = signals.wait(milliseconds: 0), signal != SIGCHLD { return true }
    } while SystemClock.milliseconds < due
    return false
  }

  private static func printOnce(
    _ watch: inout ClusterWatch, _ arguments: ArgumentList, _ console: Console
  ) throws -> Int32 {
    // The first look finds the other nodes, whose rates count from the second one on.
    guard try watch.look() != nil, let first = try watch.look() else {
      throw WorkFailure("no node responds")
    }
    SystemClock.pause(milliseconds: periodMilliseconds)
    let report = TopReport([first] + [try watch.look()].compactMap(\.self))
    if arguments.wantsJSON {
      console.write(report.json)
    } else {
      for line in report.lines(console) { console.line(line) }
    }
    return ExitStatus.success
  }
}
