internal import Configuration
internal import Platform
internal import ProgramKit
internal import Telemetry
internal import VirtualOS

/// A `drill` command, which injects faults into a temporary cluster and checks the resulting state.
protocol Drill: ParsedCommand {
  /// The size of the cluster.
  var nodes: Int { get }
  /// Changes the settings with which every node starts.
  func configure(_ settings: inout NodeSettings)
  /// Runs the drill on a cluster that is ready.
  func run(_ cluster: inout LocalCluster, _ context: DrillContext) throws -> DrillVerdict
  /// Formats the verdict as text.
  func text(of verdict: DrillVerdict, _ console: Console) -> String
}

extension Drill {
  func configure(_ settings: inout NodeSettings) {}

  func text(of verdict: DrillVerdict, _ console: Console) -> String {
    verdict.table.text(console) + verdict.facts(console) + verdict.conclusion(console)
  }

  static func subcommand(_ launcher: NodeLauncher) -> Subcommand {
    subcommand(adding: DrillContext.reportOptions + [DrillContext.directoryOption]) {
      drill, arguments, console in
      let report = try DrillReport(arguments)
      let verdict = try DrillContext.with(arguments, launcher, console) { context in
        try context.withCluster(of: drill.nodes, changing: drill.configure) {
          try drill.run(&$0, context)
        }
      }
      console.write(arguments, verdict.json, drill.text(of: verdict, console))
      if let path = arguments.value("json") { try Files.save(path, JSONLayout.bytes(verdict.json)) }
      report?.publish(
        String(help.name.trimmingPrefix("drill ")), isPassed: verdict.isPassed,
        failures: verdict.failures, metrics: verdict.metrics.json(of: ()), console)
      return verdict.isPassed ? ExitStatus.success : ExitStatus.failure
    }
  }
}

/// The directory, console and signals of a running drill.
struct DrillContext {
  static let reportOptions = [
    Option.value("json", "FILE", "also write the verdict to FILE as JSON"), DrillReport.option,
    .output,
  ]
  static let directoryOption = Option.value(
    "dir", letter: "d", "DIR", "working directory; must not exist yet (default: under /tmp)")

  /// The cluster's directory, which is removed after the drill.
  let directory: String
  let launcher: NodeLauncher
  let console: Console
  let signals: SignalWaiter
  /// The simulated operating system, if the drill runs in one.
  var kernel: VirtualKernel?

  /// Creates the directory, runs `body`, and removes the directory.
  static func with<Value>(
    _ arguments: ArgumentList, _ launcher: NodeLauncher, _ console: Console,
    _ body: (DrillContext) throws -> Value
  ) throws -> Value {
    let directory: String
    if let name = arguments.value("dir") {
      directory = try Files.absolute(name)
      // The directory must be new, because it is deleted at the end.
      try Files.makeNewDirectory(directory)
    } else {
      directory = try TemporaryDirectory.make("swarmoracle-drill")
    }
    defer { TemporaryDirectory.remove(directory, console) }
    var signals = SignalWaiter()
    signals.begin()
    return try body(
      DrillContext(directory: directory, launcher: launcher, console: console, signals: signals))
  }

  /// Starts a cluster with the same extra settings on every node, and calls `body` once it is
  /// ready. Kills all nodes on any error.
  func withCluster<Value>(
    of nodes: Int, changing change: (inout NodeSettings) -> Void = { _ in },
    _ body: (inout LocalCluster) throws -> Value
  ) throws -> Value {
    var cluster = try LocalCluster(
      creating: directory, count: nodes, logLevel: .info, launcher: launcher)
    try cluster.configure(change)
    do {
      try cluster.start(cluster.indices)
      try cluster.waitUntilReady(cluster.indices, withQuorum: true)
      return try body(&cluster)
    } catch {
      // Reload `cluster.json`: the drill may have restarted some nodes.
      try LocalCluster(opening: directory, launcher: launcher).killAll()
      throw error
    }
  }
}
