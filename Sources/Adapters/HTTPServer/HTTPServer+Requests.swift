import CMicroHTTPD
import Glibc

// libmicrohttpd's callbacks, in the order in which they are called for a request.

extension HTTPServer {
  private static func server(_ context: UnsafeMutableRawPointer?) -> HTTPServer? {
    context.map { Unmanaged<HTTPServer>.fromOpaque($0).takeUnretainedValue() }
  }

  static func exchange(_ context: UnsafeMutableRawPointer?) -> HTTPExchange? {
    context.map { Unmanaged<HTTPExchange>.fromOpaque($0).takeUnretainedValue() }
  }

  /// Returns a connection's slot; its context pointer stores the index plus one.
  private static func slot(_ context: UnsafeMutableRawPointer?) -> Int {
    Int(bitPattern: context) - 1
  }

  /// A connection was accepted or is being closed.
  static let onConnection: MHD_NotifyConnectionCallback = { context, connection, slot, code in
    guard let server = HTTPServer.server(context), let slot else { return }
    if cmhd_is_start(code) {
      let newSlot = server.connections.open(
        descriptor: cmhd_socket(connection),
        remoteAddress: ListeningSocket.text(of: cmhd_client_address(connection)),
        now: server.nowMilliseconds)
      slot.pointee = UnsafeMutableRawPointer(bitPattern: newSlot + 1)
      if server.configuration.tls != nil, let connection {
        server.openTLS(connection, slot: newSlot)
      }
      server.evictIdle()
      server.connections.setExcess(server.isOverLimit, slot: newSlot)
    } else {
      server.closeTLS(slot: HTTPServer.slot(slot.pointee))
      server.connections.close(slot: HTTPServer.slot(slot.pointee))
    }
    server.counters.connectionsNow = server.connections.count
  }

  /// A request line was read; its target has not been split yet.
  static let onTarget:
    @convention(c) (
      UnsafeMutableRawPointer?, UnsafePointer<CChar>?, OpaquePointer?
    ) -> UnsafeMutableRawPointer? = { context, target, connection in
      guard let server = HTTPServer.server(context), let connection else { return nil }
      let slot = HTTPServer.slot(cmhd_socket_context(connection))
      if server.connections.phase(slot: slot) != .header {
        server.connections.enter(.header, slot: slot, now: server.nowMilliseconds)
      }
      var bytes: [UInt8] = []
      if let target {
        bytes = [UInt8](RequestHead.bytes(target, strlen(target)))
      }
      // libmicrohttpd is about to store each item; running out of memory there leaves it waiting
      // for a request that it has already refused, so the connection ends here.
      if HTTPServer.hasTooManyItems(bytes) {
        shutdown(server.connections.descriptor(slot: slot), Int32(SHUT_RDWR))
      }
      server.requestsStarted += 1
      let exchange = HTTPExchange(
        id: server.requestsStarted, slot: slot, target: bytes, connection: connection,
        server: server)
      server.connections.setExchange(exchange, slot: slot)
      return Unmanaged.passUnretained(exchange).toOpaque()
    }

  /// Called with the headers, then with each piece of the body, then with the request complete.
  static let onRequest: MHD_AccessHandlerCallback = {
    context, connection, url, method, version, upload, uploadCount, exchangeContext in
    guard let server = HTTPServer.server(context), let url, let method, let version,
      let uploadCount, let exchange = HTTPServer.exchange(exchangeContext?.pointee)
    else { return cmhd_no() }
    if !exchange.hasHead {
      server.receiveHead(of: exchange, method: method, url: url, version: version)
      return cmhd_yes()
    }
    if uploadCount.pointee > 0 {
      let bytes = RequestHead.bytes(upload, uploadCount.pointee)
      uploadCount.pointee = 0
      return server.receiveBody(bytes, of: exchange) ? cmhd_yes() : cmhd_no()
    }
    server.dispatch(exchange)
    return cmhd_yes()
  }

  /// A request has ended: completed, rejected or aborted.
  static let onCompleted: MHD_RequestCompletedCallback = { context, connection, exchange, code in
    guard let server = HTTPServer.server(context),
      let exchange = HTTPServer.exchange(exchange?.pointee)
    else { return }
    server.complete(
      exchange, status: Int(cmhd_status(connection)), isCompleted: cmhd_is_completed(code),
      isShutdown: cmhd_is_shutdown(code))
  }
}

