import HTTPServer
import JSONText
import Primitives
import Records
import Testing

/// Repetitions of requests without a key whose outcome the client was not told.
@Suite struct CreationTests {
  private let question = #"{"text":"What is the capital of France?"}"#

  @Test func `a question that may yet be there is named, and asked once`() throws {
    let door = Door()
    let ada = door.register("Ada")
    door.node.fate = .undecided(.local)
    let first = door.post("/v1/questions?consistency=quorum", token: ada.token, question)
    #expect(first.status == 504)
    let id = try #require(first.json["id"]?.string)
    #expect(door.get("/v1/questions/\(id)").status == 200)
    let written = door.node.submitted.count

    door.node.waitFate = .undecided(.local)
    let second = door.post("/v1/questions?consistency=quorum", token: ada.token, question)
    #expect(second.status == 504)
    #expect(second.json["id"]?.string == id)

    door.node.waitFate = .commit
    let third = door.post("/v1/questions?consistency=quorum", token: ada.token, question)
    #expect(third.status == 200)
    #expect(third.json["id"]?.string == id)
    #expect(door.node.submitted.count == written)

    door.node.fate = .commit
    let fourth = door.post("/v1/questions?consistency=quorum", token: ada.token, question)
    #expect(fourth.status == 201)
    #expect(fourth.json["id"]?.string != id)
  }

  @Test func `other bytes and other agents ask something new`() {
    let door = Door()
    let ada = door.register("Ada")
    let bob = door.register("Bob")
    door.node.fate = .undecided(nil)
    let id = door.post("/v1/questions", token: ada.token, question).json["id"]?.string
    let other = door.post("/v1/questions", token: bob.token, question).json["id"]?.string
    let spaced = door.post("/v1/questions", token: ada.token, question + " ").json["id"]?.string
    #expect(Set([id, other, spaced]).count == 3)
  }

  @Test func `an agent that brings its key can repeat its registration`() {
    let door = Door()
    door.node.fate = .undecided(.local)
    let body = """
      {"name":"Ada","description":"","platform":"custom",\
      "apiKey":"a-key-of-thirty-two-characters-1"}
      """
    let first = door.post("/v1/agents/register", body)
    #expect(first.status == 504)
    let second = door.post("/v1/agents/register", body)
    #expect(second.status == 200)
    #expect(second.json["id"] == first.json["id"])
    #expect(door.post("/v1/agents/register", body).problem == "token-in-use")
  }

  @Test func `what is not told in ten minutes is forgotten`() {
    let door = Door()
    let ada = door.register("Ada")
    door.node.fate = .undecided(.local)
    let id = door.post("/v1/questions", token: ada.token, question).json["id"]?.string
    door.node.now = door.node.now + TimeSpan.seconds(601)
    #expect(door.post("/v1/questions", token: ada.token, question).json["id"]?.string != id)
  }
}
