internal import ScenarioKit
internal import ScenarioLanguage
internal import Simulator

/// The scenario or plan that `simulate` runs for each seed.
enum SimulationSubject: Sendable {
  /// A scenario file.
  case scenario(ScenarioFile)
  /// The operations plan that the seed generates. If `nodes` is `nil`, the seed also chooses the
  /// cluster size.
  case operations(nodes: Int?, episodes: Int)
  /// The scenario that the seed generates.
  case generated
  /// Signed membership changes against a Byzantine member.
  case membership

  /// Operations plans with the default options.
  static let defaultOperations = operations(
    nodes: nil, episodes: OperationsPlan.defaultEpisodeCount)

  var name: String {
    switch self {
    case .scenario(let file): file.scenario.name
    case .operations: OperationsPlan.name
    case .generated: ScenarioGenerator.name
    case .membership: Simulation.membershipName
    }
  }

  func run(seed: UInt64, options: Simulation.Options) -> Verdict {
    var options = options
    if case .scenario(let file) = self { options.path = file.path }
    return switch self {
    case .scenario(let file): Simulation.run(file.scenario, seed: seed, options: options)
    case .membership: Simulation.runMembership(seed: seed, options: options)
    case .generated:
      Simulation.run(ScenarioGenerator.scenario(seed: seed), seed: seed, options: options)
    case .operations(let nodes, let episodes):
      Simulation.run(OperationsPlan(seed: seed, nodes: nodes, episodes: episodes), options: options)
    }
  }

  /// The episodes that a run has begun, or the lines of its generated scenario.
  func sequence(of verdict: Verdict) -> [String] {
    if case .generated = self {
      return ScenarioGenerator.text(seed: verdict.seed).split(separator: "\n").map(String.init)
    }
    return plan(of: verdict)?.lines(through: verdict.episodeCount) ?? []
  }

  /// Returns the arguments of `simulate` that reproduce a run.
  func arguments(of verdict: Verdict) -> String {
    switch self {
    case .scenario(let file): "\(file.path) --seed \(verdict.seed)"
    case .generated, .membership: "\(name) --seed \(verdict.seed)"
    case .operations:
      "\(name) \(plan(of: verdict)?.arguments(through: max(1, verdict.episodeCount)) ?? "")"
    }
  }

  private func plan(of verdict: Verdict) -> OperationsPlan? {
    guard case .operations(let nodes, let episodes) = self else { return nil }
    return OperationsPlan(seed: verdict.seed, nodes: nodes, episodes: episodes)
  }
}
