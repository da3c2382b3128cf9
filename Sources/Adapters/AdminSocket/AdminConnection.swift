internal import Glibc
internal import Platform
internal import Reactor

/// One client of the admin socket.
///
/// reading ──line──▶ waiting for the owner ──response──▶ writing ──done──▶ reading
final class AdminConnection {
  private static let bytesPerRead = 16 << 10

  private let loop: EventLoop
  /// `nil` while the server is being deinitialized.
  private weak var server: AdminServer?
  private let idleTimeout: UInt64
  private var descriptor: Int32
  private var registration: Registration?
  private var timer: TimerToken?
  private var incoming: [UInt8] = []
  private var outgoing: [UInt8] = []
  private var sent = 0
  /// Whether a request was dispatched and has no response yet.
  private var isAwaitingResponse = false
  private var hasReachedEOF = false

  /// Takes ownership of the descriptor; fails if it cannot be registered with the loop.
  init?(descriptor: Int32, server: AdminServer) {
    self.descriptor = descriptor
    self.server = server
    loop = server.loop
    idleTimeout = server.limits.idleTimeout
    do {
      registration = try loop.register(descriptor: descriptor, interest: .readable) {
        [weak self] readiness in
        self?.handleReadiness(readiness)
      }
    } catch {
      // The kernel is out of epoll watches; the client sees the connection close.
      _ = System.sockets.close(descriptor)
      self.descriptor = -1
      return nil
    }
    timer = loop.makeTimer { [weak self] in
      self?.server?.counters.idleClosed += 1
      self?.close()
    }
    restartTimer()
  }

  private var isOpen: Bool { descriptor >= 0 }

  /// Closes the connection. Idempotent.
  func close() {
    guard isOpen else { return }
    if let registration { loop.deregister(registration) }
    if let timer { loop.cancel(timer) }
    _ = System.sockets.close(descriptor)
    descriptor = -1
    server?.remove(self)
  }

  private func restartTimer() {
    guard let timer, isOpen else { return }
    if isAwaitingResponse {
      loop.disarm(timer)
    } else {
      loop.arm(timer, at: loop.now() &+ idleTimeout)
    }
  }

  private func handleReadiness(_ readiness: Readiness) {
    if readiness.contains(.writable) { write() }
    guard isOpen else { return }
    if isAwaitingResponse || !outgoing.isEmpty {
      // Without read interest epoll reports only a full close or an error, so no response is
      // possible.
      if readiness.contains(.hangup) || readiness.contains(.failed) { close() }
      return
    }
    read()
  }

  private func setInterest(_ interest: Interest) {
    guard let registration, isOpen else { return }
    do {
      try loop.modify(registration, interest: interest)
    } catch {
      preconditionFailure("epoll rejected a registered socket: \(error)")
    }
  }

  // MARK: Input

  private func read() {
    var count: Int64 = 0
    let chunk = [UInt8](unsafeUninitializedCapacity: AdminConnection.bytesPerRead) {
      buffer, filled in
      count = System.sockets.receive(descriptor, buffer.baseAddress, buffer.count)
      filled = max(0, Int(count))
    }
    if count == Int64(-EAGAIN) || count == Int64(-EINTR) { return }
    guard count >= 0 else { return close() }
    if count == 0 { hasReachedEOF = true }
    incoming.append(contentsOf: chunk)
    restartTimer()
    dispatchNext()
  }

  /// Dispatches the next complete line, unless a request is in flight.
  private func dispatchNext() {
    while isOpen, !isAwaitingResponse, outgoing.isEmpty {
      guard let end = incoming.firstIndex(of: AdminLine.terminator) else {
        if incoming.count > AdminLine.bytesMax {
          server?.rejectLine("the admin request is too long")
          close()
        } else if hasReachedEOF {
          close()
        }
        return
      }
      let line = Array(incoming[..<end])
      incoming.removeSubrange(...end)
      guard !line.isEmpty else { continue }
      dispatch(line)
    }
  }

  private func dispatch(_ bytes: [UInt8]) {
    guard bytes.count <= AdminLine.bytesMax, let line = String(validating: bytes, as: UTF8.self)
    else {
      server?.rejectLine("the admin request is too long or not valid UTF-8")
      return close()
    }
    isAwaitingResponse = true
    restartTimer()
    setInterest([])
    server?.counters.lines += 1
    server?.handler(line, AdminReply(self))
  }

  // MARK: Output

  /// Queues the owner's response; returns false if the connection is closed.
  func respond(_ line: String) -> Bool {
    guard isOpen else { return false }
    precondition(isAwaitingResponse, "an unsolicited response")
    do throws(AdminSocketError) {
      outgoing = try AdminLine.encode(line)
    } catch {
      server?.rejectLine("the admin response is too long or has more than one line")
      close()
      return false
    }
    isAwaitingResponse = false
    sent = 0
    restartTimer()
    // Always defer the write, so that a synchronous response does not re-enter the dispatcher.
    setInterest(.writable)
    return true
  }

  private func write() {
    while sent < outgoing.count {
      let count = outgoing.withUnsafeBufferPointer { bytes in
        let unsent = UnsafeBufferPointer(rebasing: bytes[sent...])
        return System.sockets.send(descriptor, unsent.baseAddress, unsent.count)
      }
      if count == Int64(-EAGAIN) { return }
      guard count > 0 || count == Int64(-EINTR) else { return close() }
      sent += max(0, Int(count))
    }
    guard !outgoing.isEmpty else { return }
    outgoing = []
    restartTimer()
    setInterest(.readable)
    dispatchNext()
  }
}
