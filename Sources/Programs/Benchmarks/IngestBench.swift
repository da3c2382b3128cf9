internal import Glibc
internal import LaneStorage
internal import LoadKit
internal import ProgramKit

/// Measures how fast a cluster takes answers that a quorum must acknowledge.
struct IngestBench {
  let settings: LoadSettings
  let endpoints: [String]
  /// The nodes' processes; none when they are not known.
  let processes: [pid_t]
  let console: Console

  /// Measures both phases as often as asked.
  func run() throws -> IngestReport {
    console.error("asking \(LoadSettings.questionCount) questions …")
    var load = try AnswerLoad(
      endpoints: endpoints, processes: processes, clientCount: settings.clientCount,
      bytes: settings.bytes)
    let sync = try DiskSync.measure(console)
    let phases = try IngestPhase.allCases.map { phase in
      // What is done for the first time does not count.
      _ = try load.run(
        AnswerPattern(phase: phase, batchCount: settings.batchCount),
        seconds: LoadSettings.warmUpSeconds)
      let runs = try (1...settings.repeats).map { number in
        let figures = try measure(phase, &load)
        let rate = Int(figures.answers.operationsPerSecond)
        console.error("\(phase.name) \(number)/\(settings.repeats): \(rate)/s")
        return figures
      }
      return (phase, runs)
    }
    return IngestReport(
      settings: settings, sync: sync, nodeCount: endpoints.count, phases: phases)
  }

  private func measure(
    _ phase: IngestPhase, _ load: inout AnswerLoad
  ) throws -> IngestFigures {
    let inspection = NodeInspection(endpoints)
    let before = try inspection.states()[0]
    let outcome = try load.run(
      AnswerPattern(phase: phase, batchCount: settings.batchCount), seconds: settings.seconds)
    let after = try inspection.states()[0]
    let answers = try AnswerFigures(outcome)
    let operations = after.operations - before.operations
    guard operations >= answers.operations else {
      throw WorkFailure(
        "\(answers.operations) answers were acknowledged, but the nodes have \(operations) "
          + "new operations")
    }
    let bundles = max(1, after.bundles - before.bundles)
    let perBundle = Double(operations) / Double(bundles)
    return IngestFigures(
      answers: answers, bundlesPerSecond: Double(bundles) / outcome.seconds,
      operationsPerBundle: perBundle,
      rawOperationsPerSecond: try raw(groupSize: max(1, Int(perBundle.rounded()))))
  }

  /// What SQLite alone does with groups of a size, about as long as 300 syncs take.
  private func raw(groupSize: Int) throws -> Double {
    let benchmark = IngestBenchmark(
      operationCount: min(300 * groupSize, 100_000), operationBytes: settings.bytes,
      groupSize: groupSize)
    return try TemporaryDirectory.with("swarmoracle-bench", console) { directory in
      try benchmark.run(directory: directory).operationsPerSecond
    }
  }
}
