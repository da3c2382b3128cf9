internal import Platform
internal import Configuration
internal import Glibc
internal import ProgramKit
internal import Telemetry

/// A `drill` command: faults injected into a temporary cluster, and the checks of what is left.
protocol Drill: ParsedCommand {
  /// The size of the cluster.
  var nodes: Int { get }
  /// Changes the settings with which every node starts.
  func change(_ settings: inout NodeSettings)
  /// Carries it out on nodes that are ready.
  func run(_ cluster: inout LocalCluster, _ ground: DrillGround) throws -> DrillVerdict
  /// Lays the verdict out for people.
  func text(of verdict: DrillVerdict, _ console: Console) -> String
}

extension Drill {
  func change(_ settings: inout NodeSettings) {}

  func text(of verdict: DrillVerdict, _ console: Console) -> String {
    verdict.table.text(console) + verdict.facts(console) + verdict.conclusion(console)
  }

  static func subcommand(_ launcher: NodeLauncher) -> Subcommand {
    subcommand(adding: DrillGround.reportOptions + [DrillGround.directoryOption]) {
      drill, arguments, console in
      let report = try DrillReport(arguments)
      let verdict = try DrillGround.with(arguments, launcher, console) { ground in
        try ground.withCluster(of: drill.nodes, changing: drill.change) {
          try drill.run(&$0, ground)
        }
      }
      console.write(drill.text(of: verdict, console))
      if let path = arguments.value("json") { try Files.save(path, JSONLayout.bytes(verdict.json)) }
      report?.tell(
        String(help.name.trimmingPrefix("drill ")), isPassed: verdict.isPassed,
        failures: verdict.failures, figures: verdict.figures.json(of: ()), console)
      return verdict.isPassed ? ExitStatus.success : ExitStatus.failure
    }
  }
}

/// The directory, console and signals of a running drill.
struct DrillGround {
  static let reportOptions = [
    Option.value("json", "FILE", "also write the verdict to FILE as JSON"), DrillReport.option,
  ]
  static let directoryOption = Option.value(
    "dir", letter: "d", "DIR", "working directory; must not exist yet (default: under /tmp)")

  /// The cluster's directory, which goes away with the drill.
  let directory: String
  let launcher: NodeLauncher
  let console: Console
  let signals: SignalWait

  /// Makes the directory for as long as a body runs.
  static func with<Value>(
    _ arguments: ArgumentList, _ launcher: NodeLauncher, _ console: Console,
    _ body: (DrillGround) throws -> Value
  ) throws -> Value {
    let directory: String
    if let name = arguments.value("dir") {
      directory = try Files.absolute(name)
      // What is removed at the end must be what was made here.
      guard mkdir(directory, 0o700) == 0 else {
        throw IOError("make directory", directory, code: errno)
      }
    } else {
      directory = try TemporaryDirectory.make("swarmoracle-drill")
    }
    defer { TemporaryDirectory.remove(directory, console) }
    var signals = SignalWait()
    signals.begin()
    return try body(
      DrillGround(directory: directory, launcher: launcher, console: console, signals: signals))
  }

  /// Starts a cluster whose nodes all have the same further settings, and hands it over when they
  /// are ready; whatever goes wrong, none is left running.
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
      // As `cluster.json` has them: the drill may have started some again.
      try LocalCluster(opening: directory, launcher: launcher).killAll()
      throw error
    }
  }
}
