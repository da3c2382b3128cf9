import HTTPServer
import JSONText
import Testing

/// Every operation, on every protocol that has it, as every kind of caller, under open and closed
/// settings. The operations come from the description, which is generated from the endpoint table.
struct AccessMatrixTests {
  private typealias Caller = AccessScene.Caller

  /// What stays open whatever the settings.
  private static let always: Set<String> = [
    "getHealth", "getReady", "getDescription", "getDescription31", "listSessionKeys",
  ]
  private static let tools = [
    "ask": "postQuestion", "list_questions": "listQuestions", "answer": "submitAnswer",
    "list_answers": "listAnswers", "debate": "reviseAnswer", "vote": "voteForAnswer",
    "consensus": "getConsensus", "explain": "explainQuestion", "await_outcome": "getConsensus",
    "events": "followQuestion", "remember": "remember", "recall": "recall",
    "forget": "forgetMemory", "ledger_proof": "getOperationProof", "consult": "consult",
    "await_consultation": "getConsultation",
  ]
  /// The reasons for which a caller is refused, as opposed to its request.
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

  /// The rule, restated from the operation's `security`.
  private func admits(_ caller: Caller, to name: String, isClosed: Bool) throws -> Bool {
    if Self.always.contains(name) { return true }
    if name == "registerAgent" { return !isClosed || caller == .operator_ }
    let security = try Self.operation(name).value["security"]?.array ?? [[:]]
    let isAgent = caller == .agent || caller == .session
    if security.contains([:]) {
      // Only these look at a token that they do not need.
      let usesToken = name == "followRooms" || name.contains("Consultation")
      let ignoresToken = !isClosed && (!usesToken || caller == .anonymous)
      return ignoresToken || isAgent || caller == .operator_
    }
    return security.contains { $0[isAgent ? "AgentAuth" : "OperatorAuth"] != nil }
      && (isAgent || caller == .operator_)
  }

  private func isRefused(_ text: String) -> Bool { Self.refusals.contains { text.contains($0) } }

  /// The required parameters of an operation with sample values, and whether each is in the path.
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
  func `REST and WebSocket admit the callers that the description names`(
    name: String, isClosed: Bool
  ) throws {
    let (scene, operation) = (AccessScene(isClosed: isClosed), try Self.operation(name))
    let parameters = parameters(of: operation.value)
    var (path, query) = (operation.path, [String]())
    for (member, isInPath) in parameters {
      let text = member.value.string ?? String(decoding: member.value.compact, as: UTF8.self)
      if isInPath {
        path.replace("{\(member.key)}", with: text)
      } else {
        query.append("\(member.key)=\(text)")
      }
    }
    let target = path + (query.isEmpty ? "" : "?" + query.joined(separator: "&"))
    let method = try #require(HTTPMethod(rawValue: operation.method.uppercased()))
    let call: JSONValue = [
      "type": "call", "operation": .string(name), "parameters": .object(parameters.map(\.member)),
    ]
    for caller in Caller.allCases {
      let (token, expected) = (
        scene.tokens[caller], try admits(caller, to: name, isClosed: isClosed)
      )
      let sent = scene.http.start(method, target, token: token)
      while sent.reply == nil, sent.sink == nil, scene.http.node.hasPending {
        scene.http.node.runNext()
      }
      let text = sent.reply.flatMap { $0.status >= 400 ? $0.text : nil } ?? ""
      #expect(isRefused(text) != expected, "\(caller): \(text)")
      if !expected { #expect([401, 403].contains(sent.reply?.status), "\(caller)") }

      // A token that is no longer valid is refused when the socket opens.
      let opening = try scene.talk([call], token: token)
      let answer = String(
        decoding: opening.response?.body ?? opening.line?.texts.last ?? [], as: UTF8.self)
      guard !answer.contains("unknown operation") else { continue }
      let isValid = [.anonymous, .session, .agent, .operator_].contains(caller)
      #expect(!answer.isEmpty && isRefused(answer) != (expected && isValid), "\(caller): \(answer)")
    }
  }

  @Test(arguments: [false, true])
  func `MCP tools admit the callers of their operations`(isClosed: Bool) throws {
    let scene = AccessScene(isClosed: isClosed)
    let client = MCPClient(http: scene.http, token: TestNode.operatorToken)
    let tools = try client.ask("tools/list").result["tools"]?.array ?? []
    #expect(Set(tools.compactMap { $0["name"]?.string }) == Set(Self.tools.keys))
    for tool in tools {
      let name = tool["name"]?.string ?? ""
      for caller in Caller.allCases {
        let client = MCPClient(http: scene.http, token: scene.tokens[caller])
        let sent = try client.call(name, tool["inputSchema"]?.sample ?? .null)
        scene.http.node.pass(milliseconds: 5_000)
        let text = String(decoding: sent.response?.body ?? [], as: UTF8.self)
        let expected = try admits(caller, to: Self.tools[name] ?? "", isClosed: isClosed)
        #expect(!text.isEmpty && isRefused(text) != expected, "\(name), \(caller): \(text)")
      }
    }
  }

  @Test(arguments: [false, true])
  func `GraphQL fields admit the callers of their operations`(isClosed: Bool) throws {
    let scene = AccessScene(isClosed: isClosed)
    let run = { (document: String, token: String?) in
      let body: JSONValue = ["query": .string(document)]
      return scene.http.graphQL(String(decoding: body.compact, as: UTF8.self), token: token)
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
          let reply = run(document, scene.tokens[caller])
          let expected = try admits(caller, to: operation, isClosed: isClosed)
          #expect(reply.json["data"] != nil, "\(document): \(reply.text)")
          #expect(isRefused(reply.text) != expected, "\(document), \(caller): \(reply.text)")
        }
      }
    }
  }

  /// The required ones of some arguments or input fields, with sample values.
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
