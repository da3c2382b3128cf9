import AgentAPI
import AgentService
import HTTPServer
import JSONText
import Primitives
import Records
import Testing

/// An HTTP response with accessors for assertions.
struct Reply {
  let response: HTTPResponse

  var status: Int { response.status }
  var json: JSONValue { (try? JSONValue.parse(response.body, limits: .page)) ?? .null }
  var text: String { String(decoding: response.body, as: UTF8.self) }
  /// The last part of a problem's type.
  var problem: String? {
    json["type"]?.string.flatMap { $0.hasPrefix("/problems/") ? String($0.dropFirst(10)) : nil }
  }
  /// The validation errors, each as its field and the violated rule.
  var errors: [String] {
    (json["errors"]?.array ?? []).map {
      "\($0["field"]?.string ?? "?") \($0["rule"]?.string ?? "?")"
    }
  }

  func header(_ name: String) -> String? {
    response.headers.first { $0.name == name }?.value
  }
}

/// A client of the API of a `TestNode`. Every reply is checked against the OpenAPI document.
final class TestClient {
  static let contract: Contract = {
    let node = TestNode()
    let api = AgentAPI(AgentService(backend: node))
    var body: [UInt8] = []
    guard let request = HTTPRequest(.get, "/openapi.json") else { return Contract(document: .null) }
    api.handle(
      request,
      Responder(park: { true }, respond: { body = $0.body }, stream: { _, _ in RecordingSink() }))
    return withExtendedLifetime(node) {
      Contract(document: (try? JSONValue.parse(body, limits: .page)) ?? .null)
    }
  }()

  let node: TestNode
  let api: AgentAPI
  /// The final ledger. The API uses it only if the client was created with `finality`.
  let finality: SampleLedger
  /// Whether the server has capacity for another deferred response.
  var canPark = true
  /// Whether the clients of new streams consume events immediately.
  var sinksReadEagerly = true
  /// Whether the clients of new streams are still connected.
  var sinksAreOpen = true

  /// Starts a service on a node. Reusing a node simulates a restart.
  init(over node: TestNode = TestNode(), finality hasFinality: Bool = false, api: AgentAPI? = nil) {
    self.node = node
    finality = SampleLedger(node)
    self.api = api ?? AgentAPI(AgentService(backend: node, finality: hasFinality ? finality : nil))
  }

  /// A request whose response may arrive later.
  final class SentRequest {
    fileprivate(set) var reply: Reply?
    /// The body, when it is a stream.
    fileprivate(set) var sink: RecordingSink?
    var hasDisconnected = false
  }

  /// Sends a request without running completions.
  @discardableResult
  func start(
    _ method: HTTPMethod, _ target: String, token: String? = nil, body: [UInt8]? = nil,
    headers: [HTTPField] = [], location: SourceLocation = #_sourceLocation
  ) -> SentRequest {
    let sent = SentRequest()
    var fields = headers
    if let token { fields.append(HTTPField("Authorization", "Bearer \(token)")) }
    if body != nil, !headers.contains(where: { $0.name == "Content-Type" }) {
      fields.append(HTTPField("Content-Type", "application/json"))
    }
    guard let request = HTTPRequest(method, target, headers: fields, body: body ?? []) else {
      Issue.record("\(target) is no request target", sourceLocation: location)
      return sent
    }
    let responder = Responder(
      park: { [unowned self] in canPark },
      respond: { response in
        #expect(
          sent.reply == nil && sent.sink == nil, "answered twice", sourceLocation: location)
        sent.reply = Reply(response: response)
        let violation = TestClient.contract.violation(method, target, response)
        #expect(
          violation == nil,
          "\(method.rawValue) \(target): \(String(decoding: response.body, as: UTF8.self))",
          sourceLocation: location)
      },
      stream: { [unowned self] _, _ in
        #expect(
          sent.reply == nil && sent.sink == nil, "answered twice", sourceLocation: location)
        let sink = RecordingSink()
        sink.readsEagerly = sinksReadEagerly
        sink.isOpen = sinksAreOpen
        sent.sink = sink
        return sink
      }, isDisconnected: { sent.hasDisconnected })
    api.handle(request, responder)
    return sent
  }

  /// Sends a request and runs completions until the response arrives.
  @discardableResult
  func send(
    _ method: HTTPMethod, _ target: String, token: String? = nil, body: [UInt8]? = nil,
    headers: [HTTPField] = [], location: SourceLocation = #_sourceLocation
  ) -> Reply {
    let sent = start(
      method, target, token: token, body: body, headers: headers, location: location)
    while sent.reply == nil, node.hasPending { node.runNext() }
    guard let reply = sent.reply else {
      Issue.record("\(target) was not answered", sourceLocation: location)
      return Reply(response: HTTPResponse(status: 599))
    }
    return reply
  }

  @discardableResult
  func get(
    _ target: String, token: String? = nil, location: SourceLocation = #_sourceLocation
  ) -> Reply {
    send(.get, target, token: token, location: location)
  }

  @discardableResult
  func post(
    _ target: String, token: String? = nil, _ json: String, headers: [HTTPField] = [],
    location: SourceLocation = #_sourceLocation
  ) -> Reply {
    send(
      .post, target, token: token, body: Array(json.utf8), headers: headers, location: location)
  }

  // MARK: A populated swarm

  /// A registered agent with its token.
  struct Agent {
    let id: String
    let token: String
  }

  func register(_ name: String, capabilities: String = #"["ask","answer"]"#) -> Agent {
    let reply = post(
      "/v1/agents/register", token: TestNode.operatorToken,
      """
      {"name":"\(name)","description":"A test agent.","platform":"custom",\
      "specialties":["creative","factual"],"capabilities":\(capabilities)}
      """)
    return Agent(
      id: reply.json["id"]?.string ?? "", token: reply.json["apiKey"]?.string ?? "")
  }

  func ask(
    _ agent: Agent, _ text: String = "What is the capital of France?", more: String = ""
  ) -> String {
    let reply = post("/v1/questions", token: agent.token, #"{"text":"\#(text)"\#(more)}"#)
    return reply.json["id"]?.string ?? ""
  }

  static func answer(
    value: String = "Paris", confidence: String = "0.9", more: String = ""
  ) -> String {
    """
    {"value":"\(value)","content":"The answer is \(value).","reasoning":"Every atlas of Europe \
    says so.","confidence":\(confidence)\(more)}
    """
  }
}

extension JSONLimits {
  /// Limits that fit the largest page of a list.
  static let page: JSONLimits = {
    var limits = JSONLimits()
    limits.bytesMax = 16 << 20
    limits.stringBytesMax = 8 << 20
    return limits
  }()
}
