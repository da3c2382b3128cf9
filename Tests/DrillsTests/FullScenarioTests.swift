import Drills
import Simulator
import Testing

struct FullScenarioTests {
  @Test func `generated scenarios are valid, and have every feature and hardware fault`() throws {
    let scenarios = (1...300).map { FullScenario(seed: $0) }
    for scenario in scenarios { try scenario.validate() }
    let words =
      Scenario.Feature.allCases.map(\.rawValue) + [
        "swarms", "retention", "memories", "validators", "power loss", "flip", "fail sync",
        "full disk", "slow disk", "hung disk",
      ]
    #expect(words.filter { word in !scenarios.contains { $0.text.contains(word) } } == [])
  }

  @Test(arguments: [
    "power loss 1,3 for 500ms", "flip 2", "flip 2 newest log.tail", "full disk 1 for 5ms",
    "hung disk 4 for 5ms",
  ])
  func `a hardware fault keeps its text, and real processes refuse it`(text: String) throws {
    let scenario = try Scenario(name: "test", parsing: "at 1s \(text)")
    #expect(ScenarioPlan.refusals(of: scenario) == [text])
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
