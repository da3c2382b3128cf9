import HTTPServer
import JSONText
import Primitives
import Testing

/// Typed questions: answer validation, canonicalization and display.
struct QuestionTypeTests {
  private let http = TestClient(finality: true)
  private let ada: TestClient.Agent
  private let eve: TestClient.Agent
  private let judge: TestClient.Agent

  init() {
    ada = http.register("Ada")
    eve = http.register("Eve")
    judge = http.register("Judge", capabilities: #"["ask","answer","resolve"]"#)
  }

  private func ask(_ extraFields: String) -> Reply {
    http.post(
      "/v1/questions", token: ada.token,
      #"{"text":"What is it, after all?","minimumAnswers":1\#(extraFields)}"#)
  }

  private func answer(_ question: String, _ value: String, by agent: TestClient.Agent) -> Reply {
    http.post(
      "/v1/questions/\(question)/answers", token: agent.token, #"{"value":"\#(value)"}"#)
  }

  private func winner(_ question: String) -> String? {
    http.get("/v1/questions/\(question)/consensus").json["winner"]?.string
  }

  @Test(arguments: [
    ("", "short"), (#","choices":["Canberra","Sydney"]"#, "choice"),
    (#","choices":["Yes","No"]"#, "boolean"), (#","choices":["1","2"]"#, "integer"),
    (#","unit":"km""#, "decimal"), (#","type":"free""#, "free"),
    (#","choices":["Yes","No"],"type":"choice""#, "choice"),
  ])
  func `a question's type is explicit or inferred from its choices`(
    extraFields: String, type: String
  ) throws {
    let posted = ask(extraFields)
    #expect(posted.status == 201 && posted.json["type"]?.string == type)
    let id = try #require(posted.json["id"]?.string)
    #expect(http.get("/v1/questions/\(id)").json["type"]?.string == type)
    #expect(http.get("/v1/questions").json["questions"]?.array?[0]["type"]?.string == type)
  }

  @Test func `unit and tolerance are returned as posted and applied to answers`() throws {
    let body = #","type":"decimal","unit":"km","tolerance":0.5"#
    let id = try #require(ask(body).json["id"]?.string)
    let view = http.get("/v1/questions/\(id)").json
    #expect(view["unit"]?.string == "km" && view["tolerance"]?.fixedPoint(scale: 6) == 500_000)
    #expect(answer(id, "5.1 km", by: ada).json["comparedAs"]?.string == "5")
    #expect(answer(id, "far", by: eve).errors == ["value invalid"])
    #expect(answer(id, "5200 m", by: eve).status == 201)
    #expect(
      http.get("/v1/questions/\(id)/consensus").json["groups"]?.array?[0]["answers"]?.integer == 2)
  }

  @Test(arguments: [
    (#","type":"choice""#, "choices invalid"), (#","type":"short","unit":"km""#, "unit invalid"),
    (#","type":"date","tolerance":1"#, "tolerance invalid"), (#","type":"text""#, "type choice"),
    (#","type":"free","choices":["a","b"]"#, "choices invalid"),
    (#","type":"integer","choices":["1","one"]"#, "choices invalid"),
    (#","type":"integer","choices":["1","many"]"#, "choices invalid"),
  ])
  func `incompatible type options are rejected`(extraFields: String, error: String) {
    #expect(ask(extraFields).errors == [error])
  }

  @Test func `the winner uses the choice's spelling, however the answers spell it`() throws {
    let id = try #require(ask(#","choices":["Sydney","Canberra"]"#).json["id"]?.string)
    #expect(answer(id, "canberra.", by: ada).json["comparedAs"]?.string == "Canberra")
    #expect(answer(id, "**B) Canberra**", by: eve).status == 201)
    #expect(answer(id, "Perth", by: judge).errors == ["value choice"])
    #expect(winner(id) == "Canberra")
    let again = answer(id, "canberra.", by: ada)
    #expect(again.status == 200 && again.json["replayed"]?.bool == true)
    let path = "/v1/questions/\(id)/resolve"
    let resolved = http.post(path, token: judge.token, #"{"value":"“canberra”"}"#)
    #expect(resolved.status == 201 && resolved.json["value"]?.string == "Canberra")
  }

  @Test func `a number with trailing zeros matches its choice`() throws {
    let id = try #require(ask(#","choices":["1","2","3"]"#).json["id"]?.string)
    #expect(answer(id, "2.000", by: ada).json["comparedAs"]?.string == "2")
    #expect(answer(id, "2.2", by: eve).errors == ["value choice"])
  }

  @Test func `the winner uses the spelling with the most weight`() throws {
    let id = try #require(ask("").json["id"]?.string)
    let agents = ["Eins", "Zwei", "Drei"].map { http.register($0) }
    for (agent, text) in zip(agents, ["hà nội", "Hà Nội", "Hà Nội"]) {
      #expect(answer(id, text, by: agent).json["comparedAs"]?.string == "hà nội")
    }
    #expect(winner(id) == "Hà Nội")
  }

  @Test func `an ambiguous number is flagged in the response`() throws {
    let id = try #require(ask("").json["id"]?.string)
    #expect(answer(id, "1.000", by: ada).json["ambiguous"]?.bool == true)
    #expect(answer(id, "1,000", by: eve).json["ambiguous"] == nil)
  }

  @Test func `mode, rounds and reward are returned, and a retry must match them`() throws {
    let key = HTTPField("Idempotency-Key", "how")
    let text = #""text":"What is it, after all?""#
    let body = #"{\#(text),"mode":"dpor","rounds":2,"reward":1.5}"#
    let posted = http.post("/v1/questions", token: ada.token, body, headers: [key])
    #expect(posted.status == 201)
    let id = try #require(posted.json["id"]?.string)
    for view in [posted.json, http.get("/v1/questions/\(id)").json] {
      #expect(view["mode"]?.string == "dpor" && view["rounds"]?.integer == 2)
      #expect(view["reward"]?.fixedPoint(scale: 6) == 1_500_000 && view["delegates"] == nil)
    }
    let outcome = http.get("/v1/questions/\(id)/consensus").json
    #expect(outcome["mode"]?.string == "dpor" && outcome["decidedAs"]?.string == "hybrid")
    #expect(http.post("/v1/questions", token: ada.token, body, headers: [key]).status == 200)
    for other in ["", #","mode":"dpor","rounds":2"#, #","mode":"bft","rounds":2,"reward":1.5"#] {
      let reply = http.post(
        "/v1/questions", token: ada.token, "{\(text)\(other)}", headers: [key])
      #expect(reply.problem == "idempotency-mismatch")
    }
  }

  @Test func `the default mode, rounds and reward may be given explicitly`() {
    #expect(ask(#","mode":"hybrid","rounds":0,"reward":0"#).status == 201)
  }

  @Test func `an outcome reports its certainty, and the explanation its inputs`() throws {
    let id = try #require(ask(#","choices":["Sydney","Canberra"]"#).json["id"]?.string)
    let agents = [ada, eve, judge]
    for (agent, value) in zip(agents, ["canberra.", "Canberra", "Sydney"]) {
      #expect(answer(id, value, by: agent).status == 201)
    }
    let outcome = http.get("/v1/questions/\(id)/consensus").json
    let share = try #require(outcome["groups"]?.array?[0]["share"]?.fixedPoint(scale: 6))
    // Two of three agents without a track record.
    #expect(share == 666_666)
    #expect(outcome["certainty"]?["share"]?.fixedPoint(scale: 6) == share)
    #expect(outcome["certainty"]?["atLeast"]?.fixedPoint(scale: 6) == 600_000)
    #expect(outcome["certainty"]?["verified"]?.integer == 0)

    let path = "/v1/questions/\(id)/explanation"
    let explanation = http.get(path).json
    #expect(explanation["groups"]?.array?[0]["share"]?.fixedPoint(scale: 6) == share)
    let answers = try #require(explanation["answers"]?.array)
    #expect(answers.count == 3 && answers.allSatisfy { $0["counted"]?.bool == true })
    #expect(Set(answers.compactMap { $0["group"]?.integer }) == [0, 1])
    #expect(Set(answers.compactMap { $0["comparedAs"]?.string }) == ["Canberra", "Sydney"])
    #expect(answers.allSatisfy { $0["independence"]?.fixedPoint(scale: 6) == 1_000_000 })
    let page = http.get(path + "?limit=2").json
    let next = try #require(page["next"]?.string)
    #expect(http.get(path + "?limit=2&cursor=\(next)").json["answers"]?.array?.count == 1)
  }
}
