import CMicroHTTPD
import Glibc
import Primitives

// The WebSocket opening handshake (RFC 6455 section 4.2).
//
// libmicrohttpd keeps upgraded connections suspended, and walks all of them whenever it resumes
// one: with 10,000, that adds almost a millisecond to each deferred response. So the socket is
// duplicated and the library's descriptor released, which it closes without a shutdown. With TLS
// the socket is one end of a pair that the library pumps, so the library keeps the connection.

extension HTTPServer {
  /// The supported WebSocket version.
  private static let webSocketVersion = "13"
  /// The GUID appended to the handshake key before hashing.
  private static let webSocketSuffix = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"

  /// Responds to a handshake; returns the status.
  func upgrade(
    _ exchange: HTTPExchange, _ request: HTTPRequest, subprotocol: String?,
    completion: @escaping (UpgradedConnection?) -> Void
  ) -> Int {
    let key: String
    do throws(HandshakeFault) {
      key = try Self.webSocketKey(of: request, supportsUpgrade: exchange.supportsUpgrade)
    } catch {
      completion(nil)
      respond(exchange, with: error.response)
      return error.response.status
    }
    switch exchange.stage {
    case .dispatching, .parked: break
    case .responded, .finished:
      counters.responsesDropped += 1
      completion(nil)
      return 101
    case .receiving: preconditionFailure("request \(exchange.id) is answered before it is complete")
    }
    var headers = [
      HTTPField("Upgrade", "websocket"),
      HTTPField("Sec-WebSocket-Accept", Self.acceptValue(of: key)),
    ]
    if let subprotocol { headers.append(HTTPField("Sec-WebSocket-Protocol", subprotocol)) }
    exchange.onUpgrade = completion
    // The exchange lives until the request completes, which is after the library's callback.
    let response = cmhd_upgrade_response(
      Self.onUpgrade, Unmanaged.passUnretained(exchange).toOpaque())
    queue(response, status: 101, headers: headers, on: exchange)
    return 101
  }

  private static let onUpgrade: MHD_UpgradeHandler = {
    context, _, _, buffered, bufferedCount, socket, handle in
    guard let exchange = HTTPServer.exchange(context), let server = exchange.server, let handle
    else { return }
    server.handOver(exchange, socket, RequestHead.bytes(buffered, bufferedCount), handle)
  }

  private func handOver(
    _ exchange: HTTPExchange, _ socket: Int32, _ buffered: UnsafeBufferPointer<UInt8>,
    _ handle: OpaquePointer
  ) {
    let completion = exchange.onUpgrade
    exchange.onUpgrade = nil
    exchange.upgrade = handle
    exchange.isUpgraded = true
    let descriptor = fcntl(socket, F_DUPFD_CLOEXEC, 3)
    let bytes = Array(buffered)
    if configuration.tls == nil || descriptor < 0 {
      exchange.endUpgrade()
    } else {
      forward(slot: exchange.slot, to: socket, handle)
    }
    completion?(
      descriptor < 0
        ? nil
        : UpgradedConnection(descriptor: descriptor, buffered: bytes) { exchange.endUpgrade() })
  }

  /// Computes `Sec-WebSocket-Accept`.
  private static func acceptValue(of key: String) -> String {
    let text = Array((key + webSocketSuffix).utf8)
    var hash = [UInt8](repeating: 0, count: 20)
    let succeeded = cmhd_sha1(text, text.count, &hash)
    precondition(succeeded, "GnuTLS lacks SHA-1, which WebSockets need")
    return Base64.text(hash)
  }

  /// Checks a handshake; returns its key.
  private static func webSocketKey(
    of request: HTTPRequest, supportsUpgrade: Bool
  ) throws(HandshakeFault) -> String {
    guard request.method == .get, !request.isHead, supportsUpgrade,
      request.headers.containsToken("Upgrade", "websocket"),
      request.headers.containsToken("Connection", "upgrade")
    else { throw .required("this endpoint requires a WebSocket client") }
    guard request.headers.values("Sec-WebSocket-Version") == [webSocketVersion] else {
      throw .required("only WebSocket version \(webSocketVersion) is supported")
    }
    let keys = request.headers.values("Sec-WebSocket-Key")
    guard keys.count == 1, Base64.bytes(keys[0])?.count == 16 else {
      throw HandshakeFault(
        response: Refusal.malformed("Sec-WebSocket-Key must appear once and be 16 bytes in base64")
          .problem.response())
    }
    return keys[0]
  }
}

/// An invalid WebSocket handshake, with its error response.
private struct HandshakeFault: Error {
  let response: HTTPResponse

  static func required(_ detail: String) -> HandshakeFault {
    let problem = Problem(title: "Upgrade Required", status: 426, detail: detail)
    return HandshakeFault(
      response: problem.response(headers: [
        HTTPField("Upgrade", "websocket"), HTTPField("Sec-WebSocket-Version", "13"),
      ]))
  }
}

extension HTTPHeaders {
  /// Returns whether a comma-separated field contains a token, ignoring ASCII case.
  package func containsToken(_ name: String, _ token: String) -> Bool {
    values(name).contains { value in
      value.utf8.split(separator: UInt8(ascii: ",")).contains { part in
        let part = part.drop { $0 == 0x20 || $0 == 0x09 }
        let end = part.lastIndex { $0 != 0x20 && $0 != 0x09 }
        return end.map {
          part[...$0].elementsEqual(token.utf8) { lowercased($0) == lowercased($1) }
        }
          ?? false
      }
    }
  }
}
