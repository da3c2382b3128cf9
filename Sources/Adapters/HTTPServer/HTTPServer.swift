import CMicroHTTPD
import Glibc
import Platform

/// An HTTP/1.1 server without a thread of its own, over libmicrohttpd.
///
/// The owner's loop polls `pollDescriptor` for reading, for at most `timeoutMilliseconds`, and then
/// calls `run()`, which reads, calls the handler and writes. Everything happens on that one thread:
/// the server, its responders and its streams are not safe to use from others.
///
///     accept ─▶ header ─▶ body ─▶ handler ─▶ answer ─▶ idle ─▶ header …
///                 │         │        └─ parked ─┘         │
///                 └ deadline┴──────── closed ─────────────┘ deadline
///
/// Refused requests are answered by the server with a `Problem` and counted. What breaks the
/// grammar so early or so badly that libmicrohttpd answers by itself (a request line without
/// version, more header bytes than a connection's memory, a broken chunk) gets a `Problem` that
/// says less.
package final class HTTPServer {
  /// Receives each complete request and the means to answer it.
  package typealias Handler = (HTTPRequest, HTTPResponder) -> Void

  /// The port that the server listens on.
  package let boundPort: UInt16
  /// Counts of what the server did.
  package internal(set) var counters = HTTPServerCounters()

  let configuration: HTTPServerConfiguration
  let handler: Handler
  let budget: ByteBudget
  /// With TLS: the connections by their slots, the certificate if it was replaced, and an epoll
  /// descriptor over the library's and the sockets that are watched here.
  var tlsConnections: [Int: TLSConnection] = [:]
  var credentials: TLSCredentials?
  private(set) var watchDescriptor: Int32 = -1
  var connections: ConnectionTable
  var nowMilliseconds = UInt64(SystemClock.milliseconds)
  var requestsStarted: UInt64 = 0
  /// Room for the header fields of the request being checked.
  let fields: UnsafeMutablePointer<cmhd_field>
  private var daemon: OpaquePointer?
  private var isRunning = false
  /// Whether a parked request was answered, or a stream written to, since the last `run()`, which
  /// sends it: libmicrohttpd neither signals its descriptor nor shortens its time-out for that when
  /// it has no thread.
  package internal(set) var hasResumed = false
  /// How often one `run()` has the library go on. It goes in small steps: after an answer it finds
  /// out in the next that no request has come meanwhile, and waits for one in the next but one.
  private static let stepsMax = 4
  /// Whether no more connections are taken.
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
    let own = deadline > now ? Int(deadline - now) : 0
    return daemonTimeout < 0 ? own : min(own, Int(daemonTimeout))
  }

  /// Handles what is ready and closes connections past their deadline; never waits.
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
    makeRoom()
    let hungUp = takeWatched()
    for step in 0..<HTTPServer.stepsMax {
      hasResumed = false
      let isFine = cmhd_run(daemon)
      precondition(isFine, "libmicrohttpd cannot poll its own descriptor")
      // With TLS the library closes an upgraded connection one step after its last byte, and does
      // not ask for that step.
      let isOwed = step == 0 && watchDescriptor >= 0
      guard isOwed || hasResumed || cmhd_timeout_milliseconds(daemon) == 0 else { break }
    }
    for slot in hungUp { reportHangUp(slot: slot) }
    if watchDescriptor >= 0, cmhd_timeout_milliseconds(daemon) == 0 { suspendHandshakes() }
  }

  /// Closes idle connections while there are too many.
  func makeRoom() {
    while isCrowded, let descriptor = connections.popLongestIdle(now: nowMilliseconds) {
      counters.idleClosed += 1
      shutdown(descriptor, Int32(SHUT_RDWR))
    }
  }

  /// Whether more clients are connected than the server serves.
  var isCrowded: Bool { connections.stayingCount > configuration.connectionsMax }

  /// Closes the listening socket, so that clients turn elsewhere at once, and connections on which
  /// no request is under way; the others are closed with their answers.
  ///
  /// Keep running until `counters.connectionsNow` is 0 or patience ends, then call `stop()`.
  package func quiesce() {
    guard let daemon, !isQuiescing else { return }
    isQuiescing = true
    // Without a thread of its own the library does not use the socket any more.
    Glibc.close(MHD_quiesce_daemon(daemon))
    for descriptor in connections.idleDescriptors where !Self.hasArrivals(descriptor) {
      shutdown(descriptor, Int32(SHUT_RDWR))
    }
  }

  /// Whether bytes wait to be read, perhaps a request.
  static func hasArrivals(_ descriptor: Int32) -> Bool {
    var byte: UInt8 = 0
    return recv(descriptor, &byte, 1, Int32(MSG_PEEK | MSG_DONTWAIT)) > 0
  }

  /// Closes every connection and the listening socket; waiting responders become void.
  package func stop() {
    guard let daemon else { return }
    precondition(!isRunning, "stop() is called by a handler")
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
    // Room for the largest headers and their records, and a little beyond, so that excess is
    // refused by us. Not more, since the library clears this memory for every request.
    let records = (RequestHead.fieldsMax + RequestHead.queryItemsMax) * RequestHead.recordBytes
    options.connection_memory_bytes = configuration.headerBytesMax + records + 2_048
    // The library's own timeout only has to catch clients that do not read their answer.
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