extension HTTPServer {
  /// A body of up to this many times the limit is read and discarded, so that its client gets 413.
  private static let drainFactor = 16

  /// Validates the request line and headers. A refusal is sent immediately, unless the body must be
  /// drained first.
  private func receiveHead(
    of exchange: HTTPExchange, method: UnsafePointer<CChar>, url: UnsafePointer<CChar>,
    version: UnsafePointer<CChar>
  ) {
    exchange.hasHead = true
    let byteCount = cmhd_header_bytes(exchange.connection)
    counters.bytesIn += UInt64(byteCount)
    do throws(Refusal) {
      if connections.isExcess(slot: exchange.slot) {
        evictIdle()
        guard !isOverLimit else { throw .tooManyConnections(configuration.connectionsMax) }
        connections.setExcess(false, slot: exchange.slot)
      }
      let fieldCount = cmhd_headers(exchange.connection, fields, RequestHead.fieldsMax)
      guard exchange.target.count <= configuration.targetBytesMax,
        !Self.hasTooManyItems(exchange.target)
      else {
        throw Refusal(
          .headerTooLarge, 414, "URI Too Long",
          "the target exceeds \(configuration.targetBytesMax) bytes")
      }
      guard byteCount <= configuration.headerBytesMax, fieldCount <= RequestHead.fieldsMax else {
        throw Refusal(
          .headerTooLarge, 431, "Request Header Fields Too Large",
          "headers exceed \(configuration.headerBytesMax) bytes or \(RequestHead.fieldsMax) fields")
      }
      let head = RequestHead(
        method: method, url: url, version: version, byteCount: byteCount,
        targetCount: exchange.target.count,
        fields: UnsafeBufferPointer(start: fields, count: fieldCount))
      let framing = try head.check()
      exchange.supportsUpgrade = head.isVersion("HTTP/1.1")
      exchange.head = try Self.parse(head, target: exchange.target)
      try expectBody(framing, of: exchange)
    } catch {
      refuse(exchange, error)
    }
  }

  private static func hasTooManyItems(_ target: [UInt8]) -> Bool {
    target.count(where: { $0 == UInt8(ascii: "&") }) > RequestHead.queryItemsMax
  }

  private static func parse(_ head: RequestHead, target: [UInt8]) throws(Refusal) -> ParsedHead {
    let name = String(cString: head.method)
    let isHead = name == "HEAD"
    guard let method = isHead ? .get : HTTPMethod(rawValue: name) else {
      throw Refusal(.malformed, 501, "Not Implemented", "the method is unknown")
    }
    guard let target = RequestTarget(target) else { throw .malformed("the target is malformed") }
    var headers = HTTPHeaders(fieldCount: head.fields.count, byteCount: head.byteCount)
    for field in head.fields {
      headers.append(
        name: RequestHead.bytes(field.name, field.name_length),
        value: RequestHead.bytes(field.value, field.value_length))
    }
    return ParsedHead(method: method, isHead: isHead, target: target, headers: headers)
  }

  /// Looks at the path only if `count` exceeds the usual limit.
  private func bodyLimit(of exchange: HTTPExchange, for count: Int) -> (bytes: Int, hint: String) {
    guard count > configuration.bodyBytesMax, let large = configuration.largeBodies,
      large.includes(exchange.head?.target.segments ?? [])
    else { return (configuration.bodyBytesMax, "") }
    return (max(large.bytesMax, configuration.bodyBytesMax), large.hint + ": ")
  }

  /// Starts the body timeout and reserves memory for the body.
  private func expectBody(_ framing: BodyFraming, of exchange: HTTPExchange) throws(Refusal) {
    let (limit, hint) =
      if case .count(let count) = framing { bodyLimit(of: exchange, for: count) } else { (0, "") }
    switch framing {
    case .none, .count(0):
      connections.enter(.untimed, slot: exchange.slot, now: nowMilliseconds)
      return
    case .count(let count) where count > limit:
      // Responding before the body is read makes the kernel reset the connection, and the client
      // loses the response. So a body moderately over the limit is drained first.
      let isExpecting = exchange.head?.headers["Expect"] != nil
      guard count <= Self.drainFactor * limit, !isExpecting else {
        throw .bodyTooLarge(limit, hint)
      }
      exchange.refusal = .bodyTooLarge(limit, hint)
    case .count(let count):
      if reserve(count, for: exchange) { exchange.body.reserveCapacity(count) }
    case .chunked: break
    }
    connections.enter(.body, slot: exchange.slot, now: nowMilliseconds)
  }

