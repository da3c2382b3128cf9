import CommandLineTool
import JSONText
import Platform
import ProgramKit
import ProgramTestKit
import Testing

/// Tests of the bridge between a line-delimited stdio client and the nodes.
@Suite struct MCPBridgeTests {
  private static let modern =
    #""_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28","#
    + #""io.modelcontextprotocol/clientCapabilities":{}}"#

  /// Sends lines through a bridge and returns the response lines, unordered.
  private func lines(_ sent: [String], _ endpoints: [String]) -> Set<String> {
    let transcript = Transcript()
    var remaining = sent[...]
    MCPBridge(endpoints, token: "so_secret", transcript.console()).run(drainMilliseconds: 60_000) {
      remaining.popFirst().map { Array($0.utf8) }
    }
    let logLines = transcript.errors.split(separator: "\n")
    #expect(logLines.count < endpoints.count && logLines.allSatisfy { $0.hasPrefix("failed over") })
    return Set(transcript.output.split(separator: "\n").map(String.init))
  }

  private static func response(_ request: FakeServer.Request) -> String {
    let message = (try? JSONValue.parse(Array(request.body.utf8))) ?? .null
    let response: JSONValue = [
      "jsonrpc": "2.0", "id": message["id"] ?? .null, "result": ["of": message["method"] ?? .null],
    ]
    return String(decoding: response.compact, as: UTF8.self)
  }

  @Test func `derives HTTP headers from the message`() throws {
    let server = try FakeServer { (200, Self.response($0)) }
    defer { server.stop() }
    let received = lines(
      [
        #"{"jsonrpc":"2.0","id":"a","method":"tools/call","params":{"name":"é",\#(Self.modern)}}"#,
        #"{"jsonrpc":"2.0","method":"notifications/initialized"}"#,
      ], [server.url])
    #expect(received == [#"{"jsonrpc":"2.0","id":"a","result":{"of":"tools/call"}}"#])
    let request = try #require(server.requests.first)
    #expect(server.requests.count == 1)
    #expect(request.method == "POST" && request.path == "/mcp")
    let fields = Set(request.headers.split(separator: "\r\n").map(String.init))
    for field in [
      "Authorization: Bearer so_secret", "MCP-Protocol-Version: 2026-07-28",
      "Mcp-Method: tools/call", "Mcp-Name: =?base64?w6k=?=", "Content-Type: application/json",
    ] {
      #expect(fields.contains(field), "\(fields)")
    }
  }

  @Test(arguments: [false, true])
  func `names the choice of local if no node has a quorum`(afterUnknownAttempt: Bool) throws {
    let first = try FakeServer { _ in (afterUnknownAttempt ? 504 : 503, "{}") }
    let problem = #"{"type":"/problems/no-quorum","status":503,"detail":"nothing was written"}"#
    let isolated = try FakeServer { _ in
      (200, #"{"jsonrpc":"2.0","id":1,"result":{"isError":true,"structuredContent":\#(problem)}}"#)
    }
    defer { for server in [first, isolated] { server.stop() } }
    let call = #"{"jsonrpc":"2.0","id":1,"method":"tools/call"}"#
    let response = try #require(lines([call], [first.url, isolated.url]).first)
    #expect(response.contains("--consistency local"))
    #expect(response.contains("outcome-unknown") == afterUnknownAttempt)
    #expect(response.contains("nothing was written") != afterUnknownAttempt)
  }

  @Test func `fails over when a node is down or unavailable`() throws {
    let stopped = try FakeServer { _ in (200, "") }
    stopped.stop()
    let busy = try FakeServer { _ in
      (
        200,
        #"{"jsonrpc":"2.0","id":1,"result":{"isError":true,"structuredContent":{"status":503}}}"#
      )
    }
    defer { busy.stop() }
    let refusing = try FakeServer { _ in (503, #"{"status":503,"detail":"too many"}"#) }
    defer { refusing.stop() }
    let server = try FakeServer { (200, Self.response($0)) }
    defer { server.stop() }
    let ping = #"{"jsonrpc":"2.0","id":1,"method":"ping"}"#
    let nodes = [stopped.url, busy.url, refusing.url]
    #expect(
      lines([ping], nodes + [server.url]) == [#"{"jsonrpc":"2.0","id":1,"result":{"of":"ping"}}"#])
    // A node's JSON-RPC response takes precedence over the other nodes' failures.
    #expect(lines([ping], nodes).first?.contains(#""status":503"#) == true)
    let failure = try #require(lines([ping], [refusing.url]).first)
    #expect(failure.contains("no node is reachable") && failure.contains("too many"))
  }

  @Test func `converts server-sent events to lines`() throws {
    let progress = #"{"jsonrpc":"2.0","method":"notifications/progress","params":{}}"#
    let result = #"{"jsonrpc":"2.0","id":1,"result":{}}"#
    let body = ": ping\n\ndata: \(progress)\n\ndata: \(result)\n\n"
    let server = try FakeServer(bytes: { _ in
      let head = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nConnection: close\r\n\r\n"
      return Array((head + body).utf8)
    })
    defer { server.stop() }
    let call = #"{"jsonrpc":"2.0","id":1,"method":"tools/call"}"#
    #expect(lines([call], [server.url]) == [progress, result])
  }

  @Test func `sends no response to a cancelled request`() throws {
    let stage = Monitor(0)
    let server = try FakeServer { request in
      // Respond only after the client has cancelled.
      stage.update { $0 = 1 }
      _ = stage.wait { $0 == 2 ? true : nil }
      return (200, Self.response(request))
    }
    defer { server.stop() }
    let transcript = Transcript()
    var count = 0
    MCPBridge([server.url], token: nil, transcript.console()).run(drainMilliseconds: 60_000) {
      count += 1
      switch count {
      case 1: return Array(#"{"jsonrpc":"2.0","id":7,"method":"tools/call"}"#.utf8)
      case 2:
        _ = stage.wait { $0 == 1 ? true : nil }
        let text = #"{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":7}}"#
        return Array(text.utf8)
      default:
        stage.update { $0 = 2 }
        return nil
      }
    }
    #expect(transcript.output.isEmpty)
  }

  @Test func `rejects invalid JSON locally`() {
    let received = lines(["{"], ["http://127.0.0.1:1"])
    #expect(received.first?.contains("-32700") == true)
  }

  @Test func `reassembles lines from arbitrarily split chunks`() {
    var chunks: [String] = ["{\"a\":", "1}\n\n  \n{\"b\":2}\r\n{", "}"]
    var lines = MCPLines { chunks.isEmpty ? [] : Array(chunks.removeFirst().utf8) }
    var read: [String] = []
    while let line = lines.next() { read.append(String(decoding: line, as: UTF8.self)) }
    #expect(read == ["{\"a\":1}", "{\"b\":2}\r", "{}"])
  }
}
