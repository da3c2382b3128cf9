import Glibc
import Reactor

/// One WebSocket connection on the I/O thread, with backpressure in both directions.
///
/// ```
/// open ──► closing: close frame queued ──► closed: close handshake complete or timed out
/// ```
final class SocketConnection {
  let id: UInt64
  /// The broadcast groups that the socket is in, with its index in each.
  var memberships: [(group: UInt64, index: Int)] = []

  private let descriptor: Int32
  private unowned let pool: SocketPool
  private let timeoutCode: UInt16
  private let reader: FrameReader
  private var output = OutputQueue()
  /// The bytes of `output` included in the pool's total.
  private var countedBytes = 0
  private var registration: Registration?
  private var interest = Interest.readable
  private var timer: TimerToken?

  /// Bytes of received messages that the owner has not processed.
  private var unprocessedBytes = 0
  /// Unicast bytes queued since the last drain report; `nil` if no report is owed.
  private var unreportedBytes: Int?

  private let openedAt: UInt64
  private var lastReadAt: UInt64
  private var hasReceivedMessage = false
  /// Whether a ping was sent since the last read.
  private var isPingPending = false
  /// The time since which pending output has made no progress.
  private var stalledSince: UInt64?
  /// The close reason and the deadline of the close handshake.
  private var closing: (end: SocketCloseReason, deadline: UInt64)?
  private var isWriteShutDown = false
  private(set) var isClosed = false

  private var limits: SocketLimits { pool.limits }

  init(_ id: UInt64, _ handover: SocketHandover, in pool: SocketPool) {
    self.id = id
    self.pool = pool
    descriptor = handover.descriptor
    timeoutCode = handover.timeoutCode
    reader = FrameReader(
      descriptor, buffered: handover.buffered, messageBytesMax: pool.limits.messageBytesMax)
    openedAt = pool.loop.now()
    lastReadAt = openedAt
  }

  deinit { if !isClosed { Glibc.close(descriptor) } }

