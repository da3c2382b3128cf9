internal import HTTPServer

/// The replies that a WebSocket's client has not read yet. They are charged to the node's byte
/// budget, and further calls start only when the client has caught up.
final class SocketBacklog {
  /// The number of unread bytes at which calls are postponed.
  private static let pendingBytesMax = 1 << 20

  private let socket: any MessageSocket
  private let budget: ByteBudget
  private var chargedBytes = 0
  /// Bounded by the limit on a client's calls in flight.
  private var pendingCalls: [() -> Void] = []

  init(of socket: any MessageSocket, _ budget: ByteBudget) {
    self.socket = socket
    self.budget = budget
  }

  func send(_ text: [UInt8]) {
    socket.send(text)
    guard text.count > ByteBudget.smallBytes, socket.pendingBytes > 0 else { return }
    chargedBytes += text.count
    budget.charge(text.count)
  }

  /// Starts a call now, or once the client has read its backlog.
  func start(_ call: @escaping () -> Void) {
    pendingCalls.append(call)
    startPostponed()
  }

  /// The client has read everything.
  func drained() {
    release()
    startPostponed()
  }

  /// The connection has ended. Postponed calls run, and find that their client has disconnected.
  func ended() {
    release()
    while !pendingCalls.isEmpty { pendingCalls.removeFirst()() }
  }

  private func release() {
    let count = chargedBytes
    chargedBytes = 0
    budget.release(count)
  }

  private func startPostponed() {
    while !pendingCalls.isEmpty, socket.pendingBytes < SocketBacklog.pendingBytesMax {
      pendingCalls.removeFirst()()
    }
  }
}
