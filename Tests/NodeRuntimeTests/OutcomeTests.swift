import Configuration
import Foundation
import HTTPClient
import JSONText
import Testing

/// Question outcomes on real nodes, through every read endpoint.
@Suite(.waitsForNodes)
struct OutcomeTests {
  private final class Fixture {
    let swarm: TestSwarm
    var nodes: [NodeChild]
    var agents: [String] = []

    /// Starts the voters and registers agents with them round-robin.
    init(voters: Int, agents count: Int) throws {
      let swarm = try TestSwarm(voters: voters)
      self.swarm = swarm
      nodes = try (1...voters).map { try swarm.start($0) }
      agents = try (0..<count).map {
        try swarm.register("Agent \($0)", level: "final", at: $0 % voters + 1)
      }
    }

    func send(
      _ path: String, _ body: String, by token: String, at node: Int = 1, level: String = "final"
    )
      throws -> (status: Int, json: JSONValue)
    {
      let response = try swarm.send(
        "POST", "/v1/\(path)?consistency=\(level)&timeout=30000", to: node, token: token, body)
      return (Int(response.status), try JSONValue.parse(response.body))
    }

    @discardableResult
    func post(_ path: String, _ body: String = "", by token: String, at node: Int = 1) throws
      -> JSONValue
    {
      let (status, json) = try send(path, body, by: token, at: node)
      try #require(status < 300, "\(String(decoding: json.compact, as: UTF8.self))")
      return json
    }

