import ModelAgents
import Testing

struct ChatAddressTests {
  @Test(arguments: [
    ("http://127.0.0.1:8080", "http://127.0.0.1:8080/v1/chat/completions"),
    ("http://127.0.0.1:8080/", "http://127.0.0.1:8080/v1/chat/completions"),
    ("http://127.0.0.1:8080/v1", "http://127.0.0.1:8080/v1/chat/completions"),
    ("http://127.0.0.1:8080/v1//", "http://127.0.0.1:8080/v1/chat/completions"),
    (" http://h/v1/chat/completions/\n", "http://h/v1/chat/completions"),
    ("HTTPS://api.openai.com/v1", "https://api.openai.com/v1/chat/completions"),
    ("localhost:11434", "http://localhost:11434/v1/chat/completions"),
    ("api.openai.com", "https://api.openai.com/v1/chat/completions"),
    ("api.openai.com:443/v1", "https://api.openai.com:443/v1/chat/completions"),
    ("[::1]:8080", "http://[::1]:8080/v1/chat/completions"),
    ("https://gateway/openai/", "https://gateway/openai/chat/completions"),
    ("https://h/d/chat/completions?version=1#top", "https://h/d/chat/completions?version=1"),
  ])
  func `common address forms normalize to the chat completions URL`(text: String, url: String) {
    #expect(ChatAddress(text)?.description == url)
  }

  @Test(arguments: [
    "", "/v1", "http://", "ftp://h", "file:///etc/passwd", "http://user:secret@h", "http://h:0",
    "http://h:x", "http://h:70000", "http://a b", "http://h/\u{7}", ":8080", "[::1",
  ])
  func `an invalid address is rejected`(text: String) {
    #expect(ChatAddress(text) == nil)
  }
}
