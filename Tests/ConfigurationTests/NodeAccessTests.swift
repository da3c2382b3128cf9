import Configuration
import Testing

@Suite struct NodeAccessTests {
  private func settings(_ access: String) throws -> NodeSettings {
    let text = """
      {"version": 1, "name": "n", "transport": {"listen": ["127.0.0.1:1"]},
       "api": {"listen": "127.0.0.1:2"}, "access": \(access)}
      """
    return try NodeSettings(json: Array(text.utf8))
  }

  @Test(arguments: [
    ("{}", false, false), (#"{"registration": "open", "reads": "open"}"#, false, false),
    (#"{"registration": "operator"}"#, true, false), (#"{"reads": "token"}"#, false, true),
  ])
  func `is written only when it restricts access`(text: String, registration: Bool, reads: Bool)
    throws
  {
    let read = try settings(text)
    #expect(read.access == NodeAccess(closesRegistration: registration, closesReads: reads))
    #expect(try NodeSettings(json: read.json) == read)
    let isWritten = String(decoding: read.json, as: UTF8.self).contains(#""access""#)
    #expect(isWritten == (registration || reads))
  }

  @Test(arguments: [#"{"reads": "operator"}"#, #"{"read": "token"}"#, #"{"reads": true}"#, "1"])
  func `is never opened by a typo`(text: String) {
    #expect(throws: ConfigurationError.self) { try settings(text) }
  }
}
