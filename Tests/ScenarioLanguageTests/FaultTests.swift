import Histories
import Primitives
import ScenarioLanguage
import Testing

struct FaultTests {
  private static let layout = "nodes 5\nregion eu 1,2\nregion us 3, 4\nregion asia 5\n"

  private func scenario(_ text: String) throws(ScenarioError) -> Scenario {
    try Scenario(name: "test", parsing: Self.layout + text)
  }

  private func fault(_ text: String) throws -> Fault {
    try #require(try scenario("at 1s \(text)").steps.first).fault
  }

  @Test(
    arguments: [
      "isolate X", "isolate X for 2s", "kill X", "kill X for 1500us", "stop X", "stop X for 1s",
      "pause X", "pause X for 1s", "wipe X", "wipe X for 1s", "damage X", "fail sync X",
      "fail sync X for 1s", "rejoin X for 1s", "upgrade X for 1s", "slow disk X 250us",
      "slow network X 20ms for 1s", "clock X jump 1s", "clock X jump back 1s for 2s",
      "role X learner", "validators add X", "equivocate X to 4", "forge X", "power loss X",
      "flip X newest log.tail", "full disk X", "hung disk X for 1s", "cut X -> 4 for 1s",
      "cut others -> X", "clog X -> others for 1s",
    ], ["2", "1,3", "leader", "follower", "all", "eu", "eu,5"])
  func `a fault takes every target, and its label parses to the same fault`(
    template: String, target: String
  ) throws {
    let parsed = try fault(template.replacing("X", with: target))
    #expect(try fault(parsed.label) == parsed)
  }

  @Test(arguments: [
    "heal", "transfer", "start all", "remove leader", "join 5", "slow network 20ms",
    "partition leader | others for 1000ms", "validators add 5 remove 1,2", "validators remove 2",
    "lie 4 silent for 1000ms",
  ]) func `a label is the fault's text`(text: String) throws {
    #expect(try fault(text).label == text)
  }

  @Test(arguments: [
    ("isolate eu", "13 14 15 23 24 25 31 32 41 42 51 52"), ("cut others -> 1", "21 31 41 51"),
    ("partition eu / asia", "15 25 51 52"), ("cut eu -> eu", "12 21"),
    ("clog leader -> follower for 1s", "23"), ("partition leader | eu", "12 21"),
    ("slow network 5 1ms", "15 25 35 45 51 52 53 54"), ("cut leader -> 2", ""),
  ]) func `a fault affects the links between its targets`(text: String, expected: String) throws {
    let links = try fault(text).resolved(leader: 1, follower: 2).links(nodeCount: 5)
    #expect(links.map { "\($0.from + 1)\($0.to + 1)" }.sorted().joined(separator: " ") == expected)
  }

  @Test func `isolating all nodes separates each from every other`() throws {
    #expect(try fault("isolate all").sides(nodeCount: 3) == [[0], [1], [2]])
  }

  @Test func `a distance between groups applies to each pair once`() throws {
    let text = "distance eu us 40ms\ndistance eu eu 1ms\ndistance asia asia 1ms"
    let distances = try scenario(text).network.distances.map {
      "\($0.low + 1)\($0.high + 1):\($0.delay.nanoseconds / 1_000_000)"
    }
    #expect(distances == ["13:40", "14:40", "23:40", "24:40", "12:1"])
  }

  @Test func `only steps that say so, and those of chaos, are optional`() throws {
    let written = try scenario(
      "at 1s kill 1\nat 2s partition 1/2 for 1s if safe\nchaos wipes 2 leader-crashes 1 cuts 1")
    #expect(written.steps.map(\.isOptional) == [false, true])
    var random = Xoshiro256(seed: 1, purpose: "chaos")
    let statements = written.chaosSteps(&random).map(\.statement)
    let expanded = try scenario(statements.joined(separator: "\n"))
    #expect(expanded.steps.map(\.isOptional) == [true, true, true, true, true])
  }

  @Test func `the statements for whole nodes are listed`() throws {
    let parsed = try scenario(
      """
      signed
      probes every 10ms
      at 1s isolate 5 for 1s
      at 1s kill 5 if safe
      at 2s stop 1 for 1s
      at 3s join 5
      expect progress
      expect healthy
      """)
    #expect(
      parsed.fullStatements == ["signed", "stop", "join", "expect progress", "expect healthy"])
    #expect(parsed.joiners == [4] && parsed.hasSignedSwarm)
    #expect(parsed.probeInterval == .milliseconds(10))
  }

  @Test(arguments: [
    ("at 1s kill mars", 1, "define a region first"), ("region leader 1", 1, "keyword"),
    ("region 7 1", 1, "cannot name a region"), ("region node-1 1", 1, "cannot name a region"),
    ("region a 1,2\nregion b 2", 2, "node 2 is already in the region 'a'"),
    ("region a 1\nregion a 2", 2, "defined twice"), ("region a 1\nnodes 3", 2, "before every"),
    ("region a leader", 1, "no meaning"), ("at 1s kill others", 1, "no meaning"),
    ("at 1s start leader", 1, "no meaning"), ("at 1s lie leader omit", 1, "no meaning"),
    ("at 1s kill for 1s", 1, "instead of 'for'"), ("distance 2 2 1ms", 1, "two different nodes"),
    ("at 1s cut others -> others", 1, "two different nodes"),
    ("at 1s partition leader | leader", 1, "twice"), ("at 1s clog 1 -> 2", 1, "'for'"),
    ("at 1s damage 1 for 1s", 1, "takes no 'for'"), ("at 1s kill 1 if", 1, "'safe'"),
    ("swarms 2\nat 1s kill leader in swarm 2", 2, "whole nodes"),
    ("at 1s join 1", 1, "cannot join"), ("at 1s join 3", 1, "highest numbers"),
    ("at 1s join 5\nat 2s join 5", 2, "joins twice"),
    ("at 3s join 5\nat 1s kill 5", 2, "does not exist until it joins at 3000ms"),
    ("at 1s join 5\nat 2s lie 5 omit", 2, "no signed swarm"),
    ("nodes 3\nsigned", 2, "4 to 16 nodes"), ("nodes 4\nsigned\nat 1s join 4", 2, "from the start"),
    ("probes every 9ms", 1, "10ms to 1m"), ("probes every 61s", 1, "10ms to 1m"),
  ]) func `bad input is rejected with its line`(text: String, line: Int, message: String) throws {
    let error = try #require(throws: ScenarioError.self) {
      try Scenario(name: "bad", parsing: text)
    }
    #expect(error.line == line)
    #expect(error.message.contains(message), "\(error.message)")
  }
}
