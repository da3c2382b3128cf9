import JSONText
import Testing

@Suite struct CritiqueLengthTests {
  @Test func `the description of a critique names the minimum that the node enforces`() {
    let http = TestClient()
    let schema = http.get("/openapi.json").json["components"]?["schemas"]?["CritiqueSubmission"]
    let description = schema?["properties"]?["text"]?["description"]?.string
    #expect(description == "The critique: at least 10 bytes in UTF-8.")
    let ada = http.register("Ada")
    let path = "/v1/questions/\(http.ask(ada))/critiques"
    func errors(_ text: String) -> [String] {
      http.post(path, token: ada.token, #"{"answerOf":"\#(ada.id)","text":"\#(text)"}"#).errors
    }
    #expect(errors("123456789") == ["text length"])
    #expect(errors("1234567890").isEmpty)
    // The schema's minimum counts characters, of which three can be enough.
    #expect(errors("👎👎👎").isEmpty)
  }
}
