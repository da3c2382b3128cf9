internal import Configuration
internal import Platform
internal import ProgramKit

/// `cluster logs`: the logs of a local cluster's nodes.
enum ClusterLogs {
  private static let pollMilliseconds = 200

  static func command(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "cluster logs", group: .cluster, summary: "Print the log of one node or of all nodes",
      usage: "[NODE]",
      details: """
        Reads node.log in each node's directory. Without NODE, merges the logs by time and
        prefixes each line with the node's name. For a systemd service, use journalctl.
        """,
      options: [
        ClusterCommands.directoryOption,
        .flag("follow", letter: "f", "print new lines until Ctrl-C"),
        .value("lines", letter: "n", "N", "print the last N lines (default: 50)"),
      ], positionalMax: 1,
      examples: [
        Subcommand.Example("cluster logs node-2", "the end of one log"),
        Subcommand.Example("cluster logs --follow --lines 0", "new lines from all nodes"),
      ]
    ) { arguments, console in
      let count = try arguments.integer("lines", in: 0...1_000_000, default: 50)
      let cluster = try ClusterFaultCommands.open(arguments, launcher)
      let selectedNode = try arguments.positional.first.map { try cluster.node(named: $0) }
      let nodes = selectedNode.map { [$0] } ?? cluster.file.nodes
      let width = nodes.map(\.name.count).max() ?? 0
      let labels = nodes.map { selectedNode == nil ? $0.name.padded(to: width) + "  " : "" }
      var logs = nodes.map { LogTail(Files.resolve(LocalCluster.logName, in: $0.dir)) }
      guard arguments.has("follow") || logs.contains(where: { Files.exists($0.path) }) else {
        throw WorkFailure("\(logs[0].path) does not exist: the node has not run on this host")
      }
      var lines = merged(try logs.indices.map { try logs[$0].last(count) }, labels).suffix(count)
      while true {
        if !lines.isEmpty { console.write(lines.map { $0 + "\n" }.joined()) }
        try console.checkWritten()
        guard arguments.has("follow") else { return ExitStatus.success }
        if lines.isEmpty { SystemClock.pause(milliseconds: pollMilliseconds) }
        lines = merged(try logs.indices.map { try logs[$0].next() }, labels)[...]
      }
    }
  }

  /// Sorts by timestamp; a line without one, as in a backtrace, stays after its predecessor.
  private static func merged(_ logs: [[String]], _ labels: [String]) -> [String] {
    var entries: [(time: Substring, index: Int, text: String)] = []
    for (label, lines) in zip(labels, logs) {
      var time: Substring = ""
      for line in lines {
        let start = line.prefix(40).drop { !$0.isNumber }.prefix(24)
        if start.count == 24, start.hasSuffix("Z") { time = max(time, start) }
        entries.append((time, entries.count, label + ScreenText.sanitized(line)))
      }
    }
    return entries.sorted { ($0.time, $0.index) < ($1.time, $1.index) }.map(\.text)
  }
}
