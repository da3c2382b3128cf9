internal import Primitives
internal import ProgramKit
package import ScenarioKit
package import ScenarioLanguage

/// The text that determines a whole-node simulation, seed included.
package struct FullScenario: Sendable {
  /// The argument of `simulate` that it comes from.
  package let name: String
  package let seed: UInt64
  package var statements: [String]

  /// Takes a file, with its `chaos` spelled out so that single faults can be removed.
  package init(_ file: ScenarioFile, seed: UInt64) {
    name = file.path
    self.seed = seed
    statements = file.text.split(whereSeparator: \.isNewline).map {
      $0.prefix { $0 != "#" }.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }.filter { !$0.isEmpty && !$0.hasPrefix("chaos") && !$0.hasPrefix("seed") }
    var random = Xoshiro256(seed: seed, purpose: "chaos")
    for step in file.scenario.chaosSteps(&random) where step.fault != .partition([[0], []]) {
      statements.append(step.statement)
    }
  }

  /// Takes all procedures of `drill operations`.
  package init(_ plan: OperationsPlan) {
    name = OperationsPlan.name
    seed = plan.seed
    statements = OperationsDrill.statements(of: plan)
  }

  /// Generates a scenario.
  package init(seed: UInt64) {
    name = ScenarioGenerator.name
    self.seed = seed
    statements = FullScenarioGenerator.statements(seed: seed)
  }

  package var text: String { (["seed \(seed)"] + statements).map { $0 + "\n" }.joined() }

  /// Parses the text, and throws if real nodes cannot run it.
  @discardableResult package func validate() throws -> Scenario {
    let scenario = try Scenario(name: name, parsing: text)
    let coreOnly = [
      "relays", "network datagram-loss", "expect detection", "expect no false downs", "equivocate",
      "forge",
    ]
    var refusals = ScenarioPlan.refusals(of: scenario).filter(coreOnly.contains)
    if scenario.steps.contains(where: { $0.swarm > 0 }) { refusals.append("in swarm") }
    if scenario.nodeCount > 16 { refusals.append("more than 16 nodes") }
    guard refusals.isEmpty else {
      throw UsageError("\(name): not supported with --full: \(refusals.joined(separator: ", "))")
    }
    if !scenario.full.procedures.isEmpty { _ = try OperationsDrill(scenario, seed: seed) }
    return scenario
  }
}
