internal import Configuration
internal import Drills
internal import Glibc
internal import JSONText
internal import Platform
internal import ProgramKit

/// The result of one whole-node simulation.
///
/// Each runs in a child process: the kernel cannot be removed again, hash tables need a fixed seed
/// from the start, and a node's failed assertion is a finding like any other.
struct FullRun: Sendable {
  let scenario: FullScenario
  let result: JSONValue

  /// Runs a scenario on the CPU of a slot, with the trace and the files that `arguments` ask for.
  init(
    _ scenario: FullScenario, slot: Int, _ arguments: ArgumentList?, _ console: Console,
    _ progress: SimulationProgress
  ) throws {
    self.scenario = scenario
    let isNamed = arguments == nil
    let wantsTrace = arguments?.has("trace") ?? false
    let wantsJSON = arguments?.wantsJSON ?? false
    result = try TemporaryDirectory.with("swarmoracle-simulation", console) { directory in
      try Files.save("\(directory)/scenario", Array(scenario.text.utf8))
      var launch = ProcessLaunch(
        program: Files.executable,
        arguments: ["simulate", scenario.name]
          + (wantsTrace ? ["--trace"] : []),
        input: .nothing,
        output: wantsJSON ? .descriptor(STDERR_FILENO) : .inherited,
        errorOutput: .appending("\(directory)/errors"),
        relation: .shared, directory: directory)
      launch.environment = [
        SimulatedDrill.slotVariable: "\(slot)", "SWIFT_DETERMINISTIC_HASHING": "1",
      ]
      let child = try launch.start()
      let describe: SimulationProgress.Status = {
        let step = ProgressFile.lastLine(in: directory) ?? "starting"
        // Without arguments, the runs of one task may be different scenarios with one seed.
        return "\(isNamed ? "\(scenario.name), " : "")seed \(scenario.seed): \(step)"
      }
      let status = progress.track(describe) { System.processes.reap(child, waiting: true) ?? -1 }
      guard status == 0 else {
        let errors = String(
          decoding: try Files.readEnd("\(directory)/errors", limit: 4_096), as: UTF8.self)
        let reason =
          switch status & 0x7f {
          case SIGALRM: "the virtual time stopped"
          case SIGILL, SIGTRAP, SIGABRT, SIGSEGV, SIGBUS:
            "the program crashed with signal \(status & 0x7f)"
          default:
            throw WorkFailure(
              "seed \(scenario.seed) was interrupted (wait status \(status)) \(errors)")
          }
        return ["failures": .strings([reason, errors].filter { !$0.isEmpty })]
      }
      for name in ["history", "picture"] {
        guard let path = arguments?.value(name) else { continue }
        let bytes = try Files.read("\(directory)/\(name)", limit: .max)
        if bytes.isEmpty { console.error("note: this run has no \(name), so \(path) is empty") }
        try Files.save(path, bytes)
      }
      return try JSONValue.parse(Files.read("\(directory)/result"))
    }
  }

  var failures: [String] { result["failures"]?.array?.compactMap(\.string) ?? [] }
  /// A sentence for each time that no node served a level.
  var outages: [String] { result["verdict"]?["unavailable"]?.array?.compactMap(\.string) ?? [] }
  var virtualMilliseconds: Int64 { result["virtualMilliseconds"]?.integer ?? 0 }

  /// The first failure without its numbers and details; `nil` if the run passed.
  var symptom: [Substring]? {
    failures.first.map {
      Array(
        $0.split(whereSeparator: \.isWhitespace).filter { !$0.contains(where: \.isNumber) }.prefix(
          8))
    }
  }

  /// Runs scenarios on several threads, and returns the results in order.
  static func all(
    _ scenarios: [FullScenario], threads: Int, _ arguments: ArgumentList? = nil, _ console: Console,
    progress: SimulationProgress,
    onResult: @escaping @Sendable (FullRun) -> Void = { _ in }
  ) throws -> [FullRun] {
    let pending = Monitor(Array(scenarios.enumerated())[...])
    return try Threads.map(Array(0..<min(threads, scenarios.count))) { thread in
      var runs: [(index: Int, run: FullRun)] = []
      while let (index, scenario) = pending.update({ $0.popFirst() }) {
        let run = try FullRun(
          scenario, slot: Int(System.processes.currentID) + thread, arguments, console, progress)
        onResult(run)
        runs.append((index, run))
      }
      return runs
    }.joined().sorted { $0.index < $1.index }.map(\.run)
  }
}
