import ModelAgents
import Testing

struct ModelKeyTests {
  @Test(arguments: [
    ("api.openai.com", true), ("https://API.openai.com:443/v1", true),
    ("http://api.openai.com/v1", false), ("https://api.openai.com.example/v1", false),
    ("https://api.openai.com:8443/v1", false), ("https://example/api.openai.com/v1", false),
  ])
  func `only OpenAI's own host counts as OpenAI`(url: String, isOpenAI: Bool) {
    #expect(ChatAddress(url)?.isOpenAI == isOpenAI)
  }

  @Test(arguments: [
    (["OPENAI_API_KEY": "sk-1"], true),
    (["OPENAI_API_KEY": "sk-1", "OPENAI_BASE_URL": "https://api.openai.com/v1"], true),
    (["OPENAI_API_KEY": "sk-1", "OPENAI_BASE_URL": "https://vendor.example/v1"], false),
    (["OPENAI_API_KEY": "so_1"], false), (["OPENAI_API_KEY": ""], false), ([:], false),
  ])
  func `a key that was exported for another server is not OpenAI's`(
    environment: [String: String], expected: Bool
  ) {
    #expect(ModelKey.isOpenAIKeySet { environment[$0] } == expected)
  }
}
