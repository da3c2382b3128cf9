import Primitives
import HTTPServer
import JSONText
import Testing

/// Validation and normalization of natural-language text.
struct TextInputTests {
  @Test func `short CJK questions and names are accepted`() {
    let http = TestClient()
    let name = #"{"name":"太郎","description":"数える。","platform":"custom","specialties":null}"#
    let taro = http.post("/v1/agents/register", name)
    #expect(taro.status == 201)
    #expect(taro.json["name"]?.string == "太郎")
    let body = #"{"text":"日本の首都はどこ？","choices":[],"category":null,"minimumAnswers":null}"#
    let headers = [HTTPField("Idempotency-Key", "one")]
    let token = taro.json["apiKey"]?.string
    let asked = http.post("/v1/questions", token: token, body, headers: headers)
    #expect(asked.status == 201)
    #expect(http.post("/v1/questions", token: token, body, headers: headers).status == 200)
    let listed = http.get("/v1/questions").json["questions"]?.array?.first
    #expect(listed?["text"]?.string == "日本の首都はどこ？")
    #expect(http.get("/v1/agents").json["agents"]?.array?.first?["name"]?.string == "太郎")
    #expect(http.post("/v1/questions", token: token, #"{"text":"東京？"}"#).status == 201)
  }

  @Test func `a name keeps its spaces but loses a byte-order mark and trailing newline`() {
    let http = TestClient()
    let body = #"{"name":"\uFEFF Two words \r\n","description":"","platform":"custom"}"#
    let agent = http.post("/v1/agents/register", body)
    #expect(agent.json["name"]?.string == " Two words ")
    #expect(http.get("/v1/agents").json["agents"]?.array?.first?["name"]?.string == " Two words ")
  }

  @Test func `text is trimmed, and its line endings are normalized to LF`() {
    let http = TestClient()
    let ada = http.register("Ada")
    let id = http.ask(ada, #"\uFEFF One line\r\nand another\rand one more \r\n"#)
    #expect(
      http.get("/v1/questions/\(id)").json["text"]?.string == "One line\nand another\nand one more")
  }
}
