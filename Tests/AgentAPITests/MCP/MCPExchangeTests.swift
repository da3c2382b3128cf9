import Primitives
import AgentAPI
import Foundation
import HTTPServer
import JSONText
import Testing

/// Replays of official clients' requests from `Golden`. Responses must match the recorded status,
/// id and shape.
struct MCPExchangeTests {
  /// A recorded request and the response that its client accepted.
  private struct Exchange {
    var method = HTTPMethod.post
    var headers: [HTTPField] = []
    var body = ""
    var status = 0
    var responses: [JSONValue] = []
    var isStream = false
  }

  private let http = TestClient()
  private let client: MCPClient
  private let question: String

  init() {
    question = http.ask(
      http.register("Ada"), "Which is the capital of Australia?")
    client = MCPClient(http: http, token: http.register("Eve").token)
  }

  @Test(arguments: ["2025-11-25", "2026-07-28", "broken-stream", "sdk-1"])
  func `responses to official clients match the golden exchanges`(name: String) throws {
    let exchanges = try read("mcp-\(name).txt")
    #expect(exchanges.count > 4)
    for exchange in exchanges {
      let sent = try client.post(
        exchange.body, method: exchange.method, headers: exchange.headers)
      #expect((sent.response?.status ?? 200) == exchange.status, "\(exchange.body)")
      #expect((sent.sink != nil) == exchange.isStream, "\(exchange.body)")
      if exchange.isStream { http.node.advance(milliseconds: 25_000) }
      // An aborted stream has no recorded result.
      guard let expected = exchange.responses.last, expected["id"] != nil else {
        sent.sink?.disconnect()
        continue
      }
      if exchange.body.contains("subscriptions/listen") { http.api.endStreams() }
      #expect(sent.last["id"] == expected["id"])
      #expect(sent.last["error"]?["code"] == expected["error"]?["code"])
      #expect(sent.result["isError"] == expected["result"]?["isError"], "\(sent.text)")
      for field in expected["result"]?.object ?? [] {
        #expect(sent.result[field.key] != nil, "\(field.key) of \(exchange.body)")
      }
    }
  }

  /// Reads a golden file, substituting this test's question and agent.
  private func read(_ name: String) throws -> [Exchange] {
    let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
      .appending(path: "../Golden/\(name)").standardizedFileURL
    let text = try String(contentsOf: file, encoding: .utf8)
      .replacing("0198c0de-0000-7000-8000-000000000001", with: question)
      .replacing(#""question":"slow""#, with: #""question":"\#(question)""#)
      .replacing(#""question":"q""#, with: #""question":"\#(question)""#)
    var exchanges: [Exchange] = []
    for line in text.split(separator: "\n") {
      let content = String(line.dropFirst(2))
      if line.hasPrefix("> "), content.hasSuffix(" /mcp") {
        exchanges.append(Exchange(method: content.hasPrefix("GET") ? .get : .post))
      }
      guard !exchanges.isEmpty, !content.isEmpty else { continue }
      add(content, isRequest: line.first == ">", to: &exchanges[exchanges.count - 1])
    }
    return exchanges
  }

  private func add(_ line: String, isRequest: Bool, to exchange: inout Exchange) {
    if isRequest, line.first == "{" {
      exchange.body = line
    } else if isRequest, let colon = line.firstIndex(of: ":"), !line.hasPrefix("Authorization") {
      exchange.headers.append(
        HTTPField(String(line[..<colon]), String(line[colon...].dropFirst(2))))
    } else if let status = Int(line.prefix(3)) {
      exchange.status = status
    } else if line.contains("text/event-stream") {
      exchange.isStream = true
    } else if let start = line.firstIndex(of: "{"),
      let response = try? JSONValue.parse(Array(line[start...].utf8))
    {
      // Comments have no JSON.
      exchange.responses.append(response)
    }
  }
}
