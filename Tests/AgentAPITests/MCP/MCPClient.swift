import Primitives
import AgentAPI
import HTTPServer
import JSONText
import Testing

/// A minimal Model Context Protocol client.
struct MCPClient {
  /// A sent message's response.
  final class SentMessage {
    fileprivate(set) var response: HTTPResponse?
    /// The response stream, if the server streams.
    fileprivate(set) var sink: RecordingSink?
    private var received: [JSONValue] = []

    /// All received messages, in order.
    var messages: [JSONValue] {
      if let response {
        // A body that is not JSON contains no message.
        return (try? JSONValue.parse(response.body)).map { [$0] } ?? []
      }
      received += (sink?.takeEvents() ?? []).map(\.data).filter { !$0.isNull }
      return received
    }

    var last: JSONValue { messages.last ?? .null }
    var result: JSONValue { last["result"] ?? .null }
    /// The text content that a model sees.
    var text: String { result["content"]?.array?.first?["text"]?.string ?? "" }
    var error: Int? { (last["error"]?["code"]?.integer).map { Int($0) } }
  }

  static let version = "2026-07-28"

  let http: TestClient
  var token: String?

  /// Posts a raw body and runs the pending completions.
  @discardableResult
  func post(
    _ body: String, method: HTTPMethod = .post, headers: [HTTPField]? = nil
  ) throws -> SentMessage {
    var fields =
      headers ?? [
        HTTPField("Content-Type", "application/json"),
        HTTPField("Accept", "application/json, text/event-stream"),
      ]
    if let token { fields.append(HTTPField("Authorization", "Bearer \(token)")) }
    let request = try #require(
      HTTPRequest(method, "/mcp", headers: fields, body: Array(body.utf8)))
    let sent = SentMessage()
    http.api.handle(
      request,
      Responder(
        park: { true },
        respond: { response in
          #expect(sent.response == nil && sent.sink == nil, "answered twice")
          sent.response = response
        },
        stream: { _, _ in
          #expect(sent.response == nil && sent.sink == nil, "answered twice")
          let sink = RecordingSink()
          sent.sink = sink
          return sink
        }))
    while http.node.hasPending { http.node.runNext() }
    return sent
  }

  /// Sends a request in protocol version 2026-07-28. `headers` overrides the default headers.
  @discardableResult
  func request(
    _ method: String, _ parameters: [JSONMember] = [], meta: [JSONMember] = [],
    headers: [String: String] = [:]
  ) throws -> SentMessage {
    let prefix = "io.modelcontextprotocol/"
    let baseMeta = [
      JSONMember(key: prefix + "protocolVersion", value: .string(MCPClient.version)),
      JSONMember(key: prefix + "clientCapabilities", value: .object([])),
    ]
    let all = parameters + [JSONMember(key: "_meta", value: .object(baseMeta + meta))]
    let message: JSONValue = [
      "jsonrpc": "2.0", "id": .integer(1), "method": .string(method), "params": .object(all),
    ]
    var fields = [
      "Content-Type": "application/json", "Accept": "application/json, text/event-stream",
      "MCP-Protocol-Version": MCPClient.version, "Mcp-Method": method,
    ]
    for parameter in parameters where parameter.key == "name" || parameter.key == "uri" {
      fields["Mcp-Name"] = parameter.value.string
    }
    fields.merge(headers) { $1 }
    return try post(
      String(decoding: message.compact, as: UTF8.self),
      headers: fields.sorted { $0.key < $1.key }.map { HTTPField($0.key, $0.value) })
  }

  /// Calls a tool.
  @discardableResult
  func call(_ tool: String, _ arguments: JSONValue, progress: Bool = false) throws -> SentMessage {
    try request(
      "tools/call",
      [
        JSONMember(key: "name", value: .string(tool)),
        JSONMember(key: "arguments", value: arguments),
      ], meta: progress ? [JSONMember(key: "progressToken", value: "p")] : [])
  }
}
