import Configuration
import Testing

struct HandwrittenJSONTests {
  private static let text = """
    // The first node, "masterKeyFile": "old"
    {
    "version": "1", "name": "n1", /* a, } */ "logLevel": " DEBUG", "bootstrap": "Replay",
    "transport": {"listen": ["0.0.0.0:4001",], "advertise": "Node-1.example",},
    "api": {"listen": "127.0.0.1:8001", "origins": ["https://a.example"]}, # local only
    "access": {"reads": "Token"}, "edge": True, "readOnly": "FALSE", "trashDays": 3.0,
    "dataDirectory": "a\\"//b,]",
    }
    """

  @Test func `settings are read as people type them`() throws {
    let settings = try NodeSettings(json: Array(Self.text.utf8))
    #expect(
      settings.logLevel.name == "debug" && settings.bootstrap == .replay
        && settings.access.closesReads)
    #expect(settings.isEdge && !settings.isReadOnly && settings.trashDays == 3)
    #expect(settings.transportAdvertise.description == "node-1.example:4001")
    #expect(settings.apiOrigins == ["https://a.example"] && settings.dataDirectory == "a\"//b,]")
  }

  @Test(arguments: [
    ("trashDays", "thrashDays", "thrashDays"), ("3.0", "3.5", "trashDays"),
    ("3.0,", "3,,", "not valid JSON"), ("} */", "}", "not valid JSON"),
  ])
  func `a mistake is named`(old: String, new: String, expected: String) {
    let error = #expect(throws: ConfigurationError.self) {
      try NodeSettings(json: Array(Self.text.replacing(old, with: new).utf8))
    }
    #expect(error?.description.contains(expected) == true)
  }

  @Test func `setting a field keeps the comments`() throws {
    var bytes = Array(Self.text.utf8)
    for path in ["/a", "/b \"c\""] {
      bytes = HandwrittenJSON.setting("masterKeyFile", to: path, in: bytes)
      #expect(try NodeSettings(json: bytes).masterKeyFile == path)
    }
    #expect(String(decoding: bytes, as: UTF8.self).contains("# local only"))
  }
}
