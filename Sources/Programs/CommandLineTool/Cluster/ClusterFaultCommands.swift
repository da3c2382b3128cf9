internal import Configuration
internal import Glibc
internal import Platform
package import Primitives
internal import ProgramKit

/// The commands that inject faults into a cluster.
package enum ClusterFaultCommands {
  static func all(_ launcher: NodeLauncher) -> [Subcommand] {
    [
      partition(launcher), slow(launcher), heal(launcher), pause(launcher), resume(launcher),

    ]
  }

  // MARK: Processes

  private static func pause(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "cluster pause", group: .cluster, summary: "Pause a node (SIGSTOP)", usage: "NODE",
      details: "With --for, the command waits and then resumes the node, even after Ctrl-C.",
      options: [
        ClusterCommands.directoryOption,
        .value("for", "TIME", "resume after this time, such as 5s (default: at cluster resume)"),
      ], positionalMax: 1,
      examples: [Subcommand.Example("cluster pause 2 --for 5s", "simulate a long stall")]
    ) { arguments, console in
      let length = try arguments.value("for").map { try duration($0, "--for") }
      var signals = SignalWaiter()
      if length != nil { signals.begin() }
      let (cluster, index) = try openNode(arguments, launcher)
      guard try cluster.process(index).send(SIGSTOP) else {
        console.error("node-\(index) is not running")
        return ExitStatus.failure
      }
      console.line("node-\(index) paused")
      guard let length else { return ExitStatus.success }
      let deadline = SystemClock.milliseconds + Int(length.nanoseconds / 1_000_000)
      while true {
        let remaining = deadline - SystemClock.milliseconds
        guard remaining > 0 else { break }
        if let signal = signals.wait(milliseconds: remaining), signal != SIGCHLD { break }
      }
      try cluster.process(index).send(SIGCONT)
      console.line("node-\(index) resumed")
      return ExitStatus.success
    }
  }

  private static func resume(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "cluster resume", group: .cluster, summary: "Resume a node (SIGCONT)", usage: "NODE",
      options: [ClusterCommands.directoryOption], positionalMax: 1,
      examples: [Subcommand.Example("cluster resume 2", "after cluster pause 2")]
    ) { arguments, console in
      let (cluster, index) = try openNode(arguments, launcher)
      guard try cluster.process(index).send(SIGCONT) else {
        console.error("node-\(index) is not running")
        return ExitStatus.failure
      }
      console.line("node-\(index) resumed")
      return ExitStatus.success
    }
  }

  // MARK: Arguments

  static func open(_ arguments: ArgumentList, _ launcher: NodeLauncher) throws
    -> LocalCluster
  {
    try LocalCluster(
      opening: arguments.value("dir") ?? LocalCluster.defaultDirectory, launcher: launcher)
  }

  private static func openNode(_ arguments: ArgumentList, _ launcher: NodeLauncher) throws
    -> (LocalCluster, Int)
  {
    let text = try arguments.argument(0, "NODE")
    try LocalCluster.nodeNumber(text)
    let cluster = try open(arguments, launcher)
    return (cluster, try cluster.node(named: text).index)
  }

  /// Parses `1,2/3,4,5` into groups of zero-based node indices.
  package static func groups(
    _ text: String, count: Int, index: ((String) throws -> Int)? = nil
  ) throws -> [[Int]] {
    var seen: Set<Int> = []
    let groups = try text.split(separator: "/", omittingEmptySubsequences: false).map { group in
      try group.split(separator: ",", omittingEmptySubsequences: false).map { word in
        let node =
          try index?(String(word))
          ?? ArgumentList.integer(String(word), "a node in GROUPS", in: 1...count)
        guard seen.insert(node).inserted else {
          throw UsageError("node-\(node) appears twice in GROUPS")
        }
        return node - 1
      }
    }
    guard groups.count > 1 else {
      throw UsageError("GROUPS requires two or more groups separated by slashes, such as 1,2/3,4,5")
    }
    return groups
  }

  /// Parses a duration such as `50ms`, `5s` or `200us`, up to an hour.
  package static func duration(_ text: String, _ name: String) throws -> TimeSpan {
    let digits = text.prefix { $0.isASCII && $0.isNumber }
    let units: [(String, UInt64)] = [("us", 1_000), ("ms", 1_000_000), ("s", 1_000_000_000)]
    guard let count = UInt64(digits), count <= 3_600_000_000,
      let unit = units.first(where: { $0.0 == text[digits.endIndex...] })?.1,
      count * unit <= 3_600_000_000_000
    else {
      throw UsageError(
        "\(name) is '\(text)': expected a duration such as 50ms or 5s, up to an hour")
    }
    return TimeSpan(nanoseconds: count * unit)
  }

  /// Parses a percentage such as `5%` into millionths.
  package static func fraction(_ text: String, _ name: String) throws -> UInt64 {
    guard text.hasSuffix("%"), let percent = UInt64(text.dropLast()), percent <= 100 else {
      throw UsageError("\(name) is '\(text)': expected a percentage from 0% to 100%")
    }
    return percent * 10_000
  }
}
