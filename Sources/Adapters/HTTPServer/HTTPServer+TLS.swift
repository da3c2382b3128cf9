import CMicroHTTPD
import Glibc

// Workarounds for libmicrohttpd 0.9.75 with TLS in epoll mode. It polls a pending handshake in a
// loop, forwards an upgraded connection 4 bytes at a time and does not report a client disconnect,
// and cannot change its certificate.

/// A certificate chain with its key, for as long as the server or a connection uses it.
final class TLSCredentials {
  let handle: OpaquePointer

  /// Parses the pair; `nil` if it is malformed or the key is not the certificate's.
  init?(_ pair: HTTPServerCertificate) {
    guard
      let handle = cmhd_credentials_make(
        pair.certificatePEM, pair.certificatePEM.count, pair.privateKeyPEM, pair.privateKeyPEM.count
      )
    else { return nil }
    self.handle = handle
  }

  deinit { cmhd_credentials_free(handle) }
}

extension HTTPServerCertificate {
  /// Whether both texts can be parsed, and the key is the certificate's.
  package var isUsable: Bool { TLSCredentials(self) != nil }
}

/// The memory through which the library forwards an upgraded connection: a TLS record each way.
final class ForwardingBuffer {
  static let byteCount = 32 << 10
  let bytes = UnsafeMutablePointer<CChar>.allocate(capacity: byteCount)

  deinit { bytes.deallocate() }
}

/// The state of one connection with TLS.
struct TLSConnection {
  /// The reason that the socket is watched here, instead of or in addition to by the library.
  enum Watch {
    /// It is suspended until more of its handshake or first request arrives.
    case input
    /// It has been upgraded; this is the application's end of the pair that the library pumps.
    case hangUp(socket: Int32)
  }

  let connection: OpaquePointer
  /// `nil` if the connection uses the server's initial certificate.
  let credentials: TLSCredentials?
  var watch: Watch?
  var buffer: ForwardingBuffer?
}

extension HTTPServer {
  /// Serves new connections with another certificate; open ones keep theirs.
  ///
  /// - Returns: `false`, and changes nothing, if the pair is unusable.
  package func replaceCertificate(_ pair: HTTPServerCertificate) -> Bool {
    precondition(configuration.tls != nil, "a certificate for a server without TLS")
    guard let parsed = TLSCredentials(pair) else { return false }
    credentials = parsed
    return true
  }

  func openTLS(_ connection: OpaquePointer, slot: Int) {
    if let credentials { cmhd_credentials_use(connection, credentials.handle) }
    tlsConnections[slot] = TLSConnection(connection: connection, credentials: credentials)
  }

  func closeTLS(slot: Int) {
    unwatch(slot)
    tlsConnections[slot] = nil
  }

  /// Suspends the new connections that wait for their clients.
  func suspendHandshakes() {
    for slot in connections.slots(in: .fresh) {
      let descriptor = connections.descriptor(slot: slot)
      guard let tls = tlsConnections[slot], tls.watch == nil, cmhd_awaits_input(tls.connection),
        !Self.hasPendingInput(descriptor), cmhd_watch_add(watchDescriptor, descriptor, slot, true)
      else { continue }
      MHD_suspend_connection(tls.connection)
      tlsConnections[slot]?.watch = .input
    }
  }

  /// Prepares an upgraded connection. The application's socket reports the end of input when the
  /// client has closed TCP.
  func forward(slot: Int, to socket: Int32, _ handle: OpaquePointer) {
    let buffer = ForwardingBuffer()
    tlsConnections[slot]?.buffer = buffer
    cmhd_lend_upgrade_buffer(
      handle, tlsConnections[slot]?.connection, buffer.bytes, ForwardingBuffer.byteCount)
    guard cmhd_watch_add(watchDescriptor, connections.descriptor(slot: slot), slot, false) else {
      return
    }
    tlsConnections[slot]?.watch = .hangUp(socket: socket)
  }

  /// Resumes the connections that have input, and returns the slots of those that have hung up.
  func pollWatched() -> [Int] {
    guard watchDescriptor >= 0 else { return [] }
    var slots = [Int](repeating: 0, count: 64)
    slots.removeLast(slots.count - cmhd_watch_take(watchDescriptor, &slots, slots.count))
    return slots.filter { slot in
      if case .hangUp? = tlsConnections[slot]?.watch { return true }
      unwatch(slot)
      return false
    }
  }

  /// Propagates a hang-up, after the library has forwarded the preceding data.
  func reportHangUp(slot: Int) {
    guard case .hangUp(let socket)? = tlsConnections[slot]?.watch else { return }
    shutdown(socket, Int32(SHUT_RD))
    unwatch(slot)
  }

  /// Stops watching a connection and returns it to the library.
  func unwatch(_ slot: Int) {
    guard let tls = tlsConnections[slot], let watch = tls.watch else { return }
    cmhd_watch_remove(watchDescriptor, connections.descriptor(slot: slot))
    tlsConnections[slot]?.watch = nil
    if case .input = watch { MHD_resume_connection(tls.connection) }
  }
}
