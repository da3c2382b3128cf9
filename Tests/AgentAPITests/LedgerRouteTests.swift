import SwarmBackend
import AgentService
import ExecutionCore
import HTTPServer
import JSONText
import Primitives
import ProofFiles
import Records
import ServiceKit
import Testing

/// Ledger routes: blocks, proofs, receipts and final writes.
struct LedgerRouteTests {
  private let http: TestClient
  private let ledger: SampleLedger
  private static let operation = "\(String(repeating: "0f", count: 32))-3-1"
  private let body = #"{"text":"What is it now?"}"#

  init() {
    http = TestClient(over: TestNode(finalizes: true), finality: true)
    ledger = http.finality
  }

  @Test func `a question's receipt is its decision, or says why there is none`() {
    let asker = http.register("Asker")
    let id = http.post("/v1/questions", token: asker.token, body).json["id"]?.string ?? ""
    let path = "/v1/questions/\(id)/receipt"
    let receipt = http.get(path).json
    #expect(receipt["format"]?.string == ProofFile.decisionFormat)
    #expect(receipt["question"]?.string == id && receipt["proof"]?["rows"] == [])
    #expect(http.get("\(path)?format=verdict").status == 422)
    #expect(http.get("/v1/questions/\(Self.unknown)/receipt").problem == "not-found")
    let refusals: [(DecisionProofResult, String)] = [
      (.notSettled, "not-final"), (.notFinal, "not-final"),
      (.partlyErased(AgentID(high: 1, low: 1)), "erased"),
    ]
    for (result, problem) in refusals {
      ledger.decisionResponse = result
      #expect(http.get(path).problem == problem)
    }
  }

  private static let unknown = "00000000-0000-0000-0000-000000000001"
  private static let reads = [
    "/v1/ledger/head", "/v1/ledger/blocks", "/v1/ledger/blocks/1", "/v1/ledger/epochs",
    "/v1/ledger/validators",
    "/v1/proofs/operation/\(operation)", "/v1/proofs/row/validator/00",
    "/v1/operations/\(operation)/receipt", "/v1/agents/\(unknown)?consistency=final",
    "/v1/questions/\(unknown)?consistency=final",
    "/v1/questions/\(unknown)/consensus?consistency=final",
  ]

  // MARK: Missing ledger and faults

  @Test(arguments: reads)
  func `a node without a ledger returns no-finality`(path: String) {
    let reply = TestClient().get(path)
    #expect(reply.status == 503)
    #expect(reply.problem == "no-finality")
  }

  @Test(arguments: reads.dropFirst())
  func `storage faults propagate to the client`(path: String) {
    ledger.fault = .failed("the disk is gone")
    #expect(http.get(path).problem == "storage-failed")
    ledger.fault = .busy(retryAfterSeconds: 3)
    let busy = http.get(path)
    #expect(busy.problem == "overloaded")
    #expect(busy.header("Retry-After") == "3")
  }

  // MARK: The ledger

  @Test func `the head reports the finalized height and whether finality is running`() {
    let reply = http.get("/v1/ledger/head")
    #expect(reply.json["running"]?.bool == true)
    #expect(reply.json["finalized"]?["height"]?.integer == 4)
    #expect(reply.json["quorum"]?.integer == 3)
    #expect(reply.json["rules"] == .number(http.node.protocolVersion))
    ledger.stopReason = "this node's disk was lost"
    let stopped = http.get("/v1/ledger/head")
    #expect(stopped.json["running"]?.bool == false)
    #expect(stopped.json["stopped"]?.string == "this node's disk was lost")
  }

  @Test func `blocks are returned singly or paginated, with their certificates`() throws {
    let reply = http.get("/v1/ledger/blocks/2")
    #expect(reply.json["height"]?.integer == 2)
    #expect(reply.json["advances"]?.array?.count == 1)
    let read = try LedgerFile.block(fromAPI: reply.json, of: ledger.chain)
    #expect(read.block == ledger.blocks[1].block)
    #expect(read.certificate == ledger.blocks[1].certificate)
    #expect(http.get("/v1/ledger/blocks/1").json["certificate"]?.isNull == true)
    let page = http.get("/v1/ledger/blocks?from=0&limit=3")
    #expect(page.json["blocks"]?.array?.compactMap { $0["height"]?.integer } == [1, 2, 3])
    #expect(page.json["next"]?.integer == 4)
    let last = http.get("/v1/ledger/blocks?from=4&limit=3")
    #expect(last.json["blocks"]?.array?.count == 1)
    #expect(last.json["next"] == nil)
  }

  @Test(arguments: ["0", "5", "01", "-1", "x", "99999999999999999999"])
  func `a height that has no block is not found`(height: String) {
    #expect(http.get("/v1/ledger/blocks/\(height)").problem == "not-found")
  }

