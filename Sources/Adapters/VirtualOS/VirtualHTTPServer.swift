internal import CPlatform
internal import HTTPServer
internal import Platform
internal import Primitives
internal import Reactor

/// A request and its response, shared by client and server. It holds no object of either (V3).
final class HTTPCall {
  let request: HTTPRequest
  let waiters = WaitQueue()
  var head: (status: Int, headers: [HTTPField])?
  /// The part of the body that the client has not read yet.
  var body: [UInt8] = []
  var isComplete = false
  /// Whether either side has closed the connection.
  var isClosed = false

  init(_ request: HTTPRequest) { self.request = request }
}

/// The listening socket of a `VirtualHTTPServer`.
final class HTTPPort: Descriptor {
  var isAccepting = true
  var backlog: [HTTPCall] = []
  var accepted: [HTTPCall] = []

  override var readiness: UInt32 { backlog.isEmpty ? 0 : CPLATFORM_READABLE }

  override func close(_ kernel: VirtualKernel) {
    super.close(kernel)
    for call in backlog + accepted {
      call.isClosed = true
      kernel.scheduler.wake(call.waiters)
    }
  }
}

/// An HTTP server that takes requests as values: without framing, TLS, limits or WebSockets.
final class VirtualHTTPServer: HTTPListener {
  private final class Exchange: HTTPResponseChannel {
    let id: UInt64
    let call: HTTPCall
    var hasResponded = false
    var response: HTTPResponse?
    var stream: HTTPStream?
    private weak let server: VirtualHTTPServer?

    init(_ call: HTTPCall, of server: VirtualHTTPServer) {
      id = server.counters.requests
      self.call = call
      self.server = server
    }

    var isFinished: Bool { call.isComplete }
    var isClientDisconnected: Bool { call.isClosed }

    func park() -> Bool { true }

    func respond(_ response: HTTPResponse) {
      self.response = response
      server?.hasResumed = true
    }

    func openStream(status: Int, headers: [HTTPField]) -> HTTPStream {
      respond(HTTPResponse(status: status, headers: headers))
      let stream = HTTPStream(bytesMax: server?.streamBytesMax ?? 0) { [weak server] in
        if $0 != .suspend { server?.hasResumed = true }
      }
      self.stream = stream
      return stream
    }

    func upgrade(
      _ request: HTTPRequest, subprotocol: String?,
      completion: @escaping (UpgradedConnection?) -> Void
    ) -> Int? {
      respond(HTTPResponse(status: 503))
      return nil
    }
  }

  let boundPort: UInt16
  let pollDescriptor: Int32
  private(set) var counters = HTTPServerCounters()
  private(set) var hasResumed = false
  private let port = HTTPPort()
  private let streamBytesMax: Int
  private let handler: HTTPServer.Handler
  private let kernel: VirtualKernel
  private var exchanges: [Exchange] = []

  init(
    _ configuration: HTTPServerConfiguration, handler: @escaping HTTPServer.Handler,
    _ kernel: VirtualKernel
  ) throws {
    let address = kernel.ports.completed(
      SocketAddress(host: configuration.address, port: configuration.port) ?? .loopback)
    pollDescriptor = try SystemCallError.check(
      kernel.ports.bind(port, to: .tcp(address), in: kernel.process), "bind \(address)")
    boundPort = address.port
    streamBytesMax = configuration.streamBytesMax
    self.handler = handler
    self.kernel = kernel
  }

  var timeoutMilliseconds: Int? { hasResumed ? 0 : nil }

  func run() {
    port.accepted += port.backlog
    for call in exchange(&port.backlog, with: []) {
      counters.requests += 1
      let exchange = Exchange(call, of: self)
      exchanges.append(exchange)
      handler(call.request, HTTPResponder(exchange))
    }
    hasResumed = false
    exchanges = exchanges.filter { !flush($0) }
    port.accepted = exchanges.map(\.call)
    counters.connectionsNow = .init(exchanges.count)
  }

  func quiesce() { port.isAccepting = false }
  func replaceCertificate(_ pair: HTTPServerCertificate) -> Bool { false }

  func stop() {
    _ = System.sockets.close(pollDescriptor)
    for stream in exchange(&exchanges, with: []).compactMap(\.stream) {
      stream.report(stream.end(isCompleted: false, isShutdown: true))
    }
  }

  /// Sends what there is of a response; returns whether the exchange has ended.
  private func flush(_ exchange: Exchange) -> Bool {
    let call = exchange.call
    if let response = exchange.response.take() {
      call.head = (
        response.status,
        response.headers + (response.contentType.map { [HTTPField("Content-Type", $0)] } ?? [])
      )
      call.body = response.body
      call.isComplete = exchange.stream == nil
    }
    while let stream = exchange.stream {
      let count = withUnsafeTemporaryAllocation(byteCount: 1_024, alignment: 1) { buffer in
        let count = stream.read(into: buffer)
        call.body += buffer.prefix(max(0, count))
        return count
      }
      if count == 0 { break }
      guard count < 0 || call.isClosed else { continue }
      exchange.stream = nil
      call.isComplete = true
      stream.report(stream.end(isCompleted: !call.isClosed, isShutdown: false))
    }
    if call.isComplete || !call.body.isEmpty { kernel.scheduler.wake(call.waiters) }
    return call.isComplete
  }
}
