import CommandLineTool
import JSONText
import OfflineTools
import ProgramKit
import ProgramTestKit
import ScenarioLanguage
import Testing

@Suite struct SimulateFailuresTests {
  private static func planned(_ regions: String) throws -> FailureModel {
    try FailureModel(regions: regions, roundTripMilliseconds: 70)
  }

  /// Models a running cluster at one site, given the indices of its voters and validators.
  private static func running(_ count: Int, voters: Range<Int>, validators: Range<Int>) throws
    -> FailureModel
  {
    let nodes = (0..<count).map {
      ClusterLayout.Node(
        name: "n\($0)", region: "", role: voters.contains($0) ? .voter : .learner,
        isValidator: validators.contains($0))
    }
    return try FailureModel(measured: ClusterLayout(nodes), roundTripMilliseconds: 70)
  }

  private static func scenario(_ name: String, of model: FailureModel) throws -> FailureScenario {
    FailureScenario(try #require(model.failures.first { $0.name == name }), of: model)
  }

  /// Returns the steps of a scenario without their times.
  private static func steps(_ lines: [String]) -> [String] {
    lines.filter { $0.hasPrefix("at ") }
      .map { $0.split(separator: " ").dropFirst(2).joined(separator: " ") }
  }

  /// Returns a phase in which node n waits 100n ms and has a p50 of n ms, where it serves a level.
  private static func phase(_ label: String, serving: [String: [Int64]] = [:]) -> JSONValue {
    let levels = ["local", "quorum", "final", "ordered"].map { tier -> JSONValue in
      let nodes = (Int64(1)...5).map { node -> JSONValue in
        [
          "node": .integer(node), "available": .bool(serving[tier]?.contains(node) ?? true),
          "probes": .integer(20), "served": .integer(node == 1 ? 20 : 19),
          "outageNanoseconds": .integer(node * 100_000_000),
          "p50Nanoseconds": .integer(node * 1_000_000),
          "p99Nanoseconds": .integer(node * 2_000_000),
        ]
      }
      return ["tier": .string(tier), "reason": .null, "nodes": .array(nodes)]
    }
    return ["label": .string(label), "levels": .array(levels)]
  }

  private static func report(
    _ regions: String, losing name: String, serving: [String: [Int64]]
  ) throws -> FailureReport {
    let model = try planned(regions)
    let phases = [phase("no fault"), phase("isolate 1", serving: serving), phase("heal")]
    let result: JSONValue = ["failures": [], "verdict": ["phases": .array(phases)]]
    return FailureReport(model, [try FailureOutcome(scenario(name, of: model), result: result)])
  }

  /// Returns the lines of a report, with single spaces between the columns.
  private static func lines(_ report: FailureReport) -> [String] {
    report.text(Transcript().console()).split(separator: "\n")
      .map { $0.split(separator: " ").joined(separator: " ") }
  }

  @Test(arguments: [
    ("--regions eu=9,us=8", "17 nodes are too many: at most 16"),
    ("--regions eu=1", "at least 2 nodes"), ("--regions eu", "has 'eu': expected a name"),
    ("--regions eu=2,", "has '': expected a name"), ("--regions =2", "has '=2'"),
    ("--regions eu=0,us=2", "has 'eu=0'"), ("--regions eu=-1,us=3", "has 'eu=-1'"),
    ("--regions eu=9223372036854775807,us=1", "1 to 16 nodes"),
    ("--regions eu=1,eu=2", "has 'eu' twice"), ("--nodes 17", "from 2 to 16"),
    ("--regions \(String(repeating: "x", count: 33))=2", "at most 32 bytes"),
    ("--nodes 3 --regions eu=3", "mutually exclusive"),
    ("--nodes 3 --round-trip 5", "applies between regions"),
    ("--regions eu=1,us=1 --round-trip 0", "from 1 to 1000"),
  ])
  func `a bad layout is a usage error`(options: String, message: String) {
    let transcript = Transcript()
    let words = "simulate failures \(options)".split(separator: " ").map(String.init)
    #expect(Tool.standard { _ in 0 }.run(words, console: transcript.console()) == 64)
    #expect(transcript.errors.contains(message), "\(transcript.errors)")
  }

  @Test func `each node and region fails once`() throws {
    #expect(
      try Self.planned("eu=2,us=2,asia=1").failures.map(\.label) == [
        "eu-1", "eu-2", "us-1", "us-2", "asia-1 (region asia)", "region eu", "region us",
      ])
    #expect(try Self.planned("eu=2").failures.map(\.name) == ["node-1", "node-2"])
  }

