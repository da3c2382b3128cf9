internal import Platform
internal import Configuration
internal import Database
internal import JSONText
internal import LoadKit
internal import ProgramKit
internal import Telemetry

/// A `bench` command: a measurement of throughput, latency or resource use.
protocol Benchmark: ParsedCommand {
  /// Measures, prints the report and returns the exit status.
  func run(_ context: BenchContext) throws -> Int32
}

extension Benchmark {
  static func subcommand(_ launcher: NodeLauncher, adding more: [Option] = []) -> Subcommand {
    subcommand(adding: more) { benchmark, arguments, console in
      let delays = try Delays(arguments)
      try delays.begin(arguments, console)
      do {
        return try benchmark.run(
          BenchContext(arguments: arguments, launcher: launcher, console: console, delays: delays))
      } catch let end as BenchContext.Interrupted {
        return 128 + end.signal
      }
    }
  }
}

/// A benchmark that runs on one cluster and prints JSON.
protocol ClusterBenchmark: Benchmark {
  var nodes: Int { get }
  var relation: ProcessLaunch.Relation { get }
  /// Returns the report, which includes `sync`, the fields for the disk's fsync latency.
  func measure(_ cluster: LocalCluster, sync: JSONValue, _ console: Console) throws -> JSONValue
}

extension ClusterBenchmark {
  var relation: ProcessLaunch.Relation { .session }

  func run(_ context: BenchContext) throws -> Int32 {
    var context = context
    context.launcher.relation = relation
    let sync = DiskSync.fields.json(of: try DiskSync.measure(context.console)).appending(
      context.delays.json)
    context.console.write(
      try context.withCluster(of: nodes) { [context] in try measure($0, sync: sync, context.console)
      })
    return ExitStatus.success
  }
}

/// The command line, the console and the temporary clusters of a benchmark.
struct BenchContext: Sendable {
  /// The error thrown when a signal interrupts a measurement.
  fileprivate struct Interrupted: Error { let signal: Int32 }

  static let encrypt = Option.flag("encrypt", "encrypt the nodes at rest")

  let arguments: ArgumentList
  var launcher: NodeLauncher
  let console: Console
  let delays: Delays
  /// Changes the settings with which every node starts.
  var configure: @Sendable (inout NodeSettings) -> Void = { _ in }

  /// Returns a context whose nodes run `program`, if there is one.
  func running(_ program: String?) -> BenchContext {
    guard let program else { return self }
    var context = self
    context.launcher = NodeLauncher(program: program, arguments: launcher.arguments)
    return context
  }

  /// Prints a report in the format that the command line asks for.
  func report(_ json: JSONValue, _ text: String) {
    console.write(
      arguments, delays.isEmpty ? json : json.appending(delays.json), text + delays.text)
  }

  /// Starts nodes, waits until they agree on leader and membership, and measures. The nodes are
  /// stopped afterwards, even after Ctrl-C.
  func withCluster<Value: Sendable>(
    of nodes: Int, _ measure: @escaping @Sendable (LocalCluster) throws -> Value
  ) throws -> Value {
    var signals = SignalWaiter()
    signals.begin()
    return try TemporaryDirectory.with("swarmoracle-bench", console) { directory in
      var cluster = try LocalCluster(
        creating: Files.resolve("cluster", in: directory), count: nodes, logLevel: .warning,
        masterKeyFile: arguments.has("encrypt") ? LocalCluster.masterKeyFile : nil,
        launcher: launcher)
      try cluster.configure(configure)
      let clusterDirectory = cluster.directory
      defer { end(clusterDirectory) { try $0.stop($0.running) } }
      try cluster.start(cluster.indices)
      try cluster.waitUntilReady(cluster.indices)
      try cluster.waitForView()
      try delays.apply(to: cluster)
      let (result, signal) = signals.during({ [cluster] in try measure(cluster) }) {
        console.error("\nstopping everything …")
        StopRequest.request()
        // Killing the nodes aborts the measurement.
        end(clusterDirectory) { try $0.killAll() }
      }
      if let signal { throw Interrupted(signal: signal) }
      return try result.get()
    }
  }

  /// Stops the nodes listed in `cluster.json`, which is reread because the measurement may have
  /// restarted some.
  private func end(_ directory: String, _ stop: (LocalCluster) throws -> Void) {
    do {
      try stop(try LocalCluster(opening: directory, launcher: launcher))
    } catch {
      console.error("\(error)")
    }
  }
}

extension LocalCluster {
  /// Waits until all nodes agree on a leader and consider each other alive.
  func waitForView() throws {
    let nodes = zip(file.nodes, probes(timeoutMilliseconds: 1_000))
    var backoff = Backoff(milliseconds: 60_000)
    while !ControlView.agree(nodes.map { ($0.id, ControlView(querying: $1)) }) {
      guard backoff.wait() else {
        throw WorkFailure("the nodes did not agree on a leader and membership within a minute")
      }
    }
  }

  /// Waits until everything is final, and buffered rows and a snapshot in progress are written.
  func waitForFlush() throws {
    SystemClock.pause(milliseconds: Int(WriteBehind.delayNanoseconds(rows: .max) / 1_000_000))
    try settle()
    for node in probes(timeoutMilliseconds: 30_000) {
      while try node.text("/metrics").contains("\nswarmoracle_snapshot_in_progress 1") {
        SystemClock.pause(milliseconds: 200)
      }
    }
  }
}

extension OptionReader {
  /// Declares `--program`.
  mutating func program() -> String? {
    value(.value("program", "FILE", "the binary that runs the nodes"), parse: Files.absolute)
  }
}

extension JSONValue {
  /// Returns an object with this one's fields followed by those of `others`.
  func appending(_ others: JSONValue...) -> JSONValue {
    .object(([self] + others).flatMap { $0.object ?? [] })
  }

  /// Returns a number rounded to `decimals` places.
  static func rounded(_ number: Double, _ decimals: Int) -> JSONValue {
    ReportValue.decimal(number, decimals).json
  }
}
