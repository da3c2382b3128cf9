import Primitives
import AgentAPI
import HTTPServer
import JSONText
import Testing

/// A client of the Model Context Protocol, as far as tests need one.
struct MCPClient {
  /// A message that was sent, and what came back.
  final class Sent {
    fileprivate(set) var response: HTTPResponse?
    /// The answer, when it comes piece by piece.
    fileprivate(set) var sink: RecordingSink?
    private var earlier: [JSONValue] = []

    /// All messages that came, in their order.
    var messages: [JSONValue] {
      if let response {
        // What is no JSON is no message.
        return (try? JSONValue.parse(response.body)).map { [$0] } ?? []
      }
      earlier += (sink?.takeEvents() ?? []).map(\.data).filter { !$0.isNull }
      return earlier
    }

    var last: JSONValue { messages.last ?? .null }
    var result: JSONValue { last["result"] ?? .null }
    /// What a model reads.
    var text: String { result["content"]?.array?.first?["text"]?.string ?? "" }
    var error: Int? { (last["error"]?["code"]?.integer).map { Int($0) } }
  }

  static let version = "2026-07-28"

  let http: TestClient
  var token: String?

  /// Sends a body as it is, and runs what follows at once.
  @discardableResult
  func post(
    _ body: String, method: HTTPMethod = .post, headers: [HTTPField]? = nil
  ) throws -> Sent {
    var fields =
      headers ?? [
        HTTPField("Content-Type", "application/json"),
        HTTPField("Accept", "application/json, text/event-stream"),
      ]
    if let token { fields.append(HTTPField("Authorization", "Bearer \(token)")) }
    let request = try #require(
      HTTPRequest(method, "/mcp", headers: fields, body: Array(body.utf8)))
    let sent = Sent()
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

  /// Sends a request as clients of 2026-07-28 do; `headers` stand in for some of its header fields.
  @discardableResult
  func ask(
    _ method: String, _ parameters: [JSONMember] = [], meta: [JSONMember] = [],
    headers: [String: String] = [:]
  ) throws -> Sent {
    let prefix = "io.modelcontextprotocol/"
    let stated = [
      JSONMember(key: prefix + "protocolVersion", value: .string(MCPClient.version)),
      JSONMember(key: prefix + "clientCapabilities", value: .object([])),
    ]
    let all = parameters + [JSONMember(key: "_meta", value: .object(stated + meta))]
    let message: JSONValue = [
      "jsonrpc": "2.0", "id": .integer(1), "method": .string(method), "params": .object(all),
    ]
    var fields = [
      "Content-Type": "application/json", "Accept": "application/json, text/event-stream",
      "MCP-Protocol-Version": MCPClient.version, "Mcp-Method": method,
    ]
    for member in parameters where member.key == "name" || member.key == "uri" {
      fields["Mcp-Name"] = member.value.string
    }
    fields.merge(headers) { $1 }
    return try post(
      String(decoding: message.compact, as: UTF8.self),
      headers: fields.sorted { $0.key < $1.key }.map { HTTPField($0.key, $0.value) })
  }

  /// Calls a tool.
  @discardableResult
  func call(_ tool: String, _ arguments: JSONValue, progress: Bool = false) throws -> Sent {
    try ask(
      "tools/call",
      [
        JSONMember(key: "name", value: .string(tool)),
        JSONMember(key: "arguments", value: arguments),
      ], meta: progress ? [JSONMember(key: "progressToken", value: "p")] : [])
  }
}
