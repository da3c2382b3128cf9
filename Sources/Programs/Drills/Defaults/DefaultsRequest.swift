internal import JSONText
internal import ProgramKit

/// A request without any option, to a REST endpoint or an MCP tool.
struct DefaultsRequest {
  /// The collection of the records.
  static let collection = "drill-defaults"

  let interface: DefaultsHistory.Interface
  private let method: String
  private let path: String
  private let body: JSONValue?

  init(_ method: String, _ path: String, _ body: JSONValue? = nil) {
    interface = .rest
    self.method = method
    self.path = path
    self.body = body
  }

  init(tool: String, _ arguments: JSONValue) {
    interface = .mcp
    method = "POST"
    path = "/mcp"
    body = [
      "jsonrpc": "2.0", "id": .number(1), "method": "tools/call",
      "params": ["name": .string(tool), "arguments": arguments],
    ]
  }

  /// Creates the read of a subject, through MCP if `usesTool` and there is a tool for it.
  init(reading subject: DefaultsHistory.Subject, usesTool: Bool = false) {
    let id = JSONValue.string(subject.id)
    switch (subject.kind, usesTool) {
    case (.question, _): self.init("GET", "/v1/questions/\(subject.id)")
    case (.answers, false): self.init("GET", "/v1/questions/\(subject.id)/answers")
    case (.answers, true): self.init(tool: "list_answers", ["question": id])
    case (.record, _): self.init("GET", "/v1/records/\(Self.collection)/\(subject.id)")
    case (.memory, false): self.init("POST", "/v1/memories/recall", ["query": id])
    case (.memory, true): self.init(tool: "recall", ["query": id])
    }
  }

  /// Returns the endpoint's JSON. A tool's error is thrown as the endpoint's refusal.
  func send(by client: APIClient) throws -> JSONValue {
    let isKeyed = interface == .rest && method != "GET"
    let reply = try client.send(method, path, body, key: isKeyed ? APIClient.freshKey() : nil)
    guard interface == .mcp else { return reply }
    guard let result = reply["result"] else { throw WorkFailure("a tool's reply", lacks: "result") }
    let content = result["structuredContent"] ?? .null
    guard result["isError"] == .bool(true) else { return content }
    throw APIRefusal(
      status: Int(content["status"]?.integer ?? 0),
      kind: String(content["type"]?.string?.split(separator: "/").last ?? ""),
      detail: content["detail"]?.string ?? result.compactText)
  }
}

extension DefaultsHistory.Subject {
  /// Returns the items in the reply to a read; `nil` if it says that it could not search them.
  func items(in reply: JSONValue) -> Set<String>? {
    func strings(_ field: String, of list: String) -> Set<String> {
      Set((reply[list]?.array ?? []).compactMap { $0[field]?.string })
    }
    switch kind {
    case .question: return Set([reply["id"]?.string].compactMap(\.self))
    case .answers: return strings("agent", of: "answers")
    case .record: return Set([reply["value"]?.string].compactMap(\.self))
    case .memory:
      let unreachable = reply["unreachable"]?.array ?? []
      return unreachable.isEmpty ? strings("text", of: "memories") : nil
    }
  }
}

extension DefaultsHistory.View {
  /// Reads a question or its outcome.
  init(of question: String, _ interface: DefaultsHistory.Interface, in reply: JSONValue) {
    self.init(
      of: question, interface, isSettled: reply["settled"] == .bool(true),
      phase: reply["phase"]?.string, answer: reply["answer"]?.string)
  }
}
