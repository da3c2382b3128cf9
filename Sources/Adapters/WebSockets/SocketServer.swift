internal import Platform
package import Primitives
package import Reactor
internal import Synchronization

/// A WebSocket server (RFC 6455) for connections that the HTTP server has upgraded.
///
/// All sockets live on one I/O thread, which handles reads, validation, framing, writes and
/// timeouts; the owner's loop only exchanges complete messages with it, in batches. So 10,000
/// clients cost the owner nothing while they are idle, and a broadcast to them costs it one
/// message.
///
/// ```
/// owner's loop:    WebSocket, WebSocketGroup ── commands ──► ◄── reports ── SocketPool: I/O thread
/// ```
///
/// Invariants:
/// - **S1** The owner's commands are executed in order per socket; for groups see C1.
/// - **S2** Reads pause for a client that sends faster than the owner processes, or that does not
///   read its responses, so the queues in both directions are bounded.
/// - **S3** A client that does not read costs only references to shared frames, and is removed from
///   its groups.
///
/// Confined to the loop that created it.
package final class SocketServer {
  /// The maximum number of reports per iteration of the owner's loop.
  private static let reportsMax = 1_024
  private static let commandsMax = 16_384

  /// Open sockets.
  package var count: Int { sockets.count }
  /// Output bytes queued for clients, as last published by the I/O thread.
  package var queuedBytes: Int { gauge.queuedBytes.load(ordering: .relaxed) }
  private(set) var counters = SocketCounters()

  private let limits: SocketLimits
  private let thread: LoopThread
  private let commands: Outbox<SocketCommand>
  private let gauge: SocketGauge
  private var sockets: [UInt64: WebSocket] = [:]
  private var groups: [UInt64: WebSocketGroup] = [:]
  private var lastID: UInt64 = 0
  /// Slots reserved for upgrades in progress.
  private var reservedCount = 0
  private var isQuiescing = false
  private var hasClosedAll = false

  /// Starts the thread.
  package init(loop: EventLoop, limits: SocketLimits = SocketLimits()) throws {
    self.limits = limits
    let reference = WeakReference()
    let reports = loop.makeMailbox(limit: SocketServer.reportsMax) { (reports: [SocketReport]) in
      reference.server?.handle(reports)
    }
    let gauge = SocketGauge()
    let mailbox = Lock<Mailbox<SocketCommand>?>(nil)
    thread = try LoopThread { loop in
      let pool = SocketPool(on: loop, limits, reports: reports, gauge)
      loop.attach(pool)
      let commands = loop.makeMailbox(limit: SocketServer.commandsMax) {
        [weak pool] (commands: [SocketCommand]) in pool?.execute(commands)
      }
      mailbox.withLock { $0 = commands }
    }
    guard let mailbox = mailbox.withLock({ $0 }) else {
      preconditionFailure("the sockets' thread has started without its mailbox")
    }
    commands = Outbox(from: loop, to: mailbox)
    self.gauge = gauge
    reference.server = self
  }

  /// Lets the mailbox, which is created first, refer to the server.
  private final class WeakReference {
    weak var server: SocketServer?
  }

  // MARK: Sockets

  /// Reserves a slot for an upgrade; returns false at the limit or while quiescing.
  package func reserve() -> Bool {
    guard sockets.count + reservedCount < limits.socketsMax, !isQuiescing else {
      counters.refused += 1
      return false
    }
    reservedCount += 1
    return true
  }

  /// Releases the slot of a failed upgrade.
  package func release() { reservedCount -= 1 }

  /// Takes ownership of a connected socket for which a slot was reserved.
  ///
  /// - Parameters:
  ///   - descriptor: The upgraded connection.
  ///   - buffered: Bytes already received from the client.
  ///   - timeoutCode: The close code for a client that sends no first message in time.
  ///   - onClosed: Called on this loop once the socket is closed.
  /// - Returns: The owner's handle to the socket.
  package func open(
    _ descriptor: Int32, buffered: [UInt8] = [], timeoutCode: UInt16,
    onClosed: @escaping () -> Void = {}
  ) -> WebSocket {
    reservedCount -= 1
    counters.opened += 1
    lastID += 1
    let socket = WebSocket(lastID, of: self, onClosed: onClosed)
    sockets[socket.id] = socket
    let handover = SocketHandover(
      descriptor: descriptor, buffered: buffered, timeoutCode: timeoutCode)
    submit(.open(socket.id, handover))
    if hasClosedAll { socket.close(CloseCode.goingAway, SocketServer.shutdownReason) }
    return socket
  }

  /// Creates an empty broadcast group.
  package func makeGroup() -> WebSocketGroup {
    lastID += 1
    let group = WebSocketGroup(lastID, of: self)
    groups[group.id] = group
    return group
  }

  func end(_ group: WebSocketGroup) {
    groups[group.id] = nil
    submit(.removeGroup(group.id))
  }

  func submit(_ command: SocketCommand) { commands.add(command) }

  private func handle(_ reports: [SocketReport]) {
    for report in reports {
      switch report {
      case .text(let id, let text):
        if !isQuiescing { sockets[id]?.receive(text) }
        submit(.processed(id, text.count))
      case .drained(let id, let count): sockets[id]?.handleDrained(count)
      case .lagging(let group, let member, let cursor): groups[group]?.onLagging?(member, cursor)
      case .sent(let group): groups[group]?.handleSent()
      case .ended(let id, let end):
        counters.ended[end, default: 0] += 1
        sockets.removeValue(forKey: id)?.handleEnded()
      }
    }
  }

  // MARK: Shutdown

  private static let shutdownReason = "the node is stopping"

  /// Whether no socket is open.
  package var isIdle: Bool { sockets.isEmpty && reservedCount == 0 }

  /// Rejects new sockets and ignores incoming messages; responses are still sent.
  package func quiesce() { isQuiescing = true }

  /// Closes every connection with 1001 after its pending output, so that clients fail over.
  package func closeAll() {
    guard !hasClosedAll else { return }
    quiesce()
    hasClosedAll = true
    submit(.closeAll(code: CloseCode.goingAway, reason: SocketServer.shutdownReason))
  }

  /// Closes every socket and ends the thread.
  package func stop() {
    isQuiescing = true
    hasClosedAll = true
    let open = sockets
    sockets = [:]
    groups = [:]
    // An error that ended the thread earlier has also closed its sockets.
    try? thread.stopAndJoin()
    for socket in open.values { socket.handleEnded() }
  }
}

