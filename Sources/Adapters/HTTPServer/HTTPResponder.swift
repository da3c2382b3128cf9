package import Primitives

/// A handle for responding to a request exactly once, immediately or later, on the server's thread.
///
/// If the handler returns without responding, the request is parked: its connection is suspended
/// and counted against `HTTPServerConfiguration.parkedMax`. Call `park()` before starting costly
/// work; if it returns `false`, the request was already rejected with 503.
package struct HTTPResponder {
  private let exchange: any HTTPResponseChannel

  package init(_ exchange: any HTTPResponseChannel) {
    self.exchange = exchange
  }

  /// The request's `HTTPRequest.id`.
  package var id: UInt64 { exchange.id }

  /// Whether a response can no longer reach the client, as far as the server knows.
  package var isFinished: Bool { exchange.isFinished }

  /// Whether the client has closed its side while waiting for a response. Costs a system call;
  /// there is no notification, since a suspended connection is not read.
  package var isClientDisconnected: Bool {
    exchange.isClientDisconnected
  }

  /// Reserves a slot for a deferred response, or sends 503 with `Retry-After: 1` and returns
  /// `false`.
  package func park() -> Bool {
    exchange.park()
  }

  /// Sends the response; responding twice is a programmer error.
  ///
  /// The response is dropped and counted if the client has disconnected or `park()` failed.
  package func respond(_ response: HTTPResponse) {
    precondition(!exchange.hasResponded, "request \(exchange.id) is answered twice")
    exchange.hasResponded = true
    exchange.respond(response)
  }

  /// Starts a streaming response, which counts as the one response.
  package func stream(
    status: Int = 200, contentType: String, headers: [HTTPField] = []
  ) -> HTTPStream {
    precondition(!exchange.hasResponded, "request \(exchange.id) is answered twice")
    exchange.hasResponded = true
    return exchange.openStream(
      status: status, headers: [HTTPField("Content-Type", contentType)] + headers)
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
    guard let status = exchange.upgrade(request, subprotocol: subprotocol, completion: completion)
    else {
      completion(nil)
      return 503
    }
    return status
  }
}

/// The server's side of an `HTTPResponder`.
package protocol HTTPResponseChannel: AnyObject {
  var id: UInt64 { get }
  var hasResponded: Bool { get set }
  var isFinished: Bool { get }
  var isClientDisconnected: Bool { get }

  /// Reserves a slot for a deferred response.
  func park() -> Bool
  /// Sends the response.
  func respond(_ response: HTTPResponse)
  /// Starts a streaming response.
  func openStream(status: Int, headers: [HTTPField]) -> HTTPStream
  /// Returns the status sent, or `nil` if there is no connection to upgrade.
  func upgrade(
    _ request: HTTPRequest, subprotocol: String?,
    completion: @escaping (UpgradedConnection?) -> Void
  ) -> Int?
}
