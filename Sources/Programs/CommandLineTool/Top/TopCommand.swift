internal import Glibc
internal import Platform
internal import ProgramKit

/// The `top` command: a cluster overview that refreshes every second.
enum TopCommand {
  private static let refreshMilliseconds = 1_000
  /// The number of samples over which rates are computed.
  private static let samplesMax = 6

  static let command = Subcommand(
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
    var poller = ClusterPoller(
      try APIOptions.endpoints(arguments), credentials: try APIOptions.credentials(arguments))
    guard !arguments.wantsJSON, let terminal = Terminal(console) else {
      return try printOnce(&poller, arguments, console)
    }
    defer { terminal.restore() }
    var signals = SignalWaiter()
    signals.begin()
    var samples: [ClusterSample] = []
    repeat {
      let due = SystemClock.milliseconds + refreshMilliseconds
      if let sample = try poller.sample() {
        samples = samples.suffix(samplesMax - 1) + [sample]
        let (columns, rows) = terminal.size
        let lines = TopReport(samples).lines(console, columns: columns, rows: rows)
        terminal.show([lines[0] + "  q quits"] + lines.dropFirst())
      } else {
        terminal.show([console.colored("no node responds", .red) + "  q quits"])
      }
      // The terminal may have been closed.
      try console.checkWritten()
      if waitForQuit(before: due, terminal, signals) { return ExitStatus.success }
    } while true
  }

  /// Waits until the next refresh; returns true if a quit key or a signal arrives first.
  private static func waitForQuit(
    before due: Int, _ terminal: Terminal, _ signals: SignalWaiter
  ) -> Bool {
    repeat {
      let timeout = max(0, min(100, due - SystemClock.milliseconds))
      if let key = terminal.key(milliseconds: timeout), Terminal.quitKeys.contains(key) {
        return true
      }
      if let signal = signals.wait(milliseconds: 0), signal != SIGCHLD { return true }
    } while SystemClock.milliseconds < due
    return false
  }

  private static func printOnce(
    _ poller: inout ClusterPoller, _ arguments: ArgumentList, _ console: Console
  ) throws -> Int32 {
    // The first sample discovers the other nodes, so their rates start at the second.
    guard try poller.sample() != nil, let first = try poller.sample() else {
      throw WorkFailure("no node responds")
    }
    SystemClock.pause(milliseconds: refreshMilliseconds)
    let report = TopReport([first] + [try poller.sample()].compactMap(\.self))
    if arguments.wantsJSON {
      console.write(report.json)
    } else {
      for line in report.lines(console) { console.line(line) }
    }
    return ExitStatus.success
  }
}