/// Connection counters since startup.
struct SocketCounters {
  var opened: UInt64 = 0
  /// Connections rejected for lack of a slot.
  var refused: UInt64 = 0
  var ended: [SocketCloseReason: UInt64] = [:]
}

extension SocketServer: MetricSource {
  package static let metrics: Metrics<SocketServer> = [
    "swarmoracle_sockets": Metric("Open WebSocket connections.", \.count),
    "swarmoracle_sockets_opened_total": Metric("WebSocket connections opened.", \.counters.opened),
    "swarmoracle_sockets_refused_total": Metric(
      "WebSocket connections rejected at the connection limit.", \.counters.refused),
    "swarmoracle_sockets_ended_total": Metric(
      "WebSocket connections closed, by reason.", by: "reason",
      ("left", { $0.counters.ended[.left] ?? 0 }), ("slow", { $0.counters.ended[.slow] ?? 0 }),
      ("silent", { $0.counters.ended[.silent] ?? 0 }),
      ("broken", { $0.counters.ended[.broken] ?? 0 }),
      ("closed", { $0.counters.ended[.closed] ?? 0 })),
    "swarmoracle_socket_queued_bytes": Metric(
      "Bytes queued for WebSocket clients."
    ) {
      $0.gauge.queuedBytes.load(ordering: .relaxed)
    },
  ]
}
