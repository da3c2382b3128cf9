import HTTPServer
import JSONText
import Testing

/// Every operation, on every protocol that has it, as every kind of caller, under open and closed
/// settings. The operations come from the OpenAPI document, which is generated from the endpoint
/// table.
struct AccessMatrixTests {
  private typealias Caller = AccessFixture.Caller

  /// Operations that stay open under any settings.
  private static let alwaysOpen: Set<String> = [
    "getHealth", "getReady", "getDescription", "getDescription31", "listSessionKeys",
    // Its body carries the signature of the operator key.
    "putAccessPolicy",
  ]
  private static let tools = [
    "ask": "postQuestion", "list_questions": "listQuestions", "answer": "submitAnswer",
    "list_answers": "listAnswers", "debate": "reviseAnswer", "vote": "voteForAnswer",
    "consensus": "getConsensus", "explain": "explainQuestion", "await_outcome": "getConsensus",
    "events": "followQuestion", "remember": "remember", "recall": "recall",
    "forget": "forgetMemory", "ledger_proof": "getOperationProof", "consult": "consult",
    "await_consultation": "getConsultation", "work": "listWork", "decide": "postQuestion",
  ]
  /// Error messages that reject the caller rather than its request.
  private static let refusals = [
    "send an Authorization: Bearer", "authentication required", "reads require authentication",
    "requires an agent's API key", "matches no agent", "matches neither the operator",
    "invalid operator token", "requires the operator token", "has revoked the session",
    "has suspended", "registration is closed",
  ]