  /// Reserves budget for a body of `count` bytes; on failure, discards the body and rejects the
  /// request.
  private func reserve(_ count: Int, for exchange: HTTPExchange) -> Bool {
    guard count > max(exchange.budgetBytes, ByteBudget.smallBytes) else { return true }
    guard budget.reserve(count - exchange.budgetBytes) else {
      exchange.body = []
      exchange.refusal = Refusal(
        .tooMany, 503, "Service Unavailable",
        "this node's memory budget for large requests and responses is exhausted")
      return false
    }
    exchange.budgetBytes = count
    return true
  }

  /// Receives a chunk of the body; returns `false` if the connection must be closed.
  private func receiveBody(
    _ bytes: UnsafeBufferPointer<UInt8>, of exchange: HTTPExchange
  ) -> Bool {
    let (limit, hint) = bodyLimit(of: exchange, for: exchange.bodyBytes + bytes.count)
    counters.bytesIn += UInt64(bytes.count)
    exchange.bodyBytes += bytes.count
    if exchange.bodyBytes <= limit {
      if exchange.refusal == nil, reserve(exchange.bodyBytes, for: exchange) {
        exchange.body.append(contentsOf: bytes)
      }
      return true
    }
    exchange.body = []
    exchange.refusal = .bodyTooLarge(limit, hint)
    guard exchange.bodyBytes <= Self.drainFactor * limit else {
      counters.refusedBodyTooLarge += 1
      exchange.stage = .responded
      return false
    }
    return true
  }

  /// Passes a complete request to the handler, and parks it unless the handler responds
  /// immediately.
  private func dispatch(_ exchange: HTTPExchange) {
    connections.enter(.untimed, slot: exchange.slot, now: nowMilliseconds)
    if let refusal = exchange.refusal {
      refuse(exchange, refusal)
      return
    }
    guard let head = exchange.head else { return }
    let request = HTTPRequest(
      id: exchange.id, method: head.method, isHead: head.isHead,
      target: String(decoding: exchange.target, as: UTF8.self), segments: head.target.segments,
      query: head.target.query, headers: head.headers, body: exchange.body,
      remoteAddress: connections.remoteAddress(slot: exchange.slot))
    exchange.body = []
    exchange.head = nil
    counters.requests += 1
    exchange.stage = .dispatching
    handler(request, HTTPResponder(exchange))
    if exchange.stage == .dispatching, park(exchange) {
      exchange.stage = .parked
      MHD_suspend_connection(exchange.connection)
    }
  }

  /// Cleans up a finished request and starts the idle timeout.
  private func complete(
    _ exchange: HTTPExchange, status: Int, isCompleted: Bool, isShutdown: Bool
  ) {
    if exchange.stage == .receiving {
      let wasAborted = !exchange.hasHead && Self.hasTooManyItems(exchange.target)
      countLibraryRefusal(wasAborted ? 414 : status)
    }
    let isUnsent = exchange.stage == .responded && status > 0 && !isCompleted && !isShutdown
    if isUnsent && exchange.stream == nil { counters.responsesDropped += 1 }
    releaseParkingSlot(of: exchange)
    budget.release(exchange.budgetBytes)
    exchange.budgetBytes = 0
    exchange.stage = .finished
    connections.setExchange(nil, slot: exchange.slot)
    // An upgraded connection is about to be closed here. Its socket has a new owner, so no timeout
    // may shut it down.
    connections.enter(
      exchange.isUpgraded ? .untimed : .idle, slot: exchange.slot, now: nowMilliseconds)
    exchange.endUpgrade()
    guard let stream = exchange.stream else { return }
    exchange.stream = nil
    counters.streamsNow -= 1
    let end = stream.end(isCompleted: isCompleted, isShutdown: isShutdown)
    if end == .tooSlow { counters.streamsDropped += 1 }
    stream.report(end)
  }

  /// Counts a request that libmicrohttpd rejected by itself.
  private func countLibraryRefusal(_ status: Int) {
    switch status {
    case 413: counters.refusedBodyTooLarge += 1
    case 414, 431: counters.refusedHeaderTooLarge += 1
    case 400...: counters.refusedMalformed += 1
    default: break
    }
  }
}
