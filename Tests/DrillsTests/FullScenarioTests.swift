import Drills
import ScenarioLanguage
import Testing

struct FullScenarioTests {
  @Test(arguments: [
    "power loss 1,3 for 500ms", "flip 2", "flip 2 newest log.tail", "full disk 1 for 5ms",
    "hung disk 4 for 5ms",
  ])
  func `a hardware fault keeps its text, and real processes refuse it`(text: String) throws {
    let scenario = try Scenario(name: "test", parsing: "at 1s \(text)")
    #expect(ScenarioPlan.refusals(of: scenario) == [text])
  }

  @Test(arguments: Lie.allCases)
  func `a lie keeps its text, and needs whole nodes that are not deployed`(lie: Lie) throws {
    let scenario = try Scenario(name: "test", parsing: "nodes 4\nat 1s lie 4 \(lie)")
    #expect(scenario.steps.map(\.fault.label) == ["lie 4 \(lie)"])
    #expect(scenario.liars == [3] && scenario.fullStatements == ["lie"])
    #expect(ScenarioPlan.refusals(of: scenario) == [])
    #expect(ScenarioPlan.refusals(of: scenario, isDeployed: true) == ["lie"])
  }

  @Test(arguments: [
    ("at 1s lie 1", "a behaviour"), ("at 1s lie 1 boast", "unknown behaviour 'boast'"),
    ("nodes 3\nat 1s lie 1 omit", "4 to 16 nodes"), ("nodes 17\nat 1s lie 1 omit", "4 to 16 nodes"),
    ("nodes 6\nat 1s lie 1 omit\nat 2s lie 2 swap", "fewer than a third"),
  ])
  func `an invalid lie is rejected`(text: String, reason: String) {
    let error = #expect(throws: ScenarioError.self) { try Scenario(name: "test", parsing: text) }
    #expect(error.map { "\($0)".contains(reason) } == true)
  }

  @Test func `shrinking keeps only what the failure needs`() {
    var scenario = FullScenario(seed: 1)
    let needed = ["encrypted", "at 3s kill 1", "at 9s kill 1"]
    scenario.statements =
      ["nodes 3", "duration 60s", "backups", "encrypted"] + (1...20).map { "at \($0)s kill 1" }
    let shrunk = scenario.shrunk { $0.firstIndex { needed.allSatisfy($0.statements.contains) } }
    #expect(shrunk.statements == ["nodes 3", "duration 12s"] + needed)
  }

  @Test func `shrinking keeps the episode that adds a later one's node`() throws {
    let plan = OperationsPlan(seed: 1, nodes: 4, episodes: 2)
    try #require(plan.episodes[0].procedure == .addMember)
    let shrunk = FullScenario(plan).shrunk { $0.firstIndex { $0.text.contains("procedure 2") } }
    #expect(try shrunk.validate().full.procedures == ["1", "2"])
  }
}
