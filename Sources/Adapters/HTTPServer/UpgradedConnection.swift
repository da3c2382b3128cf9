internal import CMicroHTTPD

/// A connection that has left HTTP for another protocol.
package struct UpgradedConnection {
  /// The connected socket. Whoever takes the connection owns and closes it.
  package let descriptor: Int32
  /// What the client sent right behind its request: to be read before anything from the socket.
  package let early: [UInt8]
  /// To be called on the server's thread once the socket is closed.
  package let onClosed: () -> Void
}

extension HTTPExchange {
  /// Ends whatever is left of an upgrade: one that did not come about, or the library's part.
  func endUpgrade() {
    let taken = onUpgrade
    onUpgrade = nil
    taken?(nil)
    guard let handle = upgrade else { return }
    upgrade = nil
    server?.unwatch(slot)
    cmhd_end_upgrade(handle)
    server?.hasResumed = true
  }
}
