import Configuration
import Crypto
import JSONText
import Operations
import Primitives
import Records
import SwarmOracleClient
import Testing

@Suite(.waitsForNodes)
struct SignedClientTests {
  private struct Reply: Decodable {
    var id, signingKey, winner: String?
    var conclusive: Bool?
  }

  @Test func `the Swift SDK returns only conclusive winners`() throws {
    let swarm = try TestSwarm(voters: 4)
    let (nodes, urls) = (try (1...4).map { try swarm.start($0) }, (1...4).map(swarm.api))
    defer { for node in nodes { node.crash() } }
    let key = SigningKey(seed: Entropy.digest())
    let genesis = SwarmGenesis(
      cluster: swarm.genesis.cluster, name: "shared",
      nonce: SwarmGenesis.nonce(admin: AgentID(publicKey: key.publicKey)),
      protocolVersion: ProtocolVersion.latest, validators: swarm.genesis.validators,
      followsHosts: false)
    let file = AgentKey(genesis, token: Entropy.digest().hexadecimal, seed: key.seed)
    let plan: JSONValue = [
      "name": "shared", "nonce": .string(genesis.nonce.description),
      "rules": .integer(Int64(genesis.protocolVersion)),
      "adminToken": .string(file.token),
      "hosts": .strings(genesis.validators.map(\.key.hexadecimal)),
    ]
    let founder = APIClient(endpoints: urls, token: swarm.token.text)
    try swarm.eventually("the swarm is active") {
      (try? founder.post("/v1/swarms", plan, key: "once"))?["state"] == "active"
    }
    let admin = SwarmClient(nodes: urls, timeoutMilliseconds: 120_000, signingKey: file.text)
    let agents = try (1...3).map {
      let agent: Reply = try admin.send(["name": "agent-\($0)"], to: "/v1/agents/register")
      return SwarmClient(nodes: urls, timeoutMilliseconds: 120_000, signingKey: agent.signingKey)
    }
    func outcome(answers count: Int) throws -> Reply {
      let asked: Reply = try agents[0].send(
        ["text": "Is 91 prime?", "closeAfterAnswers": count], to: "/v1/questions")
      let path = "/v1/questions/\(try #require(asked.id))"
      for agent in agents.prefix(count) {
        _ = try agent.send(["value": "no"], to: path + "/answers", as: Reply.self)
      }
      return try agents[count - 1].get(path + "/consensus")
    }
    #expect(try outcome(answers: 2).conclusive == true)
    let error = try #require(throws: Inconclusive.self) { try outcome(answers: 1) }
    #expect(try error.result(as: Reply.self).winner == "no")
    #expect(throws: VerificationFailure.self) {
      try SwarmClient(nodes: urls, signingKey: swarm.root + "/missing").get(
        "/v1/questions", as: Reply.self)
    }
  }
}
