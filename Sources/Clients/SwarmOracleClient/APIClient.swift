internal import Primitives
internal import HTTPClient
package import JSONText
internal import Platform

/// The HTTP client of the agent API that commands, the demo, drills and benchmarks share.
///
/// It asks one of several nodes, and the next one when that is gone; ``RetryPolicy`` says what else
/// it puts up with. Whatever it repeats is the same to the last byte and may be repeated: a read,
/// an answer, which nodes know by its question and agent, or a write with an idempotency key.
///
/// With a place for positions each answer shows what the client has written before, whichever node
/// gives it. A node that does not have that in time, as one that is cut off, is asked again
/// without: it serves what it holds.
///
/// One instance serves one thread at a time.
package final class APIClient {
  /// What was not answered at once.
  package struct Trouble: Hashable, Sendable {
    /// Requests that brought no answer, and were to be repeated.
    package var retried = 0
    /// Those of them that may have had an effect.
    package var unknown = 0
    /// How often another node was turned to.
    package var failovers = 0

    /// Sums up some trouble, or none.
    package init(retried: Int = 0, unknown: Int = 0, failovers: Int = 0) {
      self.retried = retried
      self.unknown = unknown
      self.failovers = failovers
    }
  }

  /// The node that is asked first, by its place among the endpoints.
  package var preferred: Int
  private(set) var endpoints: [String]
  let token: String?
  let authorityFile: String?
  private let persistence: RetryPolicy
  private let positions: (any PositionKeeping)?
  private let connection: ProcessLocal<HTTPConnection>
  private let isCancelled: @Sendable () -> Bool
  private var trouble = Trouble()
  /// The last position that a node gave.
  private var position: String?
  private var keptAt: Int?

  /// Makes a client for nodes at `endpoints`, such as `http://127.0.0.1:8001`, which goes on from
  /// the position that was kept. When `isCancelled` says so it asks nobody any more; `endsAtOnce`
  /// ends a request that is under way, too, so that its outcome stays unknown. `authorityFile`
  /// takes the place of `SSL_CERT_FILE`.
  package init(
    endpoints: [String], preferred: Int = 0, token: String? = nil,
    persistence: RetryPolicy = .once, positions: (any PositionKeeping)? = nil,
    authorityFile: String? = nil,
    endsAtOnce: Bool = false, isCancelled: @escaping @Sendable () -> Bool = { false }
  ) {
    precondition(endpoints.indices.contains(preferred), "no endpoint has the number \(preferred)")
    self.endpoints = endpoints.map(APIClient.address)
    self.preferred = preferred
    self.token = token
    self.authorityFile = authorityFile
    self.persistence = persistence
    self.positions = positions
    self.isCancelled = isCancelled
    position = positions?.read()
    connection = ProcessLocal {
      APIClient.connection(trusting: authorityFile, isCancelled: endsAtOnce ? isCancelled : nil)
    }
  }

  /// Makes a client that looks at one node now and then.
  package convenience init(lookingAt endpoint: String, milliseconds: Int = 1_000) {
    self.init(endpoints: [endpoint], persistence: .look(milliseconds: milliseconds))
  }

  /// The address of a node as paths are put behind it, of what somebody has written.
  package static func address(_ endpoint: String) -> String {
    var text = endpoint
    while text.hasSuffix("/") { text.removeLast() }
    return text.contains("://") ? text : "http://\(text)"
  }

  /// Returns the address of a swarm at a node, which serves as an endpoint.
  package static func address(_ endpoint: String, swarm: String?) -> String {
    guard let swarm, swarm != "main" else { return endpoint }
    return "\(split(address(endpoint)).node)/v1/swarms/\(escaped(swarm))"
  }

  /// Splits an endpoint into the node's address and the prefix of a swarm, if it has one.
  package static func split(_ endpoint: String) -> (node: Substring, swarm: Substring) {
    let end = endpoint.firstRange(of: "/v1/swarms/")?.lowerBound ?? endpoint.endIndex
    return (endpoint[..<end], endpoint[end...])
  }

  /// Returns the URL of the web UI for an endpoint's swarm.
  package static func page(at endpoint: String) -> String {
    let (node, swarm) = split(endpoint)
    return String(node) + (swarm.isEmpty ? "/" : swarm.replacing("/v1/swarms/", with: "/?swarm="))
  }

  /// Returns the URL of a path at an endpoint, within the endpoint's swarm.
  package static func url(of path: String, at endpoint: String) -> String {
    let (node, swarm) = split(endpoint)
    return swarm.isEmpty || path.hasPrefix("/v1/swarms") || path.hasPrefix("/health")
      ? node + path : endpoint + path.trimmingPrefix("/v1")
  }

  /// Percent-encodes a path segment or a query value.
  package static func escaped(_ text: String) -> String { Coding.escaped(text) }

  private static let certificateAuthorityPath = ClientEnvironment().certificateAuthorityPath

  /// Makes a connection that trusts `SSL_CERT_FILE`, which libcurl does not read by itself.
  static func connection(
    trusting file: String? = nil, isCancelled: (@Sendable () -> Bool)?
  ) -> HTTPConnection {
    HTTPConnection(
      certificateAuthorityPath: file ?? certificateAuthorityPath, isCancelled: isCancelled)
  }

  // MARK: Requests

  /// The token and the position, which go with every request.
  var commonHeaders: [HTTPField] {
    [
      token.map { HTTPField("Authorization", "Bearer \($0)") },
      position.map { HTTPField("X-Position", $0) },
    ].compactMap(\.self)
  }

  /// Goes on without a position that the node has not reached, or that is another swarm's; returns
  /// whether there was one.
  func forgetPosition(after error: any Error) -> Bool {
    guard let refusal = error as? APIRefusal,
      refusal.kind == "not-ready" || refusal.detail.hasPrefix("X-Position")
    else { return false }
    return position.take() != nil
  }

  /// Adds the hosts that a refusal names, with the present scheme, so that TLS is never dropped.
  func follow(_ refusal: APIRefusal) {
    let (scheme, swarm) = (
      endpoints[preferred].prefix { $0 != ":" }, APIClient.split(endpoints[preferred]).swarm
    )
    for host in refusal.hosts {
      let url = "\(scheme)://\(host.split(separator: "://").last ?? "")\(swarm)"
      if !endpoints.contains(url) { endpoints.append(url) }
    }
  }

  /// Gets a JSON document.
  package func get(_ path: String) throws -> JSONValue { try send("GET", path) }

  /// Gets a text.
  package func text(_ path: String) throws -> String {
    String(decoding: try exchange("GET", path, [], [], persistence), as: UTF8.self)
  }

  /// Posts a JSON document, with a key that lets nodes tell a repetition from a second request.
  package func post(
    _ path: String, _ body: JSONValue, key: String = APIClient.freshKey()
  ) throws -> JSONValue {
    try send("POST", path, body, key: key)
  }

  /// Sends a request and reads the JSON document of its answer; `persistence` replaces the
  /// client's own for this call.
  package func send(
    _ method: String, _ path: String, _ body: JSONValue? = nil, key: String? = nil,
    persistence: RetryPolicy? = nil
  ) throws -> JSONValue {
    var headers = body.map { _ in [HTTPField("Content-Type", "application/json")] } ?? []
    if let key { headers.append(HTTPField("Idempotency-Key", key)) }
    var limits = JSONLimits()
    limits.bytesMax = 64 << 20
    limits.membersMax = 4 << 20
    limits.stringBytesMax = 1 << 20
    let answer = try exchange(
      method, path, body?.compact ?? [], headers, persistence ?? self.persistence)
    let reply = try JSONValue.parse(answer, limits: limits)
    if let positions, let given = reply["position"]?.string {
      position = given
      keep(given, in: positions)
    }
    return reply
  }

  /// Gets a list page by page, until it ends or `body` has enough of it.
  package func forEachPage(
    of list: String, at path: String, cursor: String = "cursor",
    _ body: ([JSONValue]) throws -> Bool
  ) throws {
    var path = path + (path.contains("?") ? "&" : "?") + "limit=100"
    let start = path
    while true {
      let page = try get(path)
      guard try body(page[list]?.array ?? []), let next = page["next"]?.string else { return }
      path = "\(start)&\(cursor)=\(next)"
    }
  }

  /// A name for a write that no other write has.
  package static func freshKey() -> String {
    var entropy = SystemRandomNumberGenerator()
    return (0..<2).map { _ in String(entropy.next(), radix: 16) }.joined(separator: "-")
  }

  // MARK: Nodes

  /// Has another node be asked first from now on.
  package func turn() { preferred = (preferred + 1) % endpoints.count }

  /// What has happened since this was last asked for.
  package func takeTrouble() -> Trouble {
    defer { trouble = Trouble() }
    return trouble
  }

  /// Whether an error of this client says that it has given up, and not what a node said.
  package func hasGivenUp(_ error: any Error) -> Bool {
    error is Interruption || persistence.consequence(of: error) != .final
  }

  /// The body of the first answer that is a success.
  private func exchange(
    _ method: String, _ path: String, _ body: [UInt8], _ headers: [HTTPField],
    _ persistence: RetryPolicy
  ) throws -> [UInt8] {
    var patience = persistence.patience
    var timeouts: [Int: Int] = [:]
    // What went wrong since the last pause, node after node.
    var round: [any Error] = []
    var unfitNodes: Set<Int> = []
    while true {
      guard !isCancelled() else { throw Interruption() }
      let timeout = persistence.attemptMilliseconds(
        afterTimeouts: timeouts[preferred, default: 0], left: patience.left)
      var isStalled = false
      let error: any Error
      do {
        let response = try connection.value.send(
          method: method, url: APIClient.url(of: path, at: endpoints[preferred]),
          headers: headers + commonHeaders,
          body: body, timeoutMilliseconds: timeout)
        if (200..<300).contains(response.status) { return response.body }
        error = APIRefusal(response)
        isStalled = Self.reportsStalledDisk(response.body)
      } catch let failure {
        guard failure.reason != .cancelled else { throw Interruption() }
        if failure.reason == .timedOut { timeouts[preferred, default: 0] += 1 }
        error = failure
      }
      if forgetPosition(after: error) { continue }
      let consequence = persistence.consequence(of: error)
      if (error as? APIRefusal)?.kind == "read-only" || isStalled && consequence == .final {
        // Nothing was done, and waiting does not help.
        unfitNodes.insert(preferred)
        guard unfitNodes.count < endpoints.count else { throw error }
        turn()
        continue
      }
      guard consequence != .final else { throw error }
      note(error, consequence)
      round.append(error)
      if consequence == .leave && round.count < endpoints.count { continue }
      guard patience.pause() else { throw round[0] }
      round = []
    }
  }

  private static func reportsStalledDisk(_ problem: [UInt8]) -> Bool {
    // A proxy's response need not be JSON.
    (try? JSONValue.parse(problem))?["troubles"]?.array?.contains { $0["name"] == "disk-stalled" }
      ?? false
  }

  private func note(_ error: any Error, _ consequence: RetryPolicy.Consequence) {
    trouble.retried += 1
    switch error {
    case let refusal as APIRefusal: trouble.unknown += refusal.status == 504 ? 1 : 0
    case let failure as HTTPClientError: trouble.unknown += failure.reason == .cannotConnect ? 0 : 1
    default: break
    }
    guard consequence == .leave, endpoints.count > 1 else { return }
    turn()
    trouble.failovers += 1
  }

  /// Stores a position, once a second at most: in less time other nodes have what came last anyway.
  private func keep(_ position: String, in files: any PositionKeeping) {
    let now = SystemClock.milliseconds
    if let keptAt, now - keptAt < 1_000 { return }
    keptAt = now
    files.write(position)
  }
}

/// Where the last position that a node gave outlives a client.
package protocol PositionKeeping: Sendable {
  /// The position that was kept; `nil` when there is none.
  func read() -> String?
  /// Keeps a position.
  func write(_ position: String)
}

/// Nobody waits for the answer any more.
package struct Interruption: Error, CustomStringConvertible {
  /// One word.
  package let description = "interrupted"

  package init() {}
}
