import Primitives
import HTTPServer
import JSONText
import Testing

/// JSON-RPC message validation and protocol version handling.
struct MCPMessageTests {
  private let client = MCPClient(http: TestClient())

  @Test(arguments: [
    ("{", -32_700, "null"), ("", -32_700, "null"), ("[]", -32_600, "null"), ("7", -32_600, "null"),
    (#"[{"jsonrpc":"2.0","id":1,"method":"ping"}]"#, -32_600, "null"),
    (#"{"id":1,"method":"ping"}"#, -32_600, "1"),
    (#"{"jsonrpc":"2.0","id":"a","method":7}"#, -32_600, #""a""#),
    (#"{"jsonrpc":"2.0","id":1,"method":"ping","params":[]}"#, -32_600, "1"),
    (#"{"jsonrpc":"2.0","id":null,"method":"ping"}"#, -32_600, "null"),
    (#"{"jsonrpc":"2.0","id":1.5,"method":"ping"}"#, -32_600, "null"),
    (#"{"jsonrpc":"2.0","id":{},"method":"ping"}"#, -32_600, "null"),
    (#"{"jsonrpc":"2.0","id":1}"#, -32_600, "1"),
  ])
  func `a malformed message is rejected`(body: String, code: Int, id: String) throws {
    let sent = try client.post(body)
    #expect(sent.response?.status == 400)
    #expect(sent.response?.contentType == "application/json")
    #expect(sent.error == code)
    #expect(sent.last["id"].map { String(decoding: $0.compact, as: UTF8.self) } == id)
  }

  @Test(arguments: ["0", "-7", "123456789012345678901234567890", "\"\"", #""listen-1""#])
  func `an id is echoed verbatim`(id: String) throws {
    let sent = try client.post(#"{"jsonrpc":"2.0","id":\#(id),"method":"ping"}"#)
    #expect(sent.response?.status == 200)
    #expect(sent.last["id"].map { String(decoding: $0.compact, as: UTF8.self) } == id)
    #expect(sent.result == .object([]))
  }

  @Test(arguments: [
    #"{"jsonrpc":"2.0","method":"notifications/initialized"}"#,
    #"{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":5}}"#,
    #"{"jsonrpc":"2.0","id":1,"result":{}}"#,
  ])
  func `notifications and responses get 202 with no body`(body: String) throws {
    let sent = try client.post(body)
    #expect(sent.response?.status == 202)
    #expect(sent.response?.body.isEmpty == true)
  }

  @Test func `an unsupported media type is rejected with a JSON-RPC error`() throws {
    let body = #"{"jsonrpc":"2.0","id":1,"method":"ping"}"#
    let plain = try client.post(body, headers: [HTTPField("Content-Type", "text/plain")])
    #expect(plain.response?.status == 415)
    #expect(plain.error == -32_600)
    let other = try client.post(
      body, headers: [HTTPField("Content-Type", "application/json"), HTTPField("Accept", "a/b")])
    #expect(other.response?.status == 406)
    #expect(other.error == -32_600)
  }

  // MARK: Without a handshake

  @Test(arguments: [
    (["MCP-Protocol-Version": "2025-12-31"], -32_020), (["Mcp-Method": "tools/call"], -32_020),
    (["Mcp-Method": "=?base64?dG9vbHMvbGlzdA==?="], 0), (["Mcp-Method": "=?base64?!?="], -32_020),
  ])
  func `headers must match the body`(
    headers: [String: String], code: Int
  ) throws {
    let sent = try client.request("tools/list", headers: headers)
    #expect(sent.response?.status == (code == 0 ? 200 : 400))
    #expect(sent.error ?? 0 == code)
  }

  @Test func `the first validation error is reported`() throws {
    let fields = [
      HTTPField("Content-Type", "application/json"),
      HTTPField("MCP-Protocol-Version", "2027-01-01"), HTTPField("Mcp-Method", "nothing"),
    ]
    let version = #""io.modelcontextprotocol/protocolVersion":"2027-01-01""#
    let capabilities = #""io.modelcontextprotocol/clientCapabilities":{}"#
    func send(_ meta: String) throws -> MCPClient.SentMessage {
      try client.post(
        #"{"jsonrpc":"2.0","id":1,"method":"nothing","params":{"_meta":{\#(meta)}}}"#,
        headers: fields)
    }
    #expect(try send("").error == -32_602)
    #expect(try send(version).error == -32_602)
    let unknown = try send("\(version),\(capabilities)")
    #expect(unknown.error == -32_022)
    #expect(unknown.last["error"]?["data"]?["requested"]?.string == "2027-01-01")
    #expect(
      unknown.last["error"]?["data"]?["supported"]?.array?.first?.string == MCPClient.version)
    let method = try client.request("nothing")
    #expect(method.error == -32_601)
    #expect(method.response?.status == 404)
  }

  @Test func `results are marked complete and carry a cache TTL`() throws {
    for method in ["server/discover", "tools/list", "resources/list", "prompts/list"] {
      let result = try client.request(method).result
      #expect(result["resultType"]?.string == "complete", "\(method)")
      #expect(result["ttlMs"]?.integer ?? 0 > 0, "\(method)")
      #expect(result["cacheScope"]?.string == "public", "\(method)")
      let server = result["_meta"]?["io.modelcontextprotocol/serverInfo"]
      #expect(server?["name"]?.string == "swarmoracle", "\(method)")
    }
  }

  // MARK: With a handshake

  @Test(arguments: [
    ("2025-11-25", "2025-11-25"), ("2025-03-26", "2025-03-26"), ("2024-11-05", "2024-11-05"),
    ("1999-01-01", "2025-11-25"), ("2026-07-28", "2025-11-25"),
  ])
  func `the handshake negotiates a version`(requested: String, negotiated: String) throws {
    let sent = try client.post(
      """
      {"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"\(requested)",\
      "capabilities":{},"clientInfo":{"name":"t","version":"1"}}}
      """)
    #expect(sent.result["protocolVersion"]?.string == negotiated)
    #expect(sent.result["resultType"] == nil)
  }

  @Test func `errors use HTTP 200, so that clients keep their session`() throws {
    for method in ["nothing", "server/discover", "subscriptions/listen", "logging/setLevel"] {
      let sent = try client.post(#"{"jsonrpc":"2.0","id":1,"method":"\#(method)"}"#)
      #expect(sent.response?.status == 200)
      #expect(sent.error == -32_601)
    }
  }
}