  @Test func `the default roles need no step but the failure`() throws {
    let lines = try Self.scenario("region-us", of: Self.planned("eu=2,us=2,asia=1")).statements
    #expect(
      lines.filter { !$0.hasPrefix("#") } == [
        "protocol current", "nodes 5", "region eu 1,2", "region us 3,4", "region asia 5",
        "network delay 1ms", "distance eu us 35ms", "distance eu asia 35ms",
        "distance us asia 35ms", "duration 7900ms", "clients 1 rate 4/s", "commands 1 rate 2/s",
        "probes every 250ms", "at 2000ms isolate us for 5400ms",
      ])
  }

  @Test func `a region whose name is no word becomes a list of nodes`() throws {
    let model = try Self.planned("../x=2,leader=2,7=1")
    #expect(model.failures.suffix(2).map(\.name) == ["region-1", "region-2"])
    let lines = try Self.scenario("region-2", of: model).statements
    #expect(lines.contains("distance 1,2 3,4 35ms"))
    #expect(Self.steps(lines) == ["isolate 3,4 for 5400ms"])
  }

  @Test func `every scenario parses`() throws {
    let models = [
      try FailureModel(nodes: 2), try Self.planned("eu=6,us=5,asia=5"),
      try Self.planned("a b#=2,all=2,node-1=1"),
      try Self.running(3, voters: 0..<3, validators: 1..<2),
      try Self.running(16, voters: 3..<10, validators: 0..<16),
    ]
    for model in models {
      for failure in model.failures {
        let scenario = FailureScenario(failure, of: model)
        for lines in [scenario.statements, scenario.deployedStatements] {
          let parsed = try Scenario(name: failure.name, parsing: lines.joined(separator: "\n"))
          #expect(parsed.nodeCount == model.layout.nodes.count)
        }
      }
    }
  }

  @Test func `planned roles are spread over the regions`() throws {
    let layout = try Self.planned("eu=6,us=5,asia=1").layout
    #expect(layout.members(of: .voters) == [0, 1, 6, 7, 11])
    #expect(layout.members(of: .validators) == [0, 1, 2, 3, 4, 6, 7, 8, 9, 11])
  }

  @Test func `steps reproduce the roles, except on the deployed cluster`() throws {
    let model = try Self.running(7, voters: 0..<5, validators: 3..<7)
    let scenario = try Self.scenario("node-1", of: model)
    #expect(
      Self.steps(scenario.statements) == [
        "validators remove 6,7", "validators remove 5", "role 3 learner", "role 4 learner", "heal",
        "isolate 5 for 4040ms",
      ])
    #expect(Self.steps(scenario.deployedStatements) == ["isolate 1 for 4040ms"])
  }

  @Test func `nodes join a sole validator`() throws {
    let model = try Self.running(3, voters: 0..<3, validators: 1..<2)
    #expect(
      Self.steps(try Self.scenario("node-2", of: model).statements) == [
        "join 2", "join 3", "role 2 voter", "role 3 voter", "heal", "isolate 1 for 4040ms",
      ])
  }

  @Test(arguments: [6, 7], 2...5)
  func `five voters keep a majority exactly if more would`(count: Int, lost: Int) throws {
    let nodes = (0..<count).map {
      ClusterLayout.Node(
        name: "n\($0)", region: $0 < lost ? "eu" : "us", role: .voter, isValidator: true)
    }
    let model = try FailureModel(measured: ClusterLayout(nodes), roundTripMilliseconds: 70)
    let steps = Self.steps(try Self.scenario("region-eu", of: model).statements)
    let voters = (1...count).filter { !steps.contains("role \($0) learner") }
    #expect(voters.count == 5)
    #expect((voters.count { $0 > lost } >= 3) == (2 * (count - lost) > count))
  }

  @Test func `the round trips of a silent member are those of its region`() throws {
    var nodes = zip(["a", "b", "c"], ["eu", "us", "us"]).map {
      ClusterLayout.Node(name: $0, region: $1, role: .voter, isValidator: true)
    }
    nodes[0].roundTrips = [1: 90_000]
    nodes[1].roundTrips = [0: 84_000]
    let model = try FailureModel(measured: ClusterLayout(nodes), roundTripMilliseconds: 70)
    #expect(model.distances.map(\.roundTripMicroseconds) == [84_000, 84_000, 2_000])
    #expect(model.notes[0].hasPrefix("no response from c: "))
    #expect(model.notes[1] == "no round trip was measured between a and c: assumed 84 ms")
  }

  @Test func `only the survivors count, although the lost side has a majority`() throws {
    let report = try Self.report(
      "us=2,eu=3", losing: "region-eu",
      serving: ["quorum": [3, 4, 5], "ordered": [3, 4, 5], "final": []])
    let lines = Self.lines(report)
    #expect(lines.contains("no fault" + String(repeating: " up 500 (5/10)", count: 4)))
    #expect(lines.contains("region eu up 200 (2/4) unavailable unavailable unavailable"))
    #expect(lines.count { $0.hasPrefix("losing region eu stops ") } == 2)
    #expect(report.isPassed)
    let levels = try #require(report.json["failures"]?.array?.first?["levels"]?.array)
    #expect(levels.map { $0["available"]?.bool } == [true, false, false, false])
    #expect(levels[1]["reason"] == "it leaves 2 of 5 voters, and a quorum is 3")
  }

  @Test func `a stall despite a quorum is reported`() throws {
    let serving: [String: [Int64]] = ["final": [], "ordered": [2, 3, 4]]
    let report = try Self.report("eu=2,us=2,asia=1", losing: "node-1", serving: serving)
    #expect(
      Self.lines(report).suffix(2) == [
        "without eu-1, final did not recover in time: no surviving node served it",
        "without eu-1, ordered did not recover at asia-1",
      ])
  }

  @Test func `a run that crashed fails the report, and one without figures is an error`() throws {
    let model = try FailureModel(nodes: 3)
    let scenario = try Self.scenario("node-1", of: model)
    let crash = try FailureOutcome(scenario, result: ["failures": ["the program crashed"]])
    let report = FailureReport(model, [crash])
    #expect(!report.isPassed)
    #expect(Self.lines(report).contains("node-1 - - - -"))
    #expect(Self.lines(report).last == "FAIL node-1: the program crashed")
    #expect(throws: WorkFailure.self) { try FailureOutcome(scenario, result: ["failures": []]) }
  }

  @Test func `the picture escapes names`() throws {
    let html = try Self.report("<b>&=2,us=3", losing: "region-1", serving: ["final": []]).html
    #expect(html.contains("region &lt;b&gt;&amp;"))
    #expect(!html.contains("<b>"))
    #expect(html.ranges(of: ">unavailable<").count == 1)
  }
}
