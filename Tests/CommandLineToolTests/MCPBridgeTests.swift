import CommandLineTool
import JSONText
import Platform
import ProgramKit
import ProgramTestKit
import Testing

/// What passes between a program that speaks through lines and the nodes.
@Suite struct `The bridge for MCP` {
  private static let modern =
    #""_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28","#
    + #""io.modelcontextprotocol/clientCapabilities":{}}"#

  /// Sends lines over a bridge and gives the lines that come back, in any order.
  private func lines(_ sent: [String], _ endpoints: [String]) -> Set<String> {
    let transcript = Transcript()
    var rest = sent[...]
    MCPBridge(endpoints, token: "so_secret", transcript.console()).run(patienceMilliseconds: 60_000)
    {
      rest.popFirst().map { Array($0.utf8) }
    }
    #expect(transcript.errors.isEmpty)
    return Set(transcript.output.split(separator: "\n").map(String.init))
  }

  private static func answer(_ request: FakeServer.Request) -> String {
    let message = (try? JSONValue.parse(Array(request.body.utf8))) ?? .null
    let answer: JSONValue = [
      "jsonrpc": "2.0", "id": message["id"] ?? .null, "result": ["of": message["method"] ?? .null],
    ]
    return String(decoding: answer.compact, as: UTF8.self)
  }

  @Test func `makes header fields of what a message says`() throws {
    let server = try FakeServer { (200, Self.answer($0)) }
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

  @Test func `asks another node when one is gone or cannot serve`() throws {
    let gone = try FakeServer { _ in (200, "") }
    gone.stop()
    let busy = try FakeServer { _ in
      (
        200,
        #"{"jsonrpc":"2.0","id":1,"result":{"isError":true,"structuredContent":{"status":503}}}"#
      )
    }
    defer { busy.stop() }
    let refusing = try FakeServer { _ in (503, #"{"status":503,"detail":"too many"}"#) }
    defer { refusing.stop() }
    let server = try FakeServer { (200, Self.answer($0)) }
    defer { server.stop() }
    let ping = #"{"jsonrpc":"2.0","id":1,"method":"ping"}"#
    let nodes = [gone.url, busy.url, refusing.url]
    #expect(
      lines([ping], nodes + [server.url]) == [#"{"jsonrpc":"2.0","id":1,"result":{"of":"ping"}}"#])
    // The last word of a node that answered goes before any word about the others.
    #expect(lines([ping], nodes).first?.contains(#""status":503"#) == true)
    let nobody = try #require(lines([ping], [refusing.url]).first)
    #expect(nobody.contains("no node is reachable") && nobody.contains("too many"))
  }

  @Test func `makes lines of the events of a stream`() throws {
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

  @Test func `says nothing about what was cancelled`() throws {
    let stage = Monitor(0)
    let server = try FakeServer { request in
      // The answer is ready only when the client wants it no more.
      stage.update { $0 = 1 }
      _ = stage.wait { $0 == 2 ? true : nil }
      return (200, Self.answer(request))
    }
    defer { server.stop() }
    let transcript = Transcript()
    var count = 0
    MCPBridge([server.url], token: nil, transcript.console()).run(patienceMilliseconds: 60_000) {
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

  @Test func `refuses what is no JSON by itself`() {
    let received = lines(["{"], ["http://127.0.0.1:1"])
    #expect(received.first?.contains("-32700") == true)
  }

  @Test func `reads lines from pieces that end anywhere`() {
    var pieces: [String] = ["{\"a\":", "1}\n\n  \n{\"b\":2}\r\n{", "}"]
    var lines = MCPLines { pieces.isEmpty ? [] : Array(pieces.removeFirst().utf8) }
    var read: [String] = []
    while let line = lines.next() { read.append(String(decoding: line, as: UTF8.self)) }
    #expect(read == ["{\"a\":1}", "{\"b\":2}\r", "{}"])
  }
}