  @Test func `epochs include their handovers`() throws {
    let reply = http.get("/v1/ledger/epochs")
    let epochs = try (reply.json["epochs"]?.array ?? []).map {
      try LedgerFile.epoch(fromAPI: $0, of: ledger.chain)
    }
    #expect(epochs.map(\.epoch) == [1, 2])
    #expect(epochs.first?.handover == nil)
    #expect(epochs.last?.handover?.boundary == ledger.blocks[3].block.hash)
    #expect(http.get("/v1/ledger/epochs?from=1&limit=1").json["next"]?.integer == 2)
  }

  // MARK: Proofs and receipts

  @Test func `operation and row proofs parse as proof files`() throws {
    let path = "/v1/proofs/operation/\(LedgerRouteTests.operation)"
    let proof = try LedgerProof(json: http.get(path).json)
    #expect(proof.headers.count == 3 && proof.links == .epochs)
    #expect(try LedgerProof(json: http.get("\(path)?format=2").json).links == .changes)
    let agent = "00000000-0000-4000-8000-000000000001"
    let row = try LedgerProof(
      json: http.get("/v1/proofs/row/stake/\(String(repeating: "ab", count: 16))/\(agent)").json)
    guard case .row(let proven) = row.subject else {
      Issue.record("no row")
      return
    }
    #expect(proven.table == 34)
    let id = try #require(AgentID(text: agent))
    #expect(proven.key == [.bytes(Array(repeating: 0xAB, count: 16)), .bytes(id.bytes)])
    http.get("/v1/proofs/row/record/notes%2Fold/a%2Fb%20c")
    #expect(ledger.proofKeys.last?.key == [.text("notes/old"), .text("a/b c")])
    http.get("/v1/proofs/row/epoch_validators/-7")
    #expect(ledger.proofKeys.last?.key == [.integer(-7)])
  }

  @Test(arguments: [
    ("nothing/00", 404, "not-found"), ("stake/00", 422, "invalid"), ("stake/0/00", 422, "invalid"),
    ("supply/+1", 422, "invalid"), ("supply/00", 422, "invalid"), ("supply/0/1", 422, "invalid"),
  ])
  func `an unknown table or invalid row key is rejected`(path: String, status: Int, problem: String)
  {
    let reply = http.get("/v1/proofs/row/\(path)")
    #expect(reply.status == status)
    #expect(reply.problem == problem)
  }

  @Test(arguments: [
    (LedgerProofResult.unknown, 404, "not-found"), (.notFinal, 409, "not-final"),
    (.overtaken, 503, "not-ready"),
  ])
  func `an unavailable proof reports the reason`(
    result: LedgerProofResult, status: Int, problem: String
  ) {
    ledger.proofResponse = result
    for path in ["operation/\(LedgerRouteTests.operation)", "row/supply/0"] {
      let reply = http.get("/v1/proofs/\(path)")
      #expect(reply.status == status)
      #expect(reply.problem == problem)
    }
  }

