import Histories
import Records
import ScenarioLanguage
import Simulator
import TestTier
import Testing

/// Scenarios as users write them.
struct UserScenarioTests {
  private func run(_ text: String) throws -> Verdict {
    Simulation.run(try Scenario(name: "own", parsing: text), seed: 1)
  }

  @Test(arguments: [
    ("at 1.5s partition 1,2/3,4", "at 1500ms partition 1,2 | 3,4"),
    ("at 1m kill node-2", "at 60s crash 2"),
    ("at 1s partition node-1, node-2 / node-3", "at 1s partition 1,2 | 3"),
    ("at 1s pause node-3 --for 0.25s", "at 1s pause 3 for 250ms"),
    ("at 1s kill leader for 1s", "at 1s crash leader for 1s"),
  ]) func `the CLI syntax parses to the same steps`(text: String, released: String) throws {
    let steps = try [text, released].map {
      try Scenario(name: "own", parsing: "duration 1h\n" + $0).steps
    }
    #expect(steps[0].count == 1 && "\(steps[0])" == "\(steps[1])")
  }

  @Test(arguments: [
    ("nodes 3", ProtocolVersion.latest), ("protocol current", ProtocolVersion.latest),
    ("outdated 1", ProtocolVersion.floor),
    ("rules \(ProtocolVersion.floor)", ProtocolVersion.floor),
  ]) func `only an upgrade starts below the latest version`(text: String, version: UInt16) throws {
    #expect(try Scenario(name: "own", parsing: text).protocolVersion == version)
  }

  @Test func `a workload that needs finality turns it on`() throws {
    #expect(try Scenario(name: "own", parsing: "nodes 3").epochLength == nil)
    for text in ["questions every 1s deadline 1s", "clients 1 rate 5/s quorum 0% final 10%"] {
      #expect(try Scenario(name: "own", parsing: text).epochLength != nil)
    }
  }

  @Test func `only shipped scenarios that test an upgrade start at the floor`() throws {
    let older = try Shipped.names().filter {
      let scenario = try Shipped.scenario($0)
      return scenario.protocolVersion < ProtocolVersion.latest || scenario.epochLength == nil
    }
    #expect(older == ["edges", "finality-upgrade", "question-life"])
  }

  @Test(arguments: [
    "expect final within 5s", "expect settled within 5s", "expect commands within 5s",
    "expect detection within 5s", "questions every 1s deadline 1m",
  ]) func `an expectation that nothing exercises fails`(line: String) throws {
    let verdict = try run("protocol current\nnodes 3\nduration 1s\n" + line)
    #expect(verdict.violation?.detail.contains("never exercised") == true, "\(describe(verdict))")
  }

  @Test func `the report distinguishes the sides of a partition`() throws {
    let report = Simulation.run(try Shipped.scenario("questions-partition"), seed: 1).workload
    let served = report.availability.cells.filter { !$0.side.isEmpty && $0.acknowledged > 0 }
    #expect(
      Set(served.map { "\($0.side) \($0.tier)" }) == [
        "[0, 1] local", "[2, 3, 4] local", "[2, 3, 4] quorum",
      ])
    #expect(report.settled == report.asked && report.timely > 20 && report.timelyRefused == 0)
  }

  @Test func `a total outage lowers availability, and a pause ends with the run`() throws {
    let verdict = try run("nodes 1\nduration 8s\nat 1s kill 1 for 4s\nat 7s pause 1 for 1m")
    let cells = verdict.workload.availability.cells
    #expect(verdict.violation == nil, "\(describe(verdict))")
    #expect(!cells.isEmpty && cells.allSatisfy { 3 * $0.acknowledged < 2 * $0.attempted })
  }

  @Test(arguments: [
    ("at 500ms kill 1,2\nat 600ms pause 2 for 100ms", "node 2 is down"),
    ("at 0s kill all\nat 500ms isolate leader", "there is no leader"),
  ]) func `a fault that cannot be injected fails the run, unless it is optional`(
    faults: String, reason: String
  ) throws {
    let text = "nodes 3\nduration 1s\n" + faults
    let detail = try #require(try run(text).violation).detail
    #expect(detail.contains("every fault is injected") && detail.contains(reason), "\(detail)")
    let optional = try run(text + " if safe")
    #expect(optional.violation == nil, "\(describe(optional))")
  }

  @Test(arguments: [
    ("at 1s isolate all for 500ms", true),
    ("at 1s isolate all\nat 1s isolate 1,2 for 500ms", false),
    ("at 500ms isolate all for 1s\nat 800ms heal\nat 1s isolate all", false),
  ]) func `the end of a partition restores only its own links`(faults: String, recovers: Bool)
    throws
  {
    let verdict = try run("nodes 3\nduration 8s\ncommands 3\n" + faults)
    #expect(verdict.violation == nil, "\(describe(verdict))")
    #expect((verdict.commands.confirmed > 100) == recovers, "\(verdict.commands)")
  }

  /// A stride of 17 covers every workload and half of the faults.
  @Test(
    arguments: Array(stride(from: 1, through: ScenarioGenerator.period, by: Tier.isFull ? 1 : 17)))
  func `a generated scenario passes`(seed: Int) {
    let verdict = Simulation.run(ScenarioGenerator.scenario(seed: UInt64(seed)), seed: UInt64(seed))
    #expect(verdict.violation == nil, "\(describe(verdict))")
  }
}