  /// Starts reading, beginning with buffered input, which epoll does not report.
  func start() {
    var bytes = SocketLimits.sendBufferBytes
    var enabled: Int32 = 1
    let size = socklen_t(MemoryLayout<Int32>.size)
    // With TLS this is not a TCP socket, and neither option applies.
    setsockopt(descriptor, SOL_SOCKET, SO_SNDBUF, &bytes, size)
    setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &enabled, size)
    do {
      registration = try pool.loop.register(descriptor: descriptor, interest: interest) {
        [unowned self] in handleReadiness($0)
      }
    } catch {
      return end(.left)
    }
    timer = pool.loop.makeTimer { [unowned self] in checkTimeouts() }
    arm()
    read()
  }

  // MARK: Owner commands

  /// Sends a unicast frame.
  func send(_ frame: [UInt8]) {
    guard closing == nil, !isClosed else { return }
    unreportedBytes = (unreportedBytes ?? 0) + frame.count
    output.append(frame)
    write()
  }

  /// Sends a broadcast frame; returns false if the client lags too much for further broadcasts.
  func sendBroadcast(_ frame: [UInt8]) -> Bool {
    guard closing == nil, !isClosed else { return true }
    output.append(frame)
    write()
    return output.byteCount <= limits.queuedBytesMax
  }

  /// Notifies the owner once the output is drained, even if it has sent no unicast frame.
  func requestDrainReport() {
    unreportedBytes = unreportedBytes ?? 0
    if output.isEmpty { reportDrained() }
  }

  /// Records that the owner has processed a message of `count` bytes.
  func markProcessed(_ count: Int) {
    unprocessedBytes -= count + SocketLimits.messageOverheadBytes
    updateInterest()
  }

  /// Queues a close frame after the pending output.
  func close(_ code: UInt16, _ reason: String, as end: SocketCloseReason = .closed) {
    guard closing == nil, !isClosed else { return }
    begin(closing: end)
    reader.close(code, reason)
    output.append(reader.takeControlFrames())
    write()
  }

  // MARK: I/O events

  private func handleReadiness(_ readiness: Readiness) {
    if readiness.contains(.writable) { write() }
    guard !isClosed else { return }
    if interest.contains(.readable) {
      if !readiness.isDisjoint(with: [.readable, .hangup, .failed]) { read() }
    } else if !readiness.isDisjoint(with: [.hangup, .failed]) {
      end(.left)
    }
  }

  private func read() {
    // Input buffered before the handover must be read now; no event will report it.
    guard mayRead || reader.hasBufferedInput else { return updateInterest() }
    let messages = reader.read()
    lastReadAt = pool.loop.now()
    isPingPending = false
    if closing == nil {
      for text in messages {
        hasReceivedMessage = true
        unprocessedBytes += text.count + SocketLimits.messageOverheadBytes
        pool.report(text, of: self)
      }
    }
    if reader.isDisconnected { return end(closing?.end ?? .left) }
    if closing == nil, !reader.isReadEnabled {
      begin(closing: reader.isClosedByClient ? .left : .broken)
    }
    output.append(reader.takeControlFrames())
    write()
  }

  /// Writes as much output as the socket accepts.
  private func write() {
    if !output.isEmpty {
      guard let written = output.write(to: descriptor) else { return end(closing?.end ?? .left) }
      let hasStalled = stalledSince != nil
      if written > 0 || !hasStalled { stalledSince = pool.loop.now() }
      if !hasStalled, !output.isEmpty { arm() }
    }
    if output.isEmpty {
      stalledSince = nil
      reportDrained()
      if reader.isClosed, finishClosing() { return }
    } else if closing == nil, output.byteCount > limits.backlogBytesMax {
      evict()
    }
    updateQueuedBytes()
    updateInterest()
  }

  private func reportDrained() {
    guard let byteCount = unreportedBytes else { return }
    unreportedBytes = nil
    pool.reports.add(.drained(id, byteCount))
  }

  /// Continues the close handshake after our close frame is sent; returns true if it is complete.
  private func finishClosing() -> Bool {
    if reader.isClosedByClient {
      end(closing?.end ?? .left)
      return true
    }
    if !reader.isReadEnabled, !isWriteShutDown {
      // Half-close, so that the client can read the error and close.
      isWriteShutDown = true
      shutdown(descriptor, Int32(SHUT_WR))
    }
    return false
  }

  /// Whether backpressure allows reading from the client.
  private var mayRead: Bool {
    if closing != nil { return true }
    return unprocessedBytes < limits.unprocessedBytesMax
      && output.byteCount <= limits.queuedBytesMax
      && !pool.pauseIfOverloaded(self)
  }

  /// Updates the epoll interest set to match the current state.
  func updateInterest() {
    guard !isClosed, let registration else { return }
    var newInterest: Interest = mayRead ? .readable : []
    if !output.isEmpty { newInterest.insert(.writable) }
    guard newInterest != interest else { return }
    interest = newInterest
    do {
      try pool.loop.modify(registration, interest: newInterest)
    } catch {
      end(.left)
    }
  }

  // MARK: Timeouts

  private func checkTimeouts() {
    let now = pool.loop.now()
    if let closing, closing.deadline <= now { return end(closing.end) }
    if closing == nil {
      let pingInterval = limits.idleMilliseconds * 1_000_000
      // A client cannot prove liveness while reads are paused.
      if !interest.contains(.readable) { lastReadAt = now }
      if let stalledSince, stalledSince + limits.stallMilliseconds * 1_000_000 <= now {
        return evict()
      }
      if !hasReceivedMessage, openedAt + limits.firstMessageMilliseconds * 1_000_000 <= now {
        return close(timeoutCode, "timed out waiting for a message", as: .silent)
      }
      // Time out only after a ping: this thread itself may have stalled.
      if isPingPending, lastReadAt + 2 * pingInterval <= now { return end(.silent) }
      if lastReadAt + pingInterval <= now, !isPingPending {
        isPingPending = true
        lastReadAt = now - pingInterval
        output.append(Frame.ping)
        write()
      }
    }
    if !isClosed { arm() }
  }

  /// Arms the timer for the earliest deadline; client activity does not reschedule it.
  private func arm() {
    guard let timer else { return }
    var deadline = lastReadAt + (isPingPending ? 2 : 1) * limits.idleMilliseconds * 1_000_000
    if let stalledSince {
      deadline = min(deadline, stalledSince + limits.stallMilliseconds * 1_000_000)
    }
    if !hasReceivedMessage {
      deadline = min(deadline, openedAt + limits.firstMessageMilliseconds * 1_000_000)
    }
    if let closing { deadline = closing.deadline }
    pool.loop.arm(timer, at: deadline)
  }

  // MARK: Closing

  private func begin(closing end: SocketCloseReason) {
    closing = (end, pool.loop.now() + limits.closingMilliseconds * 1_000_000)
    arm()
  }

  /// Closes the connection of a slow consumer, which sees the reason if it resumes reading.
  private func evict() {
    output.removeUnsent()
    close(CloseCode.slow, "slow", as: .slow)
  }

  private func end(_ end: SocketCloseReason) {
    guard !isClosed else { return }
    isClosed = true
    output = OutputQueue()
    updateQueuedBytes()
    if let timer { pool.loop.cancel(timer) }
    if let registration { pool.loop.deregister(registration) }
    Glibc.close(descriptor)
    pool.remove(self, end)
  }

  private func updateQueuedBytes() {
    pool.queuedBytes += output.byteCount - countedBytes
    countedBytes = output.byteCount
  }
}