  @Test func `the validator list includes proposed changes and omits former validators`() throws {
    let ids = ledger.validators.members
    for (index, status) in [1, 3, 4, 5].enumerated() {
      ledger.rows.append(
        Row(
          Ledger.validatorSchema,
          [
            .bytes(ids[index].key.bytes), .integer(Int64(status)),
            .integer(status == 3 ? 0 : 10_000_000_000),
          ]))
    }
    ledger.changes = [ProposedChange(added: [ids[2]], removed: [ids[3]], supporters: [ids[0]])]
    let result = http.get("/v1/ledger/validators").json
    let validators = try #require(result["validators"]?.array)
    #expect(validators.map { $0["status"]?.string } == ["active", "joining", "leaving"])
    #expect(
      validators.map { $0["node"]?.string } == [0, 2, 3].map { ids[$0].key.hexadecimal })
    #expect(result["lastHeight"]?.integer == 9 && result["quorum"]?.integer == 3)
    let change = try #require(result["changes"]?.array?.first)
    #expect(change["removed"]?.array?.first?.string == ids[3].key.hexadecimal)
    #expect(change["consenting"]?.array?.count == 1)
  }

  @Test func `a receipt is signed and includes the proof on request`() throws {
    let ada = http.register("Ada")
    let written = http.post("/v1/questions?consistency=final", token: ada.token, body)
    let operation = try #require(written.json["operations"]?.array?.first?.string)
    let path = "/v1/operations/\(operation)/receipt"
    let file = try ReceiptFile(json: http.get(path).json)
    try file.receipt.verify(ledger.chain, with: nil)
    #expect(file.receipt.operation.description == operation)
    #expect(file.proof == nil)
    #expect(try ReceiptFile(json: http.get(path + "?proof=1").json).proof != nil)
    #expect(http.get("/v1/operations/\(LedgerRouteTests.operation)/receipt").problem == "not-final")
  }

  // MARK: Writes

  private static let stakedAnswer = TestClient.answer(more: #","stake":100"#)

  /// Answers open questions until an agent's whole balance is at stake.
  private func stakeEverything(of agent: TestClient.Agent) {
    for _ in 0..<10 {
      let path = "/v1/questions/\(http.ask(agent))/answers"
      #expect(http.post(path, token: agent.token, LedgerRouteTests.stakedAnswer).status == 201)
    }
  }

  @Test func `a final write waits for finality and returns its receipts`() throws {
    let ada = http.register("Ada")
    let reply = http.post("/v1/questions?consistency=final", token: ada.token, body)
    #expect(reply.status == 201)
    #expect(http.node.calls.lastLevel == .final)
    #expect(reply.json["consistency"]?["reached"]?.string == "final")
    let receipt = try ReceiptFile(json: try #require(reply.json["receipts"]?.array?.first)).receipt
    try receipt.verify(ledger.chain, with: nil)
    #expect(receipt.operation.description == reply.json["operations"]?.array?.first?.string)
  }

  @Test func `a write that the ledger rejects returns 409 with its receipt`() throws {
    let ada = http.register("Ada")
    stakeEverything(of: ada)
    let reply = http.post(
      "/v1/questions/\(http.ask(ada))/answers?consistency=final", token: ada.token,
      LedgerRouteTests.stakedAnswer)
    #expect(reply.status == 409)
    #expect(reply.problem == "refused-finally")
    #expect(reply.json["detail"]?.string?.contains("balance was below its stake") == true)
    let receipt = try ReceiptFile(json: try #require(reply.json["receipts"]?.array?.first)).receipt
    #expect(receipt.code == 8)
  }

  @Test func `receipts of a batch are signed only when one of its answers was refused`() throws {
    let ada = http.register("Ada")
    let question = try #require(
      http.post("/v1/questions", token: ada.token, body).json["id"]?.string)
    let path = "/v1/agents/\(ada.id)/answers/batch?consistency=final"
    func batch(_ question: String) -> String {
      #"{"answers":[{"question":"\#(question)",\#(LedgerRouteTests.stakedAnswer.dropFirst())]}"#
    }
    let reply = http.post(path, token: ada.token, batch(question))
    #expect(reply.status == 200)
    #expect(reply.json["accepted"]?.integer == 1)
    #expect(ledger.signedReceiptCount == 0)
    stakeEverything(of: ada)
    let other = try #require(http.post("/v1/questions", token: ada.token, body).json["id"]?.string)
    let refused = http.post(path, token: ada.token, batch(other))
    let problem = try #require(refused.json["results"]?.array?.first?["problem"])
    #expect(problem["type"] == "/problems/refused-finally")
    #expect(problem["receipts"]?.array?.count == 1)
    #expect(ledger.signedReceiptCount == 1)
  }

  @Test func `a retry whose first attempt went through another node is replayed`() throws {
    let ada = http.register("Ada")
    let key = [HTTPField("Idempotency-Key", "first-try")]
    let sent = http.start(
      .post, "/v1/questions?consistency=final", token: ada.token, body: Array(body.utf8),
      headers: key)
    // The first attempt arrives while the retry is queued, and has the earlier stamp.
    http.node.receive(
      try #require(http.node.calls.submitted.last),
      at: HybridTime(milliseconds: http.node.wallMilliseconds, counter: 100))
    while http.node.hasPending { http.node.runNext() }
    let reply = try #require(sent.reply)
    #expect(reply.status == 200)
    #expect(reply.json["replayed"]?.bool == true)
    // The ledger rejected the retry as a duplicate, so the receipt is the first attempt's.
    #expect(http.node.outcomes.values.count { $0.code == .exists } == 1)
    #expect(reply.json["receipts"]?.array?.first?["code"]?.integer == 0)
  }

  @Test func `a final write is not confirmed while its result cannot be read`() {
    let ada = http.register("Ada")
    ledger.fault = .busy(retryAfterSeconds: 1)
    let reply = http.post("/v1/questions?consistency=final", token: ada.token, body)
    #expect(reply.problem == "outcome-unknown")
  }

  @Test func `a final write is not submitted while finality is stopped`() {
    let ada = http.register("Ada")
    let before = http.node.calls.submitted.count
    ledger.stopReason = "two validators are out of reach"
    let reply = http.post("/v1/questions?consistency=final", token: ada.token, body)
    #expect(reply.problem == "no-finality")
    #expect(reply.json["detail"]?.string?.contains("two validators are out of reach") == true)
    let header = [HTTPField("X-Consistency", "final")]
    let other = http.post("/v1/questions", token: ada.token, body, headers: header)
    #expect(other.problem == "no-finality")
    #expect(http.node.calls.submitted.count == before)
  }

  @Test func `a final write that times out has an unknown outcome`() {
    let ada = http.register("Ada")
    http.node.withholdsFinality = true
    let reply = http.post("/v1/questions?consistency=final", token: ada.token, body)
    #expect(reply.problem == "outcome-unknown")
    #expect(reply.json["requested"]?.string == "final")
    #expect(reply.json["reached"]?.string == "quorum")
  }
}
