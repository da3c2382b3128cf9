internal import ScenarioKit
internal import Simulator

/// What `simulate` runs from each seed.
enum SimulationSubject: Sendable {
  /// A scenario file.
  case scenario(ScenarioFile)
  /// The seed's plan of operations, for a number of nodes that the seed may choose.
  case operations(nodes: Int?, episodes: Int)

  /// Plans of operations as they are unless options say otherwise.
  static let usualOperations = operations(nodes: nil, episodes: OperationsPlan.usualEpisodeCount)

  var name: String {
    switch self {
    case .scenario(let file): file.scenario.name
    case .operations: OperationsPlan.name
    }
  }

  func run(seed: UInt64, options: Simulation.Options) -> Verdict {
    switch self {
    case .scenario(let file): Simulation.run(file.scenario, seed: seed, options: options)
    case .operations(let nodes, let episodes):
      Simulation.run(OperationsPlan(seed: seed, nodes: nodes, episodes: episodes), options: options)
    }
  }

  /// The episodes that a run has begun, a line for each.
  func sequence(of verdict: Verdict) -> [String] {
    plan(of: verdict)?.lines(through: verdict.episodeCount) ?? []
  }

  /// What follows `simulate` in the command that repeats a run.
  func arguments(of verdict: Verdict) -> String {
    switch self {
    case .scenario(let file): "\(file.path) --seed \(verdict.seed)"
    case .operations:
      "\(name) \(plan(of: verdict)?.arguments(through: max(1, verdict.episodeCount)) ?? "")"
    }
  }

  private func plan(of verdict: Verdict) -> OperationsPlan? {
    guard case .operations(let nodes, let episodes) = self else { return nil }
    return OperationsPlan(seed: verdict.seed, nodes: nodes, episodes: episodes)
  }
}
