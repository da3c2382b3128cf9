internal import CMicroHTTPD

/// A connection upgraded from HTTP to another protocol.
package struct UpgradedConnection {
  /// The connected socket, which the recipient owns and must close.
  package let descriptor: Int32
  /// Bytes received after the request, to be consumed before reading from the socket.
  package let buffered: [UInt8]
  /// To be called on the server's thread once the socket is closed.
  package let onClosed: () -> Void
}

extension HTTPExchange {
  /// Fails a pending upgrade, or closes the library's handle of a completed one.
  func endUpgrade() {
    let completion = onUpgrade
    onUpgrade = nil
    completion?(nil)
    guard let handle = upgrade else { return }
    upgrade = nil
    server?.unwatch(slot)
    cmhd_end_upgrade(handle)
    server?.hasResumed = true
  }
}
