internal import HTTPClient
internal import JSONText
internal import Platform
internal import Primitives
package import ProgramKit

/// A Model Context Protocol proxy between a stdio client and the nodes of a cluster.
///
/// Each request becomes a POST with the matching headers, on its own thread, and the response is
/// written back as lines. If a node is down or cannot serve, the request fails over to the next:
/// requests are stateless, and writes carry an idempotency key. Notifications are not forwarded,
/// because nodes keep no sessions.
package final class MCPBridge: Sendable {
  private struct State: Sendable {
    var requests: [MCPRequest] = []
    /// The protocol version negotiated with a client that sent `initialize`.
    var version: String?
    /// The last position that a node returned, for read-your-writes.
    var position: String?
    /// The node that responded last.
    var preferredNode = 0
    var preference = NodePreference(
      prefersQuorum: ClientEnvironment().prefersQuorum, pinsCluster: true)
  }

  /// The result of sending a request to one node.
  private enum Attempt {
    case response(JSONValue, [UInt8])
    /// No response, with the reason and whether other messages arrived first.
    case failure(String, hasBegun: Bool)
    /// No connection, with the reason.
    case unsent(String)
    /// An HTTP error without a JSON-RPC message.
    case refusal(status: Int, String)
  }

  /// The limit on requests in flight; more are rejected.
  static let requestsMax = 64
  private let endpoints: [String]
  private let token: String?
  private let consistency: String?
  private let authorityFile: String?
  private let console: Console
  private let state = Monitor(State())

  /// Creates a bridge that writes only protocol messages to standard output.
  package init(
    _ endpoints: [String], token: String?, consistency: String? = nil, authorityFile: String? = nil,
    _ console: Console
  ) {
    precondition(!endpoints.isEmpty, "a bridge without endpoints")
    self.endpoints = endpoints.map(APIClient.address)
    self.token = token
    self.consistency = consistency
    self.authorityFile = authorityFile
    self.console = console
  }

  /// Forwards messages until the input ends, then waits briefly for requests in flight: clients
  /// kill the server 2 s after closing its input.
  package func run(drainMilliseconds: UInt64 = 1_500, _ nextLine: () -> [UInt8]?) {
    var workers: [(request: MCPRequest, thread: WorkerThread)] = []
    while let line = nextLine() {
      workers.removeAll { worker in
        guard worker.request.isFinished else { return false }
        worker.thread.join()
        return true
      }
      guard let (request, message) = handle(line) else { continue }
      let thread = WorkerThread { [self] in
        serve(request, message, line)
        state.update { $0.requests.removeAll { $0 === request } }
        request.finish()
      }
      workers.append((request, thread))
    }
    _ = state.wait(nanoseconds: drainMilliseconds * 1_000_000) {
      $0.requests.isEmpty ? true : nil
    }
  }

  // MARK: Client input

  /// Parses a line; returns `nil` if there is nothing to forward.
  private func handle(_ line: [UInt8]) -> (MCPRequest, JSONValue)? {
    let message: JSONValue
    do throws(JSONError) {
      message = try JSONValue.parse(line)
    } catch {
      writeError(.null, code: -32_700, "\(error)")
      return nil
    }
    if message.object != nil {
      guard let id = message["id"] else {
        if message["method"]?.string == "notifications/cancelled" {
          cancel(message["params"]?["requestId"])
        }
        return nil
      }
      // Ignores responses: the bridge sends no requests to the client.
      guard message["method"] != nil else { return nil }
      return begin(id).map { ($0, message) }
    }
    // A node reports why the message is invalid.
    return begin(.null).map { ($0, message) }
  }

  private func begin(_ id: JSONValue) -> MCPRequest? {
    let request = MCPRequest(id: id)
    let hasCapacity = state.update { state in
      guard state.requests.count < MCPBridge.requestsMax else { return false }
      state.requests.append(request)
      return true
    }
    if hasCapacity { return request }
    writeError(
      id, code: -32_603,
      "too many requests: \(MCPBridge.requestsMax) are in flight; wait for some to finish")
    return nil
  }

  private func cancel(_ id: JSONValue?) {
    state.update { state in
      for request in state.requests where request.id == id { request.cancel() }
    }
  }

  // MARK: Forwarding

  private func serve(_ request: MCPRequest, _ message: JSONValue, _ line: [UInt8]) {
    var (version, position, node) = state.update { ($0.version, $0.position, $0.preferredNode) }
    let method = message["method"]?.string ?? ""
    let fields = headers(of: message, method, version)
    var course = FailoverCourse(endpoints: endpoints, authorityFile: authorityFile)
    var failure = MCPFailure()
    while true {
      let requirement = state.update { course.headers(for: node, &$0.preference) }
      let positionFields = position.map { [HTTPField("X-Position", $0)] } ?? []
      request.recordActivity()
      let (attempt, offer) = forward(
        endpoints[node], request, fields + positionFields + requirement, line)
      if request.isCancelled { return }
      switch attempt {
      case .response(let response, let text) where !MCPBridge.isUnavailable(response):
        updateState(response, of: method, from: node, offer)
        return write(text)
      case .response(let response, _):
        failure.record(response)
        if let dropped = position, MCPBridge.awaitsPosition(response) {
          console.error("\(Failover.droppedPosition(dropped))")
          state.update { if $0.position == dropped { $0.position = nil } }
          position = nil
          continue
        }
      case .refusal(let status, let detail):
        failure.record(detail, isUnknown: status == 502 || status == 504)
        if let next = self.node(after: status, offer, from: node, &course) {
          node = next
          continue
        }
      case .unsent(let detail): failure.record(detail, isUnknown: false)
      case .failure(let detail, let hasBegun):
        failure.record(detail, isUnknown: true)
        // The client must resubscribe: another node does not know which events were delivered.
        if hasBegun && method == "subscriptions/listen" {
          return writeError(request.id, code: -32_000, detail)
        }
      }
      let next = course.exclude(node)
      guard let next = state.update({ course.replacement(&$0.preference) }) ?? next else { break }
      node = next
    }
    if let response = failure.response { return write(response.compact) }
    writeError(request.id, code: -32_603, "no node is reachable: \(failure.reason)")
  }

  /// Returns the node at which the failover rule repeats a refused request, if it does.
  private func node(
    after status: Int, _ offer: NodeOffer?, from node: Int, _ course: inout FailoverCourse
  ) -> Int? {
    // A survey takes time, so it works on a copy.
    var preference = state.read(\.preference)
    let step = course.step(after: status, kind: "", offer, from: node, &preference)
    state.update { $0.preference = preference }
    if case .retry(let next) = step { return next }
    return nil
  }

  private static func awaitsPosition(_ response: JSONValue) -> Bool {
    let detail = response["result"]?["structuredContent"]?["detail"]?.string ?? ""
    return detail.contains("X-Position")
  }

  /// Whether a node is temporarily unavailable or read-only, so another one may succeed.
  private static func isUnavailable(_ response: JSONValue) -> Bool {
    response["result"]?["isError"] == .bool(true)
      && [421, 503].contains(response["result"]?["structuredContent"]?["status"]?.integer)
  }

  private func updateState(
    _ response: JSONValue, of method: String, from node: Int, _ offer: NodeOffer?
  ) {
    let position = response["result"]?["structuredContent"]?["position"]?.string
    let version = method == "initialize" ? response["result"]?["protocolVersion"]?.string : nil
    state.update { state in
      if node != state.preferredNode {
        console.error("failed over from \(endpoints[state.preferredNode]) to \(endpoints[node])")
      }
      state.preferredNode = node
      _ = offer.map { state.preference.admit($0, of: node) }
      if let version { state.version = version }
      if let position { state.position = position }
    }
  }

  /// Sends a request to one node. Messages that precede the response are relayed at once.
  private func forward(
    _ endpoint: String, _ request: MCPRequest, _ headers: [HTTPField], _ line: [UInt8]
  ) -> (Attempt, NodeOffer?) {
    var body = MCPResponseParser()
    var reply: (JSONValue, [UInt8])?
    var detail = "not a JSON-RPC message"
    var hasBegun = false
    /// Returns whether more messages may follow.
    func handle(_ text: [UInt8]) -> Bool {
      guard let message = MCPBridge.read(text), message["jsonrpc"] != nil else {
        detail = MCPBridge.read(text)?["detail"]?.string ?? detail
        return true
      }
      if message["method"] == nil {
        reply = (message, text)
        return false
      }
      hasBegun = true
      if !request.isCancelled { write(text) }
      return true
    }
    do throws(HTTPClientError) {
      let connection = HTTPConnection(
        certificateAuthorityPath: authorityFile, isCancelled: { request.shouldAbort })
      let response = try connection.stream(
        method: "POST", url: endpoint + "/mcp", headers: headers, body: line
      ) { chunk in
        request.recordActivity()
        return body.parse(chunk).allSatisfy(handle)
      }
      if reply == nil, let last = body.finish() { _ = handle(last) }
      let offer = NodeOffer(of: response)
      if let reply { return (.response(reply.0, reply.1), offer) }
      let reason = "\(endpoint) returned \(response.status): \(detail)"
      return (
        response.status == 200
          ? .failure(reason, hasBegun: hasBegun) : .refusal(status: response.status, reason), offer
      )
    } catch {
      guard error.reason != .cannotConnect else { return (.unsent("\(error)"), nil) }
      return (.failure("\(error)", hasBegun: hasBegun), nil)
    }
  }

  private static func read(_ text: [UInt8]) -> JSONValue? {
    var limits = JSONLimits()
    limits.bytesMax = 64 << 20
    limits.membersMax = 4 << 20
    limits.stringBytesMax = 64 << 20
    // The caller reports invalid JSON as not being a message.
    return try? JSONValue.parse(text, limits: limits)
  }

  /// Returns the HTTP headers of a request, which mirror its body.
  private func headers(
    of message: JSONValue, _ method: String, _ version: String?
  ) -> [HTTPField] {
    let parameters = message["params"]
    var fields = [
      HTTPField("Content-Type", "application/json"),
      HTTPField("Accept", "application/json, text/event-stream"),
      HTTPField("Idempotency-Key", APIClient.freshKey()),
    ]
    if let token { fields.append(HTTPField("Authorization", "Bearer \(token)")) }
    if let consistency { fields.append(HTTPField("X-Consistency", consistency)) }
    let requestVersion = parameters?["_meta"]?["io.modelcontextprotocol/protocolVersion"]?.string
    if let version = requestVersion ?? (method == "initialize" ? nil : version) {
      fields.append(HTTPField("MCP-Protocol-Version", MCPBridge.encoded(version)))
    }
    guard requestVersion != nil else { return fields }
    fields.append(HTTPField("Mcp-Method", MCPBridge.encoded(method)))
    let name = method == "resources/read" ? parameters?["uri"] : parameters?["name"]
    if let name = name?.string {
      fields.append(HTTPField("Mcp-Name", MCPBridge.encoded(name)))
    }
    return fields
  }

  /// Encodes a string as a header value.
  private static func encoded(_ text: String) -> String {
    let isPlain =
      !text.isEmpty && text.utf8.allSatisfy { (0x20...0x7E).contains($0) }
      && text.first != " " && text.last != " " && !text.hasPrefix("=?base64?")
    return isPlain ? text : "=?base64?\(Base64.text(Array(text.utf8)))?="
  }

  // MARK: Client output

  private func writeError(_ id: JSONValue, code: Int, _ reason: String) {
    let response: JSONValue = [
      "jsonrpc": "2.0", "id": id, "error": ["code": .number(code), "message": .string(reason)],
    ]
    write(response.compact)
  }

  private func write(_ message: [UInt8]) {
    console.line(String(decoding: message, as: UTF8.self))
  }
}
