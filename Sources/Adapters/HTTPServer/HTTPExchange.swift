package import Primitives

/// The state of one in-flight request and its response.
final class HTTPExchange {
  /// The stages of an exchange, in order; some may be skipped.
  enum Stage {
    /// The request line has been read; headers or body are still coming.
    case receiving
    /// The handler is being called.
    case dispatching
    /// The connection is suspended until the handler responds.
    case parked
    /// A response is queued, or the server rejected the request.
    case responded
    /// The response was sent or the client disconnected.
    case finished
  }

  let id: UInt64
  let slot: Int
  let target: [UInt8]
  /// Valid until the stage is `finished`.
  let connection: OpaquePointer
  /// `nil` once the server is deallocated; responders may outlive it.
  private(set) weak var server: HTTPServer?
  var stage = Stage.receiving
  /// Whether the headers have been checked.
  var hasHead = false
  /// Whether the exchange is counted as parked.
  var hasParkingSlot = false
  /// Whether the handler has used its one response.
  var hasResponded = false
  var refusal: Refusal?
  var head: ParsedHead?
  var body: [UInt8] = []
  /// Body bytes received, including the discarded ones of a rejected request.
  var bodyBytes = 0
  /// The bytes of the budget reserved for its body and its response.
  var budgetBytes = 0
  var stream: HTTPStream?
  /// Whether the request's HTTP version supports `Upgrade` (RFC 9110 section 7.8).
  var supportsUpgrade = false
  /// Receives the connection once the 101 response is sent.
  var onUpgrade: ((UpgradedConnection?) -> Void)?
  var isUpgraded = false
  /// libmicrohttpd's upgrade handle, until it is closed.
  var upgrade: OpaquePointer?

  init(id: UInt64, slot: Int, target: [UInt8], connection: OpaquePointer, server: HTTPServer) {
    self.id = id
    self.slot = slot
    self.target = target
    self.connection = connection
    self.server = server
  }
}

/// The request line and headers, copied out of libmicrohttpd's buffers.
struct ParsedHead {
  let method: HTTPMethod
  let isHead: Bool
  let target: RequestTarget
  let headers: HTTPHeaders
}

/// A handle for responding to a request exactly once, immediately or later, on the server's thread.
///
/// If the handler returns without responding, the request is parked: its connection is suspended
/// and counted against `HTTPServerConfiguration.parkedMax`. Call `park()` before starting costly
/// work; if it returns `false`, the request was already rejected with 503.
package struct HTTPResponder {
  private let exchange: HTTPExchange

  init(_ exchange: HTTPExchange) {
    self.exchange = exchange
  }

  /// The request's `HTTPRequest.id`.
  package var id: UInt64 { exchange.id }

  /// Whether a response can no longer reach the client, as far as the server knows.
  package var isFinished: Bool { exchange.stage == .finished }

  /// Whether the client has closed its side while waiting for a response. Costs a system call;
  /// there is no notification, since a suspended connection is not read.
  package var isClientDisconnected: Bool {
    exchange.stage == .finished || exchange.server?.isClientDisconnected(exchange) ?? true
  }

  /// Reserves a slot for a deferred response, or sends 503 with `Retry-After: 1` and returns
  /// `false`.
  package func park() -> Bool {
    exchange.server?.park(exchange) ?? false
  }

  /// Sends the response; responding twice is a programmer error.
  ///
  /// The response is dropped and counted if the client has disconnected or `park()` failed.
  package func respond(_ response: HTTPResponse) {
    precondition(!exchange.hasResponded, "request \(exchange.id) is answered twice")
    exchange.hasResponded = true
    exchange.server?.respond(exchange, with: response)
  }

  /// Starts a streaming response, which counts as the one response.
  package func stream(
    status: Int = 200, contentType: String, headers: [HTTPField] = []
  ) -> HTTPStream {
    precondition(!exchange.hasResponded, "request \(exchange.id) is answered twice")
    exchange.hasResponded = true
    guard let server = exchange.server else { return HTTPStream.ended() }
    return server.openStream(
      exchange, status: status, headers: [HTTPField("Content-Type", contentType)] + headers)
  }

  /// Upgrades the connection to a WebSocket, or rejects an invalid handshake; counts as the one
  /// response. Returns the status sent.
  ///
  /// `completion` is called once, on the server's thread: with the connection after this call
  /// returns, or with `nil` if the upgrade fails.
  package func upgrade(
    _ request: HTTPRequest, subprotocol: String?,
    completion: @escaping (UpgradedConnection?) -> Void
  ) -> Int {
    precondition(!exchange.hasResponded, "request \(exchange.id) is answered twice")
    exchange.hasResponded = true
    guard let server = exchange.server else {
      completion(nil)
      return 503
    }
    return server.upgrade(exchange, request, subprotocol: subprotocol, completion: completion)
  }
}
