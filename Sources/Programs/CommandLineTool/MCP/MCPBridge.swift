internal import HTTPClient
internal import JSONText
internal import Platform
internal import Primitives
package import ProgramKit

/// Carries messages of the Model Context Protocol between a program that writes and reads lines and
/// the nodes of a cluster.
///
/// A request becomes a POST with the header fields that belong to it, on a thread of its own, and
/// what comes back becomes lines. The next node is asked when one is gone or cannot serve: requests
/// need nothing of earlier ones, and writes have a key by which nodes know a repetition.
/// Notifications stay here: no node remembers whom they would concern.
package final class MCPBridge: Sendable {
  private struct State: Sendable {
    var requests: [MCPRequest] = []
    /// What was agreed on with a client that opened with a handshake.
    var version: String?
    /// The last position that a node gave: what the client wrote before it is to be seen.
    var position: String?
    /// The node that answered last.
    var preferred = 0
  }

  /// What a node made of a request.
  private enum End {
    case answer(JSONValue, [UInt8])
    /// No answer, and why; whether other messages came before.
    case silence(String, hasBegun: Bool)
  }

  /// Requests under way at once; more are refused.
  static let requestsMax = 64
  private let endpoints: [String]
  private let token: String?
  private let authorityFile: String?
  private let console: Console
  private let state = Monitor(State())

  /// Makes a bridge to some nodes, which writes nothing but messages to the console's output.
  package init(
    _ endpoints: [String], token: String?, authorityFile: String? = nil, _ console: Console
  ) {
    precondition(!endpoints.isEmpty, "a bridge to nowhere")
    self.endpoints = endpoints.map(APIClient.address)
    self.token = token
    self.authorityFile = authorityFile
    self.console = console
  }

  /// Carries messages until there is no next line. What is under way then may still take some time;
  /// clients kill a program that they have left after 2 s.
  package func run(patienceMilliseconds: UInt64 = 1_500, _ nextLine: () -> [UInt8]?) {
    var workers: [(request: MCPRequest, thread: WorkerThread)] = []
    while let line = nextLine() {
      workers.removeAll { worker in
        guard worker.request.isOver else { return false }
        worker.thread.join()
        return true
      }
      guard let (request, message) = take(line) else { continue }
      let thread = WorkerThread { [self] in
        serve(request, message, line)
        state.update { $0.requests.removeAll { $0 === request } }
        request.finish()
      }
      workers.append((request, thread))
    }
    _ = state.wait(nanoseconds: patienceMilliseconds * 1_000_000) {
      $0.requests.isEmpty ? true : nil
    }
  }

  // MARK: From the client

  /// Reads a line; `nil` when no node is to be asked.
  private func take(_ line: [UInt8]) -> (MCPRequest, JSONValue)? {
    let message: JSONValue
    do throws(JSONError) {
      message = try JSONValue.parse(line)
    } catch {
      refuse(.null, code: -32_700, "\(error)")
      return nil
    }
    if message.object != nil {
      guard let id = message["id"] else {
        if message["method"]?.string == "notifications/cancelled" {
          cancel(message["params"]?["requestId"])
        }
        return nil
      }
      // Nobody here has asked the client anything.
      guard message["method"] != nil else { return nil }
      return begin(id).map { ($0, message) }
    }
    // A node says what is wrong with it.
    return begin(.null).map { ($0, message) }
  }

  private func begin(_ id: JSONValue) -> MCPRequest? {
    let request = MCPRequest(id: id)
    let hasRoom = state.update { state in
      guard state.requests.count < MCPBridge.requestsMax else { return false }
      state.requests.append(request)
      return true
    }
    if hasRoom { return request }
    refuse(
      id, code: -32_603,
      "too many requests: \(MCPBridge.requestsMax) are in flight; wait for some to finish")
    return nil
  }

  private func cancel(_ id: JSONValue?) {
    state.update { state in
      for request in state.requests where request.id == id { request.cancel() }
    }
  }

  // MARK: To the nodes and back

  private func serve(_ request: MCPRequest, _ message: JSONValue, _ line: [UInt8]) {
    let (version, position, preferred) = state.update {
      ($0.version, $0.position, $0.preferred)
    }
    let method = message["method"]?.string ?? ""
    let fields = headers(of: message, method, version)
    var places = endpoints.indices.map { (preferred + $0) % endpoints.count }
    // A node that is cut off from what was written elsewhere serves what it holds.
    if position != nil { places.append(preferred) }
    var unserved: [UInt8]?
    var reason = ""
    for (index, place) in places.enumerated() {
      let shown = index < endpoints.count ? position : nil
      let seen = shown.map { [HTTPField("X-Position", $0)] } ?? []
      request.hear()
      let end = ask(endpoints[place], request, fields + seen, line)
      if request.isCancelled { return }
      switch end {
      case .answer(let answer, let text):
        if MCPBridge.isUnserved(answer) {
          unserved = text
          continue
        }
        remember(answer, of: method, from: place, isLost: position != nil && shown == nil)
        return write(text)
      case .silence(let words, let hasBegun):
        reason = words
        // Who listens must look anew: another node does not know what was told.
        if hasBegun && method == "subscriptions/listen" {
          return refuse(request.id, code: -32_000, reason)
        }
      }
    }
    if let unserved { return write(unserved) }
    refuse(request.id, code: -32_603, "no node is reachable: \(reason)")
  }

  /// Whether a node could do nothing at present, or is read-only: another one may.
  private static func isUnserved(_ answer: JSONValue) -> Bool {
    answer["result"]?["isError"]?.bool == true
      && [421, 503].contains(answer["result"]?["structuredContent"]?["status"]?.integer)
  }

  private func remember(
    _ answer: JSONValue, of method: String, from place: Int, isLost: Bool
  ) {
    let position = answer["result"]?["structuredContent"]?["position"]?.string
    let version = method == "initialize" ? answer["result"]?["protocolVersion"]?.string : nil
    state.update { state in
      state.preferred = place
      if let version { state.version = version }
      if isLost || position != nil { state.position = position }
    }
  }

  /// Asks one node. Whatever comes before the answer is handed on at once.
  private func ask(
    _ endpoint: String, _ request: MCPRequest, _ headers: [HTTPField], _ line: [UInt8]
  ) -> End {
    var body = MCPAnswer()
    var answer: (JSONValue, [UInt8])?
    var detail = "not a JSON-RPC message"
    var hasBegun = false
    /// Whether more may follow.
    func take(_ text: [UInt8]) -> Bool {
      guard let message = MCPBridge.read(text), message["jsonrpc"] != nil else {
        detail = MCPBridge.read(text)?["detail"]?.string ?? detail
        return true
      }
      if message["method"] == nil {
        answer = (message, text)
        return false
      }
      hasBegun = true
      if !request.isCancelled { write(text) }
      return true
    }
    do throws(HTTPClientError) {
      let connection = HTTPConnection(
        certificateAuthorityPath: authorityFile, isCancelled: { request.isGivenUp })
      let response = try connection.stream(
        method: "POST", url: endpoint + "/mcp", headers: headers, body: line
      ) { piece in
        request.hear()
        return body.take(piece).allSatisfy(take)
      }
      if answer == nil, let last = body.end() { _ = take(last) }
      if let answer { return .answer(answer.0, answer.1) }
      return .silence("\(endpoint) returned \(response.status): \(detail)", hasBegun: hasBegun)
    } catch {
      return .silence("\(error)", hasBegun: hasBegun)
    }
  }

  private static func read(_ text: [UInt8]) -> JSONValue? {
    var limits = JSONLimits()
    limits.bytesMax = 64 << 20
    limits.membersMax = 4 << 20
    limits.stringBytesMax = 64 << 20
    // What is no JSON is no message, and said to be none.
    return try? JSONValue.parse(text, limits: limits)
  }

  /// The header fields of a request, which say what its body says.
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
    let stated = parameters?["_meta"]?["io.modelcontextprotocol/protocolVersion"]?.string
    if let version = stated ?? (method == "initialize" ? nil : version) {
      fields.append(HTTPField("MCP-Protocol-Version", MCPBridge.encoded(version)))
    }
    guard stated != nil else { return fields }
    fields.append(HTTPField("Mcp-Method", MCPBridge.encoded(method)))
    let name = method == "resources/read" ? parameters?["uri"] : parameters?["name"]
    if let name = name?.string {
      fields.append(HTTPField("Mcp-Name", MCPBridge.encoded(name)))
    }
    return fields
  }

  /// A text as a header field can carry it.
  private static func encoded(_ text: String) -> String {
    let isPlain =
      !text.isEmpty && text.utf8.allSatisfy { (0x20...0x7E).contains($0) }
      && text.first != " " && text.last != " " && !text.hasPrefix("=?base64?")
    return isPlain ? text : "=?base64?\(Base64.text(Array(text.utf8)))?="
  }

  // MARK: To the client

  private func refuse(_ id: JSONValue, code: Int, _ reason: String) {
    let answer: JSONValue = [
      "jsonrpc": "2.0", "id": id, "error": ["code": .number(code), "message": .string(reason)],
    ]
    write(answer.compact)
  }

  private func write(_ message: [UInt8]) {
    console.line(String(decoding: message, as: UTF8.self))
  }
}
