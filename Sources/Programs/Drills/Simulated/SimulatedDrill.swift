internal import Configuration
internal import Histories
internal import JSONText
internal import Platform
internal import Primitives
package import ProgramKit
internal import ScenarioLanguage
internal import VirtualOS

/// One drill in a `VirtualKernel`, which takes over the process. `FullRun` starts that process.
package enum SimulatedDrill {
  /// This program, from its arguments to its exit status.
  package typealias Program = @Sendable ([String], Console) -> Int32

  /// The variable that makes `simulate` such a process. Its value selects the CPU.
  package static let slotVariable = "SWARMORACLE_SIMULATION"

  /// Runs the file `scenario` in the working directory, and writes the results beside it.
  package static func run(name: String, slot: Int, isTraced: Bool, _ program: @escaping Program)
    throws
  {
    let scenario = try Scenario(
      name: name, parsing: String(decoding: Files.read("scenario"), as: UTF8.self))
    // Real files can only be opened before the kernel exists.
    let outputs = try ["result", "history", "picture"].map { try DiskFile(creating: $0) }
    let progress = try ProgressFile(scenario)
    let trace = ByteStream(1, name: "the trace")
    let kernel = VirtualKernel(seed: scenario.full.seed ?? 1, slot: slot)
    kernel.syncLatency =
      scenario.diskLatency.shortest.nanoseconds...scenario.diskLatency.longest.nanoseconds
    kernel.programs[Files.executable] = { program($0, console()) }
    kernel.onSecond(progress.record)
    func print(machine: String, text: String) {
      let host = machine == "/" ? "operator" : Files.name(of: machine)
      let source = "\(kernel.elapsedNanoseconds / 1_000_000) ms \(host)"
      // A reader that has gone away does not change the result.
      try? trace.write(text.split(separator: "\n").flatMap { "\(source): \($0)\n".utf8 })
    }
    if isTraced { kernel.onOutput = print }
    var result: JSONValue
    do {
      result = try run(
        scenario, kernel, console(onMessage: progress.begin), history: outputs[1],
        picture: outputs[2])
    } catch {
      result = ["failures": [.string("\(error)")]]
    }
    result = result.merging([
      "audit": .string(kernel.audit),
      "virtualMilliseconds": .number(kernel.elapsedNanoseconds / 1_000_000),
    ])
    try outputs[0].write(result.compact, at: 0)
  }

  /// Returns the standard streams of the calling simulated process.
  private static func console(onMessage: (@Sendable (String) -> Void)? = nil) -> Console {
    let output = ByteStream(1, name: "output")
    let errors = ByteStream(2, name: "errors")
    // These writes cannot fail.
    return Console(output: ResultStream { (try? output.write(Array($0.utf8))) == nil ? 1 : 0 }) {
      try? errors.write(Array($0.utf8))
      onMessage?($0)
    }
  }

  private static func run(
    _ scenario: Scenario, _ kernel: VirtualKernel, _ console: Console, history: DiskFile,
    picture: DiskFile
  ) throws -> JSONValue {
    for directory in ["/tmp", "/cluster"] { try Files.makeDirectory(directory) }
    let context = DrillContext(
      directory: "/cluster", launcher: .thisProgram(), console: console, signals: SignalWaiter(),
      kernel: kernel)
    let seed = scenario.full.seed ?? 1
    guard scenario.full.procedures.isEmpty else {
      let drill = try OperationsDrill(scenario, seed: seed)
      let verdict = try context.withCluster(of: drill.nodes, changing: drill.configure) {
        try drill.run(&$0, context)
      }
      let conditions = verdict.json["troubles"]?.array?.compactMap(\.string) ?? []
      return [
        "failures": .strings(verdict.isPassed ? [] : verdict.failures + conditions),
        "text": .string(verdict.table.text(console)),
        "verdict": ["episodes": verdict.json["episodes"] ?? []],
      ]
    }
    let command = "\(ThisProgram.name) simulate \(scenario.name) --full --seed \(seed)"
    let result = try ScenarioDrill(scenario, command: command, seed: seed, context).run()
    var writer = HistoryWriter()
    try history.write(writer.text(of: result.history), at: 0)
    try picture.write(Array(result.timeline.html.utf8), at: 0)
    let verdict = result.verdict
    return [
      "failures": .strings(
        verdict.outcome != .pass && verdict.failures.isEmpty
          ? [verdict.outcome.rawValue] : verdict.failures + verdict.lostWrites.prefix(1)),
      "text": .string(verdict.text + "\n"), "verdict": try JSONValue.parse(verdict.json),
    ]
  }
}
