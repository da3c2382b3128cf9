internal import HTTPServer

/// The replies that a WebSocket's client has not read yet. They are charged to the node's byte
/// budget, and further calls start only when the client has caught up.
final class SocketBacklog {
  /// Unread bytes from which on calls wait.
  private static let pendingBytesMax = 1 << 20

  private let line: any SocketLine
  private let budget: ByteBudget
  private var chargedBytes = 0
  /// Bounded by the calls that a client may have under way.
  private var postponed: [() -> Void] = []

  init(of line: any SocketLine, _ budget: ByteBudget) {
    self.line = line
    self.budget = budget
  }

  func send(_ text: [UInt8]) {
    line.send(text)
    guard text.count > ByteBudget.smallBytes, line.pendingBytes > 0 else { return }
    chargedBytes += text.count
    budget.charge(text.count)
  }

  /// Starts a call now, or when the client has read what waits for it.
  func start(_ call: @escaping () -> Void) {
    postponed.append(call)
    startPostponed()
  }

  /// The client has read everything.
  func drained() {
    release()
    startPostponed()
  }

  /// The connection has ended. Postponed calls run, and find that their client has left.
  func ended() {
    release()
    while !postponed.isEmpty { postponed.removeFirst()() }
  }

  private func release() {
    let count = chargedBytes
    chargedBytes = 0
    budget.release(count)
  }

  private func startPostponed() {
    while !postponed.isEmpty, line.pendingBytes < SocketBacklog.pendingBytesMax {
      postponed.removeFirst()()
    }
  }
}
