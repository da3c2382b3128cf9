import Configuration
import Foundation
import HTTPClient
import JSONText
import Testing

/// The outcomes of questions on real nodes, read in every way.
@Suite(.waitsForNodes)
struct OutcomeTests {
  private final class Scene {
    let swarm: TestSwarm
    var nodes: [NodeChild]
    var agents: [String] = []

    /// Starts voters, and registers agents at them in turn.
    init(voters: Int, agents count: Int) throws {
      let swarm = try TestSwarm(voters: voters)
      self.swarm = swarm
      nodes = try (1...voters).map { try swarm.start($0) }
      for number in 1...voters {
        try swarm.eventually("the newest rules are in force") {
          try swarm.get("/v1/control", from: number)["rules"]?["inForce"]?.integer ?? 0 >= 7
        }
      }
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

    /// Has the first agent ask, and the agents answer in turn; gives the question's path.
    func ask(_ more: String = "", answers: [String] = []) throws -> String {
      let asked = try post(
        "questions", #"{"text":"What is it?","minimumAnswers":1\#(more)}"#, by: agents[0])
      let path = "questions/\(try #require(asked["id"]?.string))"
      for (agent, value) in zip(agents, answers) {
        try post(path + "/answers", #"{"value":"\#(value)"}"#, by: agent)
      }
      return path
    }

    func judge() throws -> String {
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

  @Test func `a settled question keeps its outcome through later truths and a crash`() throws {
    let scene = try Scene(voters: 1, agents: 4)
    let path = try scene.ask(
      #","closeAfterAnswers":4"#, answers: ["Paris", "It is Paris.", "paris", "Lyon"])
    let first = try scene.settled(path)
    #expect(first["phase"] == "CONSENSUS" && first["winner"]?.string?.lowercased() == "paris")
    let weights = try scene.swarm.get("/v1/\(path)/explanation")["answers"]
    let judge = try scene.judge()
    for _ in 0..<4 {
      let other = try scene.ask(answers: ["red", "green", "blue", "white"])
      try scene.post(other + "/resolve", #"{"value":"snow","aliases":["white"]}"#, by: judge)
      #expect(try scene.swarm.get("/v1/\(other)/explanation")["resolution"]?["value"] == "snow")
    }
    let open = try scene.ask(answers: ["Paris", "Paris", "Paris", "Lyon"])
    #expect(try scene.swarm.get("/v1/\(open)/consensus")["winner"] == "Lyon")
    scene.nodes[0].crash()
    let offline = try NodeChild([
      "explain", String(path.dropFirst("questions/".count)), "--dir",
      scene.swarm.places[0].directory,
    ])
    #expect(
      offline.waitForEnd() == 0
        && offline.line(containing: "CONSENSUS, leading answer: Paris") != nil, "\(offline.log)")
    scene.nodes[0] = try scene.swarm.start(1)
    for read in ["/consensus", "/consensus?consistency=final", "/explanation"] {
      let outcome = try scene.swarm.get("/v1/\(path)\(read)")
      #expect(outcome["phase"] == first["phase"] && outcome["winner"] == first["winner"], "\(read)")
    }
    #expect(try scene.settled(path)["groups"] == first["groups"])
    #expect(try scene.swarm.get("/v1/\(path)/explanation")["answers"] == weights)
    #expect(try scene.listed(phase: "CONSENSUS") == [path] && scene.listed(phase: "OPEN") == [open])
  }

  @Test func `the asker or the operator closes a question, which then has its estimate`() throws {
    let scene = try Scene(voters: 2, agents: 6)
    let path = try scene.ask(#","type":"integer""#, answers: ["98", "101", "$103", "5000", "5000"])
    #expect(try scene.send(path + "/close", "", by: scene.agents[1]).status == 403)
    let closed = try scene.post(path + "/close", "{}", by: scene.agents[0])
    #expect(closed["phase"] == "CLOSED" && closed["settled"]?.bool == true)
    let outcome = try scene.settled(path, at: 2)
    #expect(outcome["winner"] == "5000" && outcome["numeric"]?["estimate"]?.integer == 103)
    #expect(
      try scene.swarm.get("/v1/\(path)/consensus?consistency=final")["numeric"]
        == outcome["numeric"])
    #expect(try scene.send(path + "/answers", #"{"value":"1"}"#, by: scene.agents[5]).status == 409)
    let empty = try scene.ask()
    #expect(
      try scene.post(empty + "/close", by: scene.swarm.token.text, at: 1)["phase"] == "CLOSED")
  }

  @Test func `an answer that the ledger refused is shown as such and does not count`() throws {
    let scene = try Scene(voters: 2, agents: 2)
    let paths = try (0..<2).map { _ in try scene.ask(answers: ["Paris"]) }
    let (agent, body) = (scene.agents[1], #"{"value":"Lyon","stake":600}"#)
    #expect(
      try scene.send(paths[0] + "/answers", #"{"value":"Lyon","stake":1001}"#, by: agent).status
        == 422)
    // While nothing becomes final, each stake is within the balance.
    scene.nodes[1].crash()
    for path in paths {
      #expect(try scene.send(path + "/answers", body, by: agent, level: "local").status == 201)
    }
    scene.nodes[1] = try scene.swarm.start(2)
    try scene.swarm.eventually("the second answer is refused") {
      try scene.swarm.get("/v1/\(paths[1])/consensus")["answersCounted"]?.integer == 1
    }
    for isClosed in [false, true] {
      if isClosed { try scene.post(paths[1] + "/close", by: scene.agents[0]) }
      let answers = try scene.swarm.get("/v1/\(paths[1])/answers")["answers"]?.array ?? []
      #expect(answers.filter { $0["refused"]?.bool == true }.map { $0["value"] } == ["Lyon"])
      #expect(try scene.swarm.get("/v1/\(paths[1])")["answersCounted"]?.integer == 1)
    }
    try scene.swarm.waitUntilEqual([scene.swarm.api(1), scene.swarm.api(2)])
  }

  @Test func `a refused revision with an earlier stamp leaves the winner its text`() throws {
    let scene = try Scene(voters: 4, agents: 2)
    let path = try scene.ask(#","rounds":1,"closeAfterAnswers":2"#, answers: ["Paris", "Lyon"])
    try scene.swarm.eventually("the last node knows of the debate") {
      try scene.swarm.get("/v1/\(path)", from: 4)["phase"] == "DEBATING"
    }
    // The last node takes revisions while the others are down, and is down while they settle.
    for node in scene.nodes.prefix(3) { node.crash() }
    for agent in scene.agents {
      let body = #"{"value":"Nice"}"#
      #expect(
        try scene.send(path + "/revisions", body, by: agent, at: 4, level: "local").status == 201)
    }
    scene.nodes[3].crash()
    scene.nodes = try (1...3).map { try scene.swarm.start($0) }
    for agent in scene.agents {
      try scene.swarm.eventually("the revision is final") {
        try scene.send(path + "/revisions", #"{"value":"Rome"}"#, by: agent).status < 300
      }
    }
    try scene.post(path + "/close", by: scene.agents[0])
    #expect(try scene.settled(path)["winner"] == "Rome")
    scene.nodes.append(try scene.swarm.start(4))
    try scene.swarm.waitUntilEqual((1...4).map(scene.swarm.api))
    for read in ["/consensus", "/consensus?consistency=final", "/explanation"] {
      #expect(try scene.swarm.get("/v1/\(path)\(read)")["winner"] == "Rome", "\(read)")
    }
  }

  @Test func `the second opinion learns from agreement, and decides nothing`() throws {
    let scene = try Scene(voters: 1, agents: 5)
    for number in 0..<12 {
      _ = try scene.ask(answers: ["same", "same", "x\(number)", "y\(number)", "z\(number)"])
    }
    let path = try scene.ask(answers: ["Paris", "Paris", "Lyon", "Lyon", "Lyon"])
    let estimate = try scene.swarm.get("/v1/\(path)/estimate")
    #expect(estimate["winner"] == "Paris" && estimate["basedOn"]?["questions"]?.integer == 13)
    #expect(estimate["secondOpinion"]?.bool == true && estimate["final"]?.bool == false)
    #expect(try scene.swarm.get("/v1/\(path)/consensus")["winner"] == "Lyon")
  }

  @Test func `a hidden answer outlives its node, and a restart of all holders`() throws {
    let scene = try Scene(voters: 4, agents: 4)
    let path = try scene.ask(#","mode":"bft""#, answers: ["Lyon"])
    try scene.swarm.eventually("the last node reaches the others") {
      let members = try scene.swarm.get("/v1/members", from: 4)["members"]?.array ?? []
      return members.count { $0["reachable"]?.bool == true } == 4
    }
    let reply = try scene.post(path + "/answers", #"{"value":"Paris"}"#, by: scene.agents[3], at: 4)
    #expect(reply["survivesNodeLoss"]?.bool == true)
    let local = try scene.send(
      path + "/answers", #"{"value":"Paris"}"#, by: scene.agents[1], level: "local")
    #expect(local.json["survivesNodeLoss"]?.bool == false)
    try scene.swarm.waitUntilEqual((1...4).map(scene.swarm.api))
    for node in scene.nodes { node.crash() }
    scene.nodes = try (1...3).map { try scene.swarm.start($0) }
    let shown = try scene.swarm.send("GET", "/v1/\(path)/answers", to: 2).body
    #expect(!String(decoding: shown, as: UTF8.self).contains("Paris"))
    try scene.swarm.eventually("the question is closed") {
      try scene.send(path + "/close", "", by: scene.agents[0]).status < 300
    }
    for node in 1...3 {
      let outcome = try scene.settled(path, at: node)
      #expect(outcome["answersCounted"]?.integer == 3 && outcome["winner"] == "Paris")
    }
  }
}
