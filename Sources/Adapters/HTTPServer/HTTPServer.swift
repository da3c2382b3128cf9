import CMicroHTTPD
import Glibc
import Platform

/// An HTTP/1.1 server on libmicrohttpd, without a thread of its own.
///
/// The owner's loop polls `pollDescriptor` for reading, for at most `timeoutMilliseconds`, and then
/// calls `run()`, which reads, calls the handler and writes. The server, its responders and its
/// streams are confined to that thread.
///
/// ```
/// accept ─▶ header ─▶ body ─▶ handler ─▶ response ─▶ idle ─▶ header …
///             │         │        └─ parked ─┘          │
///             └ deadline┴───────── closed ─────────────┘ deadline
/// ```
///
/// Rejected requests get a `Problem` and are counted. Requests that libmicrohttpd rejects by itself
/// (a request line without a version, headers that exceed a connection's memory, a malformed chunk)
/// get a less detailed `Problem`.
package final class HTTPServer {
  /// Receives each complete request with its responder.
  package typealias Handler = (HTTPRequest, HTTPResponder) -> Void

  /// The port that the server listens on.
  package let boundPort: UInt16
  package internal(set) var counters = HTTPServerCounters()

  let configuration: HTTPServerConfiguration
  let handler: Handler
  let budget: ByteBudget
  /// TLS state: the connections by slot, the replacement certificate if any, and an epoll
  /// descriptor that covers both the library's descriptor and the sockets that this server watches.
  var tlsConnections: [Int: TLSConnection] = [:]
  var credentials: TLSCredentials?
  private(set) var watchDescriptor: Int32 = -1
  var connections: ConnectionTable
  var nowMilliseconds = UInt64(SystemClock.milliseconds)
  var requestsStarted: UInt64 = 0
  /// A scratch buffer for the header fields of the request being validated.
  let fields: UnsafeMutablePointer<cmhd_field>
  private var daemon: OpaquePointer?
  private var isRunning = false
  /// Whether a parked request or a stream has new output for the next `run()` to send. In external
  /// polling mode, libmicrohttpd neither signals its descriptor nor shortens its timeout for that.
  package internal(set) var hasResumed = false
  /// The maximum number of library steps per `run()`. After a response, it takes one step to find
  /// that no request has arrived, and another to start waiting for one.
  private static let stepsMax = 4
  /// Whether the server has stopped accepting connections.
  private(set) var isQuiescing = false

  /// Binds, listens and starts accepting with the next `run()`.
  package init(
    configuration: HTTPServerConfiguration, budget: ByteBudget = ByteBudget(),
    handler: @escaping Handler
  ) throws(HTTPServerError) {
    let socket = try ListeningSocket.open(
      address: configuration.address, port: configuration.port)
    fields = .allocate(capacity: RequestHead.fieldsMax)
    self.configuration = configuration
    self.handler = handler
    self.budget = budget
    boundPort = socket.port
    connections = ConnectionTable(
      headerMilliseconds: configuration.headerDeadlineMilliseconds,
      bodyMilliseconds: configuration.bodyDeadlineMilliseconds,
      idleMilliseconds: configuration.idleTimeoutMilliseconds)
    daemon = startDaemon(on: socket)
    guard let daemon else {
      // libmicrohttpd has closed the socket, and another thread may already own its number.
      throw HTTPServerError(
        endpoint: "\(configuration.address):\(socket.port)", reason: .cannotStart)
    }
    guard configuration.tls != nil else { return }
    watchDescriptor = cmhd_watch_make(cmhd_epoll_descriptor(daemon))
    guard watchDescriptor >= 0 else {
      throw HTTPServerError(
        endpoint: "\(configuration.address):\(socket.port)", reason: .cannotListen(errno: errno))
    }
  }

  deinit {
    if daemon != nil { stop() }
    fields.deallocate()
  }

  /// The descriptor to poll for reading; it stays the same until `stop()`.
  package var pollDescriptor: Int32 {
    watchDescriptor >= 0 ? watchDescriptor : daemon.map { cmhd_epoll_descriptor($0) } ?? -1
  }

  /// Milliseconds until `run()` is due without activity, or `nil` when only activity matters.
  package var timeoutMilliseconds: Int? {
    guard let daemon else { return nil }
    if hasResumed { return 0 }
    let daemonTimeout = cmhd_timeout_milliseconds(daemon)
    guard let deadline = connections.nextDeadlineMilliseconds else {
      return daemonTimeout < 0 ? nil : Int(daemonTimeout)
    }
    let now = UInt64(SystemClock.milliseconds)
    let ownTimeout = deadline > now ? Int(deadline - now) : 0
    return daemonTimeout < 0 ? ownTimeout : min(ownTimeout, Int(daemonTimeout))
  }

  /// Handles ready connections and closes those past their deadline; never blocks.
  package func run() {
    guard let daemon else { return }
    precondition(!isRunning, "run() is called by a handler")
    isRunning = true
    defer { isRunning = false }
    nowMilliseconds = UInt64(SystemClock.milliseconds)
    while let descriptor = connections.popExpired(now: nowMilliseconds) {
      counters.timeouts += 1
      // libmicrohttpd reads the end of the connection in this same run and closes it.
      shutdown(descriptor, Int32(SHUT_RDWR))
    }
    evictIdle()
    let hungUp = pollWatched()
    for step in 0..<HTTPServer.stepsMax {
      hasResumed = false
      let succeeded = cmhd_run(daemon)
      precondition(succeeded, "libmicrohttpd cannot poll its own descriptor")
      // With TLS the library closes an upgraded connection one step after its last byte, and does
      // not ask for that step.
      let needsExtraStep = step == 0 && watchDescriptor >= 0
      guard needsExtraStep || hasResumed || cmhd_timeout_milliseconds(daemon) == 0 else { break }
    }
    for slot in hungUp { reportHangUp(slot: slot) }
    if watchDescriptor >= 0, cmhd_timeout_milliseconds(daemon) == 0 { suspendHandshakes() }
  }

  /// Closes idle connections while there are too many.
  func evictIdle() {
    while isOverLimit, let descriptor = connections.popLongestIdle(now: nowMilliseconds) {
      counters.idleClosed += 1
      shutdown(descriptor, Int32(SHUT_RDWR))
    }
  }

  /// Whether the connection limit is exceeded.
  var isOverLimit: Bool { connections.liveCount > configuration.connectionsMax }

  /// Closes idle connections and the listening socket, so that clients fail over immediately. Other
  /// connections close after their responses.
  ///
  /// Keep running until `counters.connectionsNow` is 0 or a timeout expires, then call `stop()`.
  package func quiesce() {
    guard let daemon, !isQuiescing else { return }
    isQuiescing = true
    Self.closeListener(of: daemon)
    for descriptor in connections.idleDescriptors where !Self.hasPendingInput(descriptor) {
      shutdown(descriptor, Int32(SHUT_RDWR))
    }
  }

  private static func closeListener(of daemon: OpaquePointer) {
    // Without a thread of its own the library does not use the socket any more.
    let listener = MHD_quiesce_daemon(daemon)
    // A child process between fork and exec would otherwise keep it listening.
    shutdown(listener, Int32(SHUT_RDWR))
    Glibc.close(listener)
  }

  /// Whether the socket has unread bytes, which may be a request.
  static func hasPendingInput(_ descriptor: Int32) -> Bool {
    var byte: UInt8 = 0
    return recv(descriptor, &byte, 1, Int32(MSG_PEEK | MSG_DONTWAIT)) > 0
  }

  /// Closes every connection and the listening socket; pending responders become no-ops.
  package func stop() {
    guard let daemon else { return }
    precondition(!isRunning, "stop() is called by a handler")
    if !isQuiescing { Self.closeListener(of: daemon) }
    for exchange in connections.exchanges {
      if exchange.stage == .parked { MHD_resume_connection(exchange.connection) }
      exchange.stream?.resume()
      exchange.endUpgrade()
    }
    for slot in tlsConnections.keys { unwatch(slot) }
    MHD_stop_daemon(daemon)
    self.daemon = nil
    if watchDescriptor >= 0 { Glibc.close(watchDescriptor) }
    watchDescriptor = -1
  }

  private func startDaemon(on socket: ListeningSocket.Opened) -> OpaquePointer? {
    var options = cmhd_options()
    options.listen_descriptor = socket.descriptor
    options.is_ipv6 = socket.isIPv6
    options.connections_max = UInt32(
      configuration.connectionsMax + HTTPServerConfiguration.refusedConnectionsMax)
    // Slightly more than the largest headers and their records need, so that this server rejects
    // oversized ones itself. No more, since the library zeroes this memory for every request.
    let records = (RequestHead.fieldsMax + RequestHead.queryItemsMax) * RequestHead.recordBytes
    options.connection_memory_bytes = configuration.headerBytesMax + records + 2_048
    // The library's own timeout only has to catch clients that do not read their response.
    let longest = max(
      configuration.headerDeadlineMilliseconds, configuration.bodyDeadlineMilliseconds,
      configuration.idleTimeoutMilliseconds)
    options.timeout_seconds = UInt32(longest / 1_000 + 1)
    options.context = Unmanaged.passUnretained(self).toOpaque()
    options.on_request = Self.onRequest
    options.on_completed = Self.onCompleted
    options.on_connection = Self.onConnection
    options.on_target = Self.onTarget
    guard let tls = configuration.tls else { return cmhd_start(&options) }
    let certificate = tls.certificatePEM.map { CChar(bitPattern: $0) } + [0]
    let privateKey = tls.privateKeyPEM.map { CChar(bitPattern: $0) } + [0]
    return certificate.withUnsafeBufferPointer { certificate in
      privateKey.withUnsafeBufferPointer { privateKey in
        options.certificate = certificate.baseAddress
        options.private_key = privateKey.baseAddress
        return cmhd_start(&options)
      }
    }
  }
}
