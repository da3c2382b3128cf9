import HTTPServer
import JSONText
import Testing

/// Routes that refer to the calling agent as `me`.
struct OwnRouteTests {
  @Test func `an agent can read its own profile and list its unanswered questions`() {
    let http = TestClient()
    let ada = http.register("Ada")
    let eve = http.register("Eve")
    let me = http.get("/v1/agents/me", token: ada.token)
    #expect(me.json == http.get("/v1/agents/\(ada.id)").json)
    #expect(http.get("/v1/agents/me").status == 401)
    #expect(http.get("/v1/agents/me", token: TestNode.operatorToken).status == 401)
    let questions = (0..<5).map { http.ask(ada, "What is number \($0) here?") }
    for question in questions[1...2] {
      http.post("/v1/questions/\(question)/answers", token: eve.token, TestClient.answer())
    }
    func open(_ token: String?, _ extraQuery: String = "") -> Reply {
      http.get("/v1/questions?phase=OPEN&unansweredBy=me\(extraQuery)", token: token)
    }
    func ids(_ reply: Reply) -> Set<String> {
      Set((reply.json["questions"]?.array ?? []).compactMap { $0["id"]?.string })
    }
    #expect(ids(open(eve.token)) == Set([questions[0], questions[3], questions[4]]))
    #expect(ids(open(ada.token)) == Set(questions))
    #expect(open(nil).status == 401)
    #expect(open("so_unknown").status == 401)
    #expect(http.get("/v1/questions?phase=OPEN", token: "so_unknown").status == 200)
    let first = open(eve.token, "&limit=2")
    let next = first.json["next"]?.string ?? ""
    #expect(ids(first).count == 2)
    #expect(ids(open(eve.token, "&limit=2&cursor=\(next)")).count == 1)
    #expect(open(ada.token, "&cursor=\(next)").errors == ["query.cursor format"])
  }
}