  private static func operation(_ name: String) throws -> (
    method: String, path: String, value: JSONValue
  ) {
    let found = try #require(
      TestClient.contract.operations.first { $0.value["operationId"]?.string == name })
    return (found.method, found.template, found.value)
  }

  /// Returns whether the caller is authorized, derived from the operation's `security`.
  private func admits(_ caller: Caller, to name: String, isClosed: Bool) throws -> Bool {
    if Self.alwaysOpen.contains(name) { return true }
    if name == "registerAgent" { return !isClosed || caller == .operator_ }
    let security = try Self.operation(name).value["security"]?.array ?? [[:]]
    let isAgent = caller == .agent || caller == .session
    if security.contains([:]) {
      // Only these operations validate an optional token.
      let usesToken = name == "followRooms" || name.contains("Consultation")
      let ignoresToken = !isClosed && (!usesToken || caller == .anonymous)
      return ignoresToken || isAgent || caller == .operator_
    }
    return security.contains { $0[isAgent ? "AgentAuth" : "OperatorAuth"] != nil }
      && (isAgent || caller == .operator_)
  }

  /// Like a missing capability, the wrong exporter name rejects the request of an admitted agent.
  private func isRefused(_ text: String) -> Bool {
    Self.refusals.contains { text.contains($0) } && !text.contains("exporter agent with this name")
  }

  /// Returns an operation's required parameters with sample values.
  private func parameters(of operation: JSONValue) -> [(member: JSONMember, isInPath: Bool)] {
    (operation["parameters"]?.array ?? []).filter { $0["required"]?.bool == true }.map {
      (
        JSONMember(key: $0["name"]?.string ?? "", value: $0["schema"]?.sample ?? .null),
        $0["in"] == "path"
      )
    }
  }

  private static let names = TestClient.contract.operations.compactMap {
    $0.value["operationId"]?.string
  }

  @Test(arguments: names, [false, true])
  func `REST and WebSocket admit the callers that the OpenAPI document lists`(
    name: String, isClosed: Bool
  ) throws {
    let (fixture, operation) = (AccessFixture(isClosed: isClosed), try Self.operation(name))
    let parameters = parameters(of: operation.value)
    var (path, query) = (operation.path, [String]())
    for (field, isInPath) in parameters {
      let text = field.value.string ?? String(decoding: field.value.compact, as: UTF8.self)
      if isInPath {
        path.replace("{\(field.key)}", with: text)
      } else {
        query.append("\(field.key)=\(text)")
      }
    }
    let target = path + (query.isEmpty ? "" : "?" + query.joined(separator: "&"))
    let method = try #require(HTTPMethod(rawValue: operation.method.uppercased()))
    let call: JSONValue = [
      "type": "call", "operation": .string(name), "parameters": .object(parameters.map(\.member)),
    ]
    for caller in Caller.allCases {
      let (token, expected) = (
        fixture.tokens[caller], try admits(caller, to: name, isClosed: isClosed)
      )
      let sent = fixture.http.start(method, target, token: token)
      while sent.reply == nil, sent.sink == nil, fixture.http.node.hasPending {
        fixture.http.node.runNext()
      }
      let text = sent.reply.flatMap { $0.status >= 400 ? $0.text : nil } ?? ""
      #expect(isRefused(text) != expected, "\(caller): \(text)")
      if !expected { #expect([401, 403].contains(sent.reply?.status), "\(caller)") }

      // A token that is no longer valid is refused when the socket opens.
      let handshake = try fixture.exchange([call], token: token)
      let response = String(
        decoding: handshake.response?.body ?? handshake.socket?.texts.last ?? [], as: UTF8.self)
      guard !response.contains("unknown operation") else { continue }
      let isValid = [.anonymous, .session, .agent, .operator_].contains(caller)
      #expect(
        !response.isEmpty && isRefused(response) != (expected && isValid), "\(caller): \(response)")
    }
  }

  @Test(arguments: [false, true])
  func `MCP tools admit the callers of their operations`(isClosed: Bool) throws {
    let fixture = AccessFixture(isClosed: isClosed)
    let client = MCPClient(http: fixture.http, token: TestNode.operatorToken)
    let tools = try client.request("tools/list").result["tools"]?.array ?? []
    #expect(Set(tools.compactMap { $0["name"]?.string }) == Set(Self.tools.keys))
    for tool in tools {
      let name = tool["name"]?.string ?? ""
      for caller in Caller.allCases {
        let client = MCPClient(http: fixture.http, token: fixture.tokens[caller])
        let sent = try client.call(name, tool["inputSchema"]?.sample ?? .null)
        fixture.http.node.advance(milliseconds: 5_000)
        let text = String(decoding: sent.response?.body ?? [], as: UTF8.self)
        let expected = try admits(caller, to: Self.tools[name] ?? "", isClosed: isClosed)
        #expect(!text.isEmpty && isRefused(text) != expected, "\(name), \(caller): \(text)")
      }
    }
  }

  @Test(arguments: [false, true])
  func `GraphQL fields admit the callers of their operations`(isClosed: Bool) throws {
    let fixture = AccessFixture(isClosed: isClosed)
    let run = { (document: String, token: String?) in
      let body: JSONValue = ["query": .string(document)]
      return fixture.http.graphQL(String(decoding: body.compact, as: UTF8.self), token: token)
    }
    let input = "{name type{kind ofType{kind name}}}"
    let types = run(
      "{__schema{types{name enumValues{name} inputFields\(input) fields{name args\(input)}}}}", nil
    ).json["data"]?["__schema"]?["types"]?.array
    for root in ["Query", "Mutation"] {
      let fields = try #require(types?.first { $0["name"]?.string == root }?["fields"]?.array)
      for field in fields {
        let name = field["name"]?.string ?? ""
        let arguments = literals(field["args"], types ?? [])
        let document =
          "\(root.lowercased()){\(name)\(arguments.isEmpty ? "" : "(\(arguments))"){__typename}}"
        let operation = root == "Mutation" ? name : name == "me" ? "getOwnAgent" : "listQuestions"
        for caller in Caller.allCases {
          let reply = run(document, fixture.tokens[caller])
          let expected = try admits(caller, to: operation, isClosed: isClosed)
          #expect(reply.json["data"] != nil, "\(document): \(reply.text)")
          #expect(isRefused(reply.text) != expected, "\(document), \(caller): \(reply.text)")
        }
      }
    }
  }

  /// Returns sample literals for the required arguments or input fields.
  private func literals(_ inputs: JSONValue?, _ types: [JSONValue]) -> String {
    (inputs?.array ?? []).filter { $0["type"]?["kind"] == "NON_NULL" }.map { input in
      let name = input["type"]?["ofType"]?["name"]
      let type = types.first { $0["name"] == name }
      let value =
        switch input["type"]?["ofType"]?["kind"]?.string {
        case "INPUT_OBJECT": "{\(literals(type?["inputFields"], types))}"
        case "ENUM": type?["enumValues"]?.array?.first?["name"]?.string ?? ""
        default: #""0198c0de-0000-7000-8000-00000000000f""#
        }
      return "\(input["name"]?.string ?? ""):\(value)"
    }.joined(separator: ",")
  }
}
