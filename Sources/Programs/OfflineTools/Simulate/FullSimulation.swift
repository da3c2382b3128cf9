internal import Configuration
internal import Drills
internal import JSONText
internal import Platform
internal import ProgramKit
internal import ScenarioKit
internal import ScenarioLanguage

/// `simulate --full`: runs the seeds, reports them, and shrinks the first failure.
struct FullSimulation {
  let arguments: ArgumentList
  let console: Console
  let threads: Int

  func run(_ subjects: [SimulationSubject]) throws -> Int32 {
    if let name = ["plant", "nightly"].first(where: arguments.has) {
      throw UsageError("--full and --\(name) are mutually exclusive")
    }
    let reports = try SimulationProgress.reporting(on: console) { try run(subjects, $0) }
    let isPassed = reports.allSatisfy { $0["passed"] == .bool(true) }
    if arguments.wantsJSON {
      console.write(["passed": .bool(isPassed), "scenarios": .array(reports)] as JSONValue)
    }
    return isPassed ? ExitStatus.success : ExitStatus.failure
  }

  private func run(_ subjects: [SimulationSubject], _ progress: SimulationProgress) throws
    -> [JSONValue]
  {
    var reports: [JSONValue] = []
    for subject in subjects {
      let scenarios = try scenarios(of: subject)
      try SimulateCommand.checkSingleRun(arguments, runCount: scenarios.count * subjects.count)
      do { for scenario in scenarios { try scenario.validate() } } catch  where arguments.has("all")
      {
        console.error("skipped \(error)")
        continue
      }
      reports.append(try run(scenarios, name: subject.name, progress))
    }
    return reports
  }

  private func scenarios(of subject: SimulationSubject) throws -> [FullScenario] {
    let seeds = try SimulateCommand.seeds(arguments, default: 1...1)
    switch subject {
    case .scenario(let file):
      if let seed = file.scenario.full.seed, !["seed", "seeds"].contains(where: arguments.has) {
        return [FullScenario(file, seed: seed)]
      }
      return seeds.map { FullScenario(file, seed: $0) }
    case .generated: return seeds.map { FullScenario(seed: $0) }
    case .operations(let nodes, let episodes):
      return seeds.map { FullScenario(OperationsPlan(seed: $0, nodes: nodes, episodes: episodes)) }
    case .membership:
      throw UsageError("membership has Byzantine nodes, which --full does not support")
    }
  }

  private func run(_ scenarios: [FullScenario], name: String, _ progress: SimulationProgress) throws
    -> JSONValue
  {
    progress.begin(name)
    progress.expect(runs: scenarios.count)
    let start = SystemClock.milliseconds
    let runs = try FullRun.all(scenarios, threads: threads, arguments, console, progress: progress)
    { run in
      if scenarios.count == 1, let text = run.result["text"]?.string { show(text) }
      let skipped = (run.result["verdict"]?["skipped"]?.array ?? []).map {
        "skipped \($0.string ?? "")"
      }
      let audit = run.result["audit"]?.string.map { ", audit \($0)" } ?? ""
      show(
        (["seed \(run.scenario.seed): \(run.failures.isEmpty ? "passed" : "failed")\(audit)"]
          + run.failures + (scenarios.count == 1 ? [] : run.outages.prefix(2)) + skipped).joined(
            separator: "\n  "))
    }
    let wall = Int64(max(1, SystemClock.milliseconds - start))
    let virtual = runs.map(\.virtualMilliseconds).reduce(0, +)
    let failed = runs.filter { !$0.failures.isEmpty }
    let outageCount = runs.count { !$0.outages.isEmpty }
    let outages = outageCount == 0 ? "" : ", \(outageCount) had an unavailable level"
    show(
      (failed.isEmpty ? console.colored("PASS", .green) : console.colored("FAIL", .red))
        + " \(name): \(failed.count) of \(runs.count) seeds failed\(outages); "
        + "\(virtual / 1_000) virtual seconds in \(wall / 1_000).\(wall / 100 % 10) s")
    let shrinks = !["no-shrink", "trace"].contains(where: arguments.has)
    return [
      "scenario": .string(name), "passed": .bool(failed.isEmpty), "seeds": .number(runs.count),
      "violations": .number(failed.count),
      "virtualMilliseconds": .number(virtual), "wallMilliseconds": .number(wall),
      "runs": .array(runs.map(json)),
      "shrunk": try (shrinks ? failed.first : nil).map {
        .string(try shrink($0, name: name, progress))
      }
        ?? .null,
    ]
  }

  private func json(of run: FullRun) -> JSONValue {
    let head: JSONValue = [
      "seed": .number(run.scenario.seed), "statements": .strings(run.scenario.statements),
    ]
    return .object([head, run.result].flatMap { $0.object ?? [] }.filter { $0.key != "text" })
  }

  /// Saves a short scenario with the same symptom, and returns its text.
  private func shrink(_ failure: FullRun, name: String, _ progress: SimulationProgress) throws
    -> String
  {
    let path = "failure-\(name)-\(failure.scenario.seed).txt"
    // In case shrinking is interrupted. The second attempt reports an error.
    try? Files.save(path, Array(failure.scenario.text.utf8))
    console.error("shrinking \(path); --no-shrink skips this")
    progress.begin("shrinking \(path)")
    let text = try failure.scenario.shrunk { candidates in
      for start in stride(from: 0, to: candidates.count, by: threads) {
        let runs = try FullRun.all(
          Array(candidates[start...].prefix(threads)), threads: threads, nil, console,
          progress: progress)
        if let index = runs.firstIndex(where: { $0.symptom == failure.symptom }) {
          return start + index
        }
      }
      return nil
    }.text
    show("\n" + text)

    do {
      try Files.save(path, Array(text.utf8))
      console.error(
        "replay with: \(ThisProgram.name) simulate \(ShellText.quoted(path)) --full --trace")
    } catch { console.error("\(error)") }
    return text
  }

  private func show(_ text: String) { if !arguments.wantsJSON { console.line(text) } }
}
