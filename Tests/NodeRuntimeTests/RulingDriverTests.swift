import Configuration
import Foundation
import HTTPClient
import JSONText
import Testing

/// The ledger's refusals in the live tables of real nodes.
@Suite(.waitsForNodes)
struct RulingDriverTests {
  @Test func `a final response and the first read after a rebuild both follow the rulings`() throws
  {
    let swarm = try TestSwarm(voters: 2)
    var nodes = try (1...2).map { try swarm.start($0) }
    let token = try swarm.register("Agent", level: "final")
    let questions = try (1...3).map {
      try swarm.ask("What is number \($0)?", token: token, level: "final")
    }
    func totalAnswers() throws -> Int64? {
      try swarm.get("/v1/analytics?consistency=local")["totalAnswers"]?.integer
    }
    // While nothing becomes final, each stake is within the balance. The ledger accepts only one.
    nodes[1].crash()
    for question in questions {
      let response = try swarm.send(
        "POST", "/v1/questions/\(question)/answers?consistency=local", token: token,
        #"{"value":"Lyon","stake":600}"#)
      #expect(response.status == 201)
    }
    #expect(try totalAnswers() == 3)
    nodes[1] = try swarm.start(2)
    _ = try swarm.register("Later agent", level: "final")
    #expect(try totalAnswers() == 1)

    let digest = try swarm.waitUntilConverged([swarm.api(1), swarm.api(2)])
    for node in nodes { node.crash() }
    let directory = "\(swarm.members[0].directory)/data/main"
    for name in try FileManager.default.contentsOfDirectory(atPath: directory)
    where name.hasPrefix("state.db") {
      try FileManager.default.removeItem(atPath: "\(directory)/\(name)")
    }
    nodes[0] = try swarm.start(1)
    #expect(try totalAnswers() == 1)
    #expect(try swarm.waitUntilConverged([swarm.api(1)]) == digest)
  }
}