    /// Asks a question as the first agent and submits one answer per agent. Returns the question's
    /// path.
    func ask(_ extraFields: String = "", answers: [String] = []) throws -> String {
      let question = try post(
        "questions", #"{"text":"What is it?","minimumAnswers":1\#(extraFields)}"#, by: agents[0])
      let path = "questions/\(try #require(question["id"]?.string))"
      for (agent, value) in zip(agents, answers) {
        try post(path + "/answers", #"{"value":"\#(value)"}"#, by: agent)
      }
      return path
    }

    func registerResolver() throws -> String {
      let body =
        #"{"name":"Judge","description":"","platform":"custom","capabilities":["resolve"]}"#
      return try #require(post("agents/register", body, by: swarm.token.text)["apiKey"]?.string)
    }

    func settled(_ path: String, at node: Int = 1) throws -> JSONValue {
      var outcome = JSONValue.null
      try swarm.eventually("the question is settled") {
        outcome = try swarm.get("/v1/\(path)/consensus", from: node)
        return outcome["settled"]?.bool == true
      }
      return outcome
    }

    func listed(phase: String) throws -> [String] {
      try swarm.get("/v1/questions?phase=\(phase)")["questions"]?.array?.map {
        "questions/\($0["id"]?.string ?? "")"
      } ?? []
    }
  }

  @Test func `a settled outcome is unchanged by later ground truths and a crash`() throws {
    let fixture = try Fixture(voters: 1, agents: 4)
    let path = try fixture.ask(
      #","closeAfterAnswers":4"#, answers: ["Paris", "It is Paris.", "paris", "Lyon"])
    let first = try fixture.settled(path)
    #expect(first["phase"] == "CONSENSUS" && first["winner"]?.string?.lowercased() == "paris")
    let weights = try fixture.swarm.get("/v1/\(path)/explanation")["answers"]
    let resolver = try fixture.registerResolver()
    for _ in 0..<4 {
      let other = try fixture.ask(answers: ["red", "green", "blue", "white"])
      try fixture.post(other + "/resolve", #"{"value":"snow","aliases":["white"]}"#, by: resolver)
      #expect(try fixture.swarm.get("/v1/\(other)/explanation")["resolution"]?["value"] == "snow")
    }
    let open = try fixture.ask(answers: ["Paris", "Paris", "Paris", "Lyon"])
    #expect(try fixture.swarm.get("/v1/\(open)/consensus")["winner"] == "Lyon")
    fixture.nodes[0].crash()
    let offline = try NodeChild([
      "explain", String(path.dropFirst("questions/".count)), "--dir",
      fixture.swarm.members[0].directory,
    ])
    #expect(
      offline.waitForExit() == 0
        && offline.line(containing: "CONSENSUS, leading answer: Paris") != nil, "\(offline.log)")
    fixture.nodes[0] = try fixture.swarm.start(1)
    for read in ["/consensus", "/consensus?consistency=final", "/explanation"] {
      let outcome = try fixture.swarm.get("/v1/\(path)\(read)")
      #expect(outcome["phase"] == first["phase"] && outcome["winner"] == first["winner"], "\(read)")
    }
    #expect(try fixture.settled(path)["groups"] == first["groups"])
    #expect(try fixture.swarm.get("/v1/\(path)/explanation")["answers"] == weights)
    #expect(
      try fixture.listed(phase: "CONSENSUS") == [path] && fixture.listed(phase: "OPEN") == [open])
  }

  @Test func `the asker or the operator closes a question, which then has its estimate`() throws {
    let fixture = try Fixture(voters: 2, agents: 6)
    let path = try fixture.ask(
      #","type":"integer""#, answers: ["98", "101", "103.0", "5000", "5000"])
    #expect(try fixture.send(path + "/close", "", by: fixture.agents[1]).status == 403)
    let closed = try fixture.post(path + "/close", "{}", by: fixture.agents[0])
    #expect(closed["phase"] == "CLOSED" && closed["settled"]?.bool == true)
    let outcome = try fixture.settled(path, at: 2)
    #expect(outcome["winner"] == "5000" && outcome["numeric"]?["estimate"]?.integer == 103)
    #expect(
      try fixture.swarm.get("/v1/\(path)/consensus?consistency=final")["numeric"]
        == outcome["numeric"])
    #expect(
      try fixture.send(path + "/answers", #"{"value":"1"}"#, by: fixture.agents[5]).status == 409)
    let empty = try fixture.ask()
    #expect(
      try fixture.post(empty + "/close", by: fixture.swarm.token.text, at: 1)["phase"] == "CLOSED")
  }

  @Test func `an answer that the ledger rejected is marked as refused and does not count`() throws {
    let fixture = try Fixture(voters: 2, agents: 2)
    let paths = try (0..<2).map { _ in try fixture.ask(answers: ["Paris"]) }
    let (agent, body) = (fixture.agents[1], #"{"value":"Lyon","stake":600}"#)
    #expect(
      try fixture.send(paths[0] + "/answers", #"{"value":"Lyon","stake":1001}"#, by: agent).status
        == 422)
    // While nothing becomes final, each stake is within the balance.
    fixture.nodes[1].crash()
    for path in paths {
      #expect(try fixture.send(path + "/answers", body, by: agent, level: "local").status == 201)
    }
    fixture.nodes[1] = try fixture.swarm.start(2)
    try fixture.swarm.eventually("the second answer is refused") {
      try fixture.swarm.get("/v1/\(paths[1])/consensus")["answersCounted"]?.integer == 1
    }
    for isClosed in [false, true] {
      if isClosed { try fixture.post(paths[1] + "/close", by: fixture.agents[0]) }
      let answers = try fixture.swarm.get("/v1/\(paths[1])/answers")["answers"]?.array ?? []
      #expect(answers.filter { $0["refused"]?.bool == true }.map { $0["value"] } == ["Lyon"])
      #expect(try fixture.swarm.get("/v1/\(paths[1])")["answersCounted"]?.integer == 1)
    }
    try fixture.swarm.waitUntilConverged([fixture.swarm.api(1), fixture.swarm.api(2)])
  }

  @Test func `a rejected revision with an earlier stamp does not change the winner's text`() throws
  {
    let fixture = try Fixture(voters: 4, agents: 2)
    let path = try fixture.ask(#","rounds":1,"closeAfterAnswers":2"#, answers: ["Paris", "Lyon"])
    try fixture.swarm.eventually("the last node knows of the debate") {
      try fixture.swarm.get("/v1/\(path)", from: 4)["phase"] == "DEBATING"
    }
    // The last node accepts revisions while the others are down, and is down while they settle.
    for node in fixture.nodes.prefix(3) { node.crash() }
    for agent in fixture.agents {
      let body = #"{"value":"Nice"}"#
      #expect(
        try fixture.send(path + "/revisions", body, by: agent, at: 4, level: "local").status == 201)
    }
    fixture.nodes[3].crash()
    fixture.nodes = try (1...3).map { try fixture.swarm.start($0) }
    for agent in fixture.agents {
      try fixture.swarm.eventually("the revision is final") {
        try fixture.send(path + "/revisions", #"{"value":"Rome"}"#, by: agent).status < 300
      }
    }
    try fixture.post(path + "/close", by: fixture.agents[0])
    #expect(try fixture.settled(path)["winner"] == "Rome")
    fixture.nodes.append(try fixture.swarm.start(4))
    try fixture.swarm.waitUntilConverged((1...4).map(fixture.swarm.api))
    for read in ["/consensus", "/consensus?consistency=final", "/explanation"] {
      #expect(try fixture.swarm.get("/v1/\(path)\(read)")["winner"] == "Rome", "\(read)")
    }
  }

  @Test func `the second opinion learns from agreement, and decides nothing`() throws {
    let fixture = try Fixture(voters: 1, agents: 5)
    for number in 0..<12 {
      _ = try fixture.ask(answers: ["same", "same", "x\(number)", "y\(number)", "z\(number)"])
    }
    let path = try fixture.ask(answers: ["Paris", "Paris", "Lyon", "Lyon", "Lyon"])
    let estimate = try fixture.swarm.get("/v1/\(path)/estimate")
    #expect(estimate["winner"] == "Paris" && estimate["basedOn"]?["questions"]?.integer == 13)
    #expect(estimate["secondOpinion"]?.bool == true && estimate["final"]?.bool == false)
    #expect(try fixture.swarm.get("/v1/\(path)/consensus")["winner"] == "Lyon")
  }

  @Test func `an escrowed answer survives the loss of its node and a restart of all others`() throws
  {
    let fixture = try Fixture(voters: 4, agents: 4)
    let path = try fixture.ask(#","mode":"bft""#, answers: ["Lyon"])
    try fixture.swarm.eventually("the last node reaches the others") {
      let members = try fixture.swarm.get("/v1/members", from: 4)["members"]?.array ?? []
      return members.count { $0["reachable"]?.bool == true } == 4
    }
    let reply = try fixture.post(
      path + "/answers", #"{"value":"Paris"}"#, by: fixture.agents[3], at: 4)
    #expect(reply["survivesNodeLoss"]?.bool == true)
    let local = try fixture.send(
      path + "/answers", #"{"value":"Paris"}"#, by: fixture.agents[1], level: "local")
    #expect(local.json["survivesNodeLoss"]?.bool == false)
    try fixture.swarm.waitUntilConverged((1...4).map(fixture.swarm.api))
    for node in fixture.nodes { node.crash() }
    fixture.nodes = try (1...3).map { try fixture.swarm.start($0) }
    let listing = try fixture.swarm.send("GET", "/v1/\(path)/answers", to: 2, level: "local").body
    #expect(!String(decoding: listing, as: UTF8.self).contains("Paris"))
    try fixture.swarm.eventually("the question is closed") {
      try fixture.send(path + "/close", "", by: fixture.agents[0]).status < 300
    }
    for node in 1...3 {
      let outcome = try fixture.settled(path, at: node)
      #expect(outcome["answersCounted"]?.integer == 3 && outcome["winner"] == "Paris")
    }
  }
}
