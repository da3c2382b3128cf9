package import Primitives
package import Reactor
internal import Synchronization

/// A WebSocket server (RFC 6455) for connections that the HTTP server has upgraded.
///
/// All sockets live on one thread, which reads, checks, frames, sends and keeps time; their owner's
/// loop only exchanges whole messages with it, in batches. So 10,000 clients cost the owner nothing
/// while they are silent, and a broadcast to them costs it one message.
///
/// ```
/// owner's loop:    WebSocket, WebSocketCrowd ── orders ──► ◄── reports ── SocketPool: the thread
/// ```
///
/// Invariants:
/// - **S1** What the owner asks for happens in its order for each socket; of a crowd see C1.
/// - **S2** A client that sends faster than its owner listens is not read from, and neither is one
///   that does not take its answers: what waits on either way is bounded.
/// - **S3** A client that does not read costs references to shared frames, and is left behind.
///
/// Confined to the loop that it was made on.
package final class SocketServer {
  /// Messages that one turn of the owner's loop takes.
  private static let reportsMax = 1_024
  private static let ordersMax = 16_384

  /// Open sockets.
  package var count: Int { sockets.count }
  /// Bytes that wait for clients to read, as the thread last said.
  package var queuedBytes: Int { gauge.queuedBytes.load(ordering: .relaxed) }
  /// What has happened to sockets.
  private(set) var counters = SocketCounters()

  private let limits: SocketLimits
  private let thread: LoopThread
  private let orders: Outbox<SocketOrder>
  private let gauge: SocketGauge
  private var sockets: [UInt64: WebSocket] = [:]
  private var crowds: [UInt64: WebSocketCrowd] = [:]
  private var lastID: UInt64 = 0
  /// Places kept for connections whose upgrade is under way.
  private var promisedCount = 0
  private var isQuiescing = false
  private var hasEnded = false

  /// Starts the thread.
  package init(loop: EventLoop, limits: SocketLimits = SocketLimits()) throws {
    self.limits = limits
    let place = Place()
    let reports = loop.makeMailbox(limit: SocketServer.reportsMax) { (reports: [SocketReport]) in
      place.server?.take(reports)
    }
    let gauge = SocketGauge()
    let mailbox = Mutex<Mailbox<SocketOrder>?>(nil)
    thread = try LoopThread { loop in
      let pool = SocketPool(on: loop, limits, reports: reports, gauge)
      loop.attach(pool)
      let orders = loop.makeMailbox(limit: SocketServer.ordersMax) {
        [weak pool] (orders: [SocketOrder]) in pool?.obey(orders)
      }
      mailbox.withLock { $0 = orders }
    }
    guard let mailbox = mailbox.withLock({ $0 }) else {
      preconditionFailure("the sockets' thread has started without its mailbox")
    }
    orders = Outbox(from: loop, to: mailbox)
    self.gauge = gauge
    place.server = self
  }

  /// Lets the mailbox, which is made first, find its server.
  private final class Place {
    weak var server: SocketServer?
  }

  // MARK: Sockets

  /// Keeps a place for a connection whose upgrade begins; false when there is none.
  package func reserve() -> Bool {
    guard sockets.count + promisedCount < limits.socketsMax, !isQuiescing else {
      counters.refused += 1
      return false
    }
    promisedCount += 1
    return true
  }

  /// Gives back a place, since nothing became of the upgrade.
  package func release() { promisedCount -= 1 }

  /// Takes a connected socket, for which a place was kept, and owns it.
  ///
  /// - Parameters:
  ///   - descriptor: The connection, which is this server's from now on.
  ///   - early: What its client has sent already.
  ///   - timeoutCode: With which code a client is sent away that says nothing for long.
  ///   - onClosed: Called on this loop once the socket is closed.
  /// - Returns: The loop's side of the socket.
  package func open(
    _ descriptor: Int32, early: [UInt8] = [], silenceCode: UInt16,
    onClosed: @escaping () -> Void = {}
  ) -> WebSocket {
    promisedCount -= 1
    counters.opened += 1
    lastID += 1
    let socket = WebSocket(lastID, of: self, onClosed: onClosed)
    sockets[socket.id] = socket
    let opening = SocketOpening(descriptor: descriptor, early: early, silenceCode: silenceCode)
    tell(.open(socket.id, opening))
    if hasEnded { socket.close(CloseCode.goingAway, SocketServer.farewell) }
    return socket
  }

  /// Makes a crowd without anybody in it.
  package func makeCrowd() -> WebSocketCrowd {
    lastID += 1
    let crowd = WebSocketCrowd(lastID, of: self)
    crowds[crowd.id] = crowd
    return crowd
  }

  func end(_ crowd: WebSocketCrowd) {
    crowds[crowd.id] = nil
    tell(.endCrowd(crowd.id))
  }

  func tell(_ order: SocketOrder) { orders.add(order) }

  private func take(_ reports: [SocketReport]) {
    for report in reports {
      switch report {
      case .text(let id, let text):
        if !isQuiescing { sockets[id]?.take(text) }
        tell(.heard(id, text.count))
      case .drained(let id, let count): sockets[id]?.noteDrained(count)
      case .behind(let crowd, let seat, let mark): crowds[crowd]?.onBehind?(seat, mark)
      case .sent(let crowd): crowds[crowd]?.noteSent()
      case .ended(let id, let end):
        counters.ended[end, default: 0] += 1
        sockets.removeValue(forKey: id)?.noteEnded()
      }
    }
  }

  // MARK: The end

  private static let farewell = "the node is stopping"

  /// Whether no socket is open.
  package var isIdle: Bool { sockets.isEmpty && promisedCount == 0 }

  /// Takes no more sockets and listens to nobody; answers still go out.
  package func quiesce() { isQuiescing = true }

  /// Ends every conversation with 1001, behind what was sent, so that clients go elsewhere.
  package func endAll() {
    guard !hasEnded else { return }
    quiesce()
    hasEnded = true
    tell(.closeAll(code: CloseCode.goingAway, reason: SocketServer.farewell))
  }

  /// Closes every socket and ends the thread.
  package func stop() {
    isQuiescing = true
    hasEnded = true
    let open = sockets
    sockets = [:]
    crowds = [:]
    // Whatever ended the thread before has ended its sockets, too.
    try? thread.stopAndJoin()
    for socket in open.values { socket.noteEnded() }
  }
}

/// What happened to sockets since the start.
struct SocketCounters {
  var opened: UInt64 = 0
  /// Connections for which there was no place.
  var refused: UInt64 = 0
  var ended: [SocketEnd: UInt64] = [:]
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
