import Drills
import Histories
import ScenarioLanguage
import Testing

@Suite struct ScenarioPlanTests {
  @Test(arguments: [
    ("at 1s slow disk 2 50ms for 1s", ["slow disk"]), ("at 1s clock 2 jump 3s", ["clock jump"]),
    ("at 1s equivocate 2", ["equivocate"]), ("at 1s forge 2", ["forge"]),
    ("at 1s damage 2", ["damage"]), ("at 1s fail sync 2 for 1s", ["fail sync"]),
    ("clock skew 1s", ["clock"]), ("relays", ["relays"]), ("chaos crashes 1", ["chaos"]),
    ("chaos leader-crashes 1", ["chaos"]), ("chaos wipes 2", ["chaos"]),
    ("chaos roles 1", ["chaos"]), ("chaos transfers 1 damages 1", ["chaos"]),
    ("chaos crashes 0", []), ("disk crash-points 1%", ["disk crash-points"]),
    ("network duplicate 1%", ["network duplicate"]),
    ("expect detection within 3s", ["expect detection"]),
    ("at 1s forge 2\nat 2s forge 3\nat 3s damage 1", ["forge", "damage"]),
    ("at 1s crash 2\nat 2s start 2\nat 3s pause 1 for 1s\nat 4s isolate leader", []),
    ("at 1s partition 1,2 | 3,4,5\nat 2s heal\nat 3s clog 1 -> 2 for 1s\nat 4s cut 1 -> 2", []),
    ("at 1s wipe 2 for 1s\nat 2s role 3 learner\nat 3s remove 4\nat 4s transfer", []),
    ("at 1s validators remove 5\nat 2s rejoin 3 for 1s", ["rejoin"]),
    ("from 1s every 500ms repeat 5 crash leader for 100ms", []),
  ]) func `names the faults that real processes do not support`(text: String, unsupported: [String])
    throws
  {
    let scenario = try Scenario(name: "x", parsing: text)
    #expect(ScenarioPlan.refusals(of: scenario) == unsupported)
  }

  @Test func `lists skipped settings, and rejects process faults on a deployed cluster`() throws {
    let scenario = try Scenario(
      name: "x", parsing: "disk latency 5ms\nat 1s kill 2\nat 2s partition 1/2\nat 3s wipe 3 for 1s"
    )
    #expect(ScenarioPlan.skipped(of: scenario) == ["disk latency: only in the simulator"])
    #expect(ScenarioPlan.refusals(of: scenario, isDeployed: true) == ["crash", "wipe"])
  }

  @Test func `accepts stops, joins and signed swarms, except on a deployed cluster`() throws {
    let scenario = try Scenario(
      name: "x", parsing: "signed\nat 1s stop 2\nat 2s join 5\nexpect progress\nexpect healthy")
    #expect(ScenarioPlan.refusals(of: scenario) == [])
    #expect(ScenarioPlan.refusals(of: scenario, isDeployed: true) == ["signed", "stop", "join"])
  }

  @Test(arguments: [false, true])
  func `skips no lockers, watchers or followers`(isSimulated: Bool) throws {
    let scenario = try Scenario(name: "x", parsing: "commands 1 lockers 1 watchers 1\nfollowers 1")
    #expect(ScenarioPlan.skipped(of: scenario, isSimulated: isSimulated) == [])
  }

  @Test(arguments: [
    ("kill leader for 1s", "kill -9 of leader 2"), ("kill 1,2", "kill -9 of 2"),
    ("power loss all for 1s", "power loss 2"),
  ]) func `labels a fault by the node that it hits`(text: String, label: String) throws {
    let scenario = try Scenario(name: "x", parsing: "at 1s \(text)")
    #expect(scenario.steps.map { ScenarioPlan.label(of: $0.fault, at: 1) } == [label])
  }

  @Test func `uses one base name for its HTML and SVG files`() {
    for name in ["/a/b", "/a/b.html", "/a/b.svg"] {
      let files = DrillCommands.pictureFiles(name)
      #expect(files.html == "/a/b.html")
      #expect(files.svg == "/a/b.svg")
    }
  }
}

@Suite struct FinalityDrillReportTests {
  @Test(arguments: [
    (4, 4, [3, 4]), (7, 7, [5, 6, 7]), (10, 10, [7, 8, 9, 10]), (11, 10, [7, 8, 9, 10]),
    (30, 10, [7, 8, 9, 10]),
  ]) func `injects faults into validators`(nodes: Int, validators: Int, stopping: [Int]) {
    let plan = FinalityDrill.victims(of: nodes)
    #expect(plan.validators == 1...validators)
    #expect(plan.stopping == stopping)
  }
}

@Suite struct KeyResponseTests {
  private func result(
    _ status: Int, _ body: String, _ operation: HistoryOperation
  ) -> HistoryResult? {
    KeyResponse.result(status: status, body: Array(body.utf8), to: operation)
  }

  @Test func `maps to the documented history result`() {
    #expect(result(200, #"{"version":5}"#, .put(value: "v")) == .written(version: 5))
    let cas = HistoryOperation.compareAndSet(expected: 4, value: "v")
    #expect(result(200, #"{"version":5}"#, cas) == .written(version: 5))
    #expect(result(409, #"{"version":0}"#, cas) == .conflict(version: 0))
    #expect(result(404, "{}", .get) == .absent)
    #expect(result(200, #"{"value":"v","version":5}"#, .get) == .value("v", version: 5))
    let delete = HistoryOperation.delete(expected: nil)
    #expect(result(200, #"{"deleted":true,"revision":6}"#, delete) == .deleted(version: 6))
    #expect(result(200, #"{"deleted":false,"revision":6}"#, delete) == .absent)
    for operation in [cas, .get, delete] {
      #expect(result(503, "", operation) == .refused)
      #expect(result(504, "", operation) == .unknown)
    }
  }

  @Test func `maps to nil when it is unexpected`() {
    #expect(result(200, "{}", .put(value: "v")) == nil)
    #expect(result(200, "no JSON", .get) == nil)
    #expect(result(500, "{}", .get) == nil)
    #expect(result(404, "{}", .put(value: "v")) == nil)
    #expect(result(200, #"{"version":-1}"#, .put(value: "v")) == nil)
  }
}
