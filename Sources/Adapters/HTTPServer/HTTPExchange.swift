internal import Primitives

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

extension HTTPExchange: HTTPResponseChannel {
  var isFinished: Bool { stage == .finished }
  var isClientDisconnected: Bool { isFinished || server?.isClientDisconnected(self) ?? true }

  func park() -> Bool { server?.park(self) ?? false }
  func respond(_ response: HTTPResponse) { server?.respond(self, with: response) }

  func openStream(status: Int, headers: [HTTPField]) -> HTTPStream {
    server?.openStream(self, status: status, headers: headers) ?? .ended()
  }

  func upgrade(
    _ request: HTTPRequest, subprotocol: String?,
    completion: @escaping (UpgradedConnection?) -> Void
  ) -> Int? {
    server?.upgrade(self, request, subprotocol: subprotocol, completion: completion)
  }
}
