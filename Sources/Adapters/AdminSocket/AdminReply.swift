/// A one-shot handle for responding to a request, confined to the loop's thread.
///
/// Dropping it without a response closes the connection, so that the client does not hang.
package final class AdminReply {
  private weak var connection: AdminConnection?
  private var isUsed = false

  init(_ connection: AdminConnection) { self.connection = connection }

  deinit {
    if !isUsed { connection?.close() }
  }

  /// Sends the response line; returns false if the connection is closed.
  ///
  /// A line that exceeds 64 KiB or contains a line break is not sent, and closes the connection.
  @discardableResult
  package func send(_ line: String) -> Bool {
    precondition(!isUsed, "a request was answered twice")
    isUsed = true
    return connection?.respond(line) ?? false
  }
}
