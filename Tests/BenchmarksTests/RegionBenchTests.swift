import Benchmarks
import Primitives
import ProgramKit
import ScenarioLanguage
import Testing

struct RegionBenchTests {
  @Test func `every pair of the seven regions has a latency`() throws {
    let scenario = try Scenario(name: "regions", parsing: RegionBench.scenarioText)
    let pairs = Set(scenario.network.distances.map { [$0.low, $0.high] })
    #expect(scenario.nodeCount == 7 && pairs.count == 21)
    #expect(scenario.network.distances.allSatisfy { $0.low < $0.high && $0.delay > .zero })
    #expect(scenario.clients.usesLongTimeout && scenario.clients.finalMillionths == 1_000_000)
  }

  @Test(arguments: [
    ("distance 1 1 3ms", "'distance' requires two different nodes"), ("distance 1 9 3ms", ""),
    ("distance 1 2", ""), ("clients 3 hasty", "patient"),
  ]) func `an invalid distance or clients directive is rejected`(_ line: String, _ reason: String) {
    let error = #expect(throws: ScenarioError.self) {
      try Scenario(name: "wrong", parsing: "nodes 3\n" + line)
    }
    #expect(error.map { "\($0)".contains(reason) } ?? false)
  }
}

struct KVSettingsTests {
  @Test func `client counts are parsed from a comma-separated list`() throws {
    #expect(try KVBench.clientCounts("1,16,64") == [1, 16, 64])
    for text in ["", "0", "1,,2", "5000", String(repeating: "1,", count: 16) + "1"] {
      #expect(throws: UsageError.self, "\(text)") { try KVBench.clientCounts(text) }
    }
  }
}
