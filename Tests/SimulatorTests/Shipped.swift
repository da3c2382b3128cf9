import Foundation
import Primitives
import ScenarioLanguage
import Simulator
import TestTier

/// The scenarios and corpus of the repository.
enum Shipped {
  /// Scenarios that take seconds. `simulate --nightly` runs them; this suite runs only their
  /// regression seeds.
  static let long: Set<String> = [
    "finality-fork-lost", "finality-forks", "leader-crash-20", "long-partition",
    "reconfig-storm-long", "split-2-3",
  ]

  /// Seeds of operations plans that, together with the corpus, cover every procedure.
  private static let operationSeeds: [UInt64] = [20, 21]

  /// The cases of a full run: every regression seed, and one seed for every other scenario.
  static let runs: [Case] = {
    guard let regressions = try? corpus(), let all = try? names() else { return [] }
    let others = all.filter { name in
      !long.contains(name) && !regressions.contains { $0.scenario == name }
    }
    let plans = operationSeeds.map {
      Case(scenario: OperationsPlan.name, seed: $0, reason: "nothing")
    }
    return regressions + others.map { Case(scenario: $0, seed: 1, reason: "nothing") } + plans
  }()

  /// The scenarios of a default run, which together cover every protocol.
  static let sample: [String] = [
    "broken-link", "chaos", "control-chaos", "crash-detection", "damaged-log", "edges",
    "equivocator",
    "event-feed",
    "finality-amnesia", "finality-partition", "finality-upgrade", "finality-validators", "leases",
    "member-replace", "memories", "outcomes", "partition-heals", "question-life",
    "questions-partition", "retention",
    "two-swarms", OperationsPlan.name,
  ]

  /// The cases of this run.
  static let selected: [Case] =
    Tier.isFull ? runs : sample.compactMap { name in runs.first { $0.scenario == name } }

  private static let folder = URL(filePath: #filePath)
    .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
    .appending(path: "Simulations")

  /// The names of the scenarios that the core simulator runs.
  static func names() throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: folder.appending(path: "Scenarios").path())
      .filter { $0.hasSuffix(".txt") }.map { String($0.dropLast(4)) }.sorted()
      .filter { try scenario($0).fullStatements.isEmpty }
  }

  static func scenario(_ name: String) throws -> Scenario {
    let file = folder.appending(path: "Scenarios/\(name).txt")
    return try Scenario(name: name, parsing: try String(contentsOf: file, encoding: .utf8))
  }

  /// Runs a case; `nil` when its scenario cannot be read.
  static func run(_ entry: Case) -> Verdict? {
    guard entry.scenario != OperationsPlan.name else {
      return Simulation.run(OperationsPlan(seed: entry.seed))
    }
    return (try? scenario(entry.scenario)).map { Simulation.run($0, seed: entry.seed) }
  }

  /// A scenario and seed, with the bug that they once found.
  struct Case: Hashable, Sendable, CustomStringConvertible {
    let scenario: String
    let seed: UInt64
    let reason: String

    var description: String { "\(scenario) \(seed)" }
  }

  /// Parses the regression corpus. Each line has a scenario or `operations`, a seed, and a reason
  /// after `#`.
  static func corpus() throws -> [Case] {
    let file = folder.appending(path: "Corpus/seeds.txt")
    let text = try String(contentsOf: file, encoding: .utf8)
    return text.split(separator: "\n").compactMap { line in
      let parts = line.split(separator: "#", maxSplits: 1)
      let words = (parts.first ?? "").split(separator: " ")
      guard words.count == 2, parts.count == 2, let seed = UInt64(words[1]) else { return nil }
      return Case(
        scenario: String(words[0]), seed: seed,
        reason: parts[1].trimmingCharacters(in: .whitespaces))
    }
  }
}

/// Describes a run's violation, with the command that reproduces it.
func describe(_ verdict: Verdict) -> String {
  guard let violation = verdict.violation else { return "no violation" }
  return "\(violation.checker.rawValue) at \(violation.at.nanoseconds / 1_000_000) ms: "
    + "\(violation.detail); swarmoracle simulate \(verdict.scenario) --seed \(verdict.seed) --trace"
}
