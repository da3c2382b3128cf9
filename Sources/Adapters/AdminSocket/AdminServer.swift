internal import Glibc
internal import Platform
package import Reactor
package import Telemetry

/// The node's admin server: a line-based request-response protocol on a Unix stream socket.
///
/// The owner interprets the lines. The socket file's mode, 0600, is the only access control. A
/// stale socket file left by a killed process is replaced, unless a process is listening on it.
/// Confined to its loop's thread. Invariants:
///
/// - A1: per connection, a request is dispatched only after the response to the previous one.
/// - A2: every dispatched request gets a response, or its connection closes.
/// - A3: line length, connections and idle time are bounded by ``Limits``.
package final class AdminServer {
  /// Receives a request line and a handle for responding, immediately or later.
  package typealias Handler = (String, AdminReply) -> Void

  private static let acceptDelayNanoseconds: UInt64 = 100_000_000

  /// The server's resource limits.
  package struct Limits: Sendable {
    /// The maximum number of concurrent connections; further ones are closed.
    package var connectionsMax = 8
    /// The idle time after which a connection without a pending request is closed, in nanoseconds.
    package var idleTimeout: UInt64 = 60_000_000_000

    package init() {}
  }

  /// Statistics since the server started.
  package struct Counters: Sendable, Equatable {
    /// Requests dispatched.
    package internal(set) var lines: UInt64 = 0
    /// Connections closed at the connection limit.
    package internal(set) var connectionsRefused: UInt64 = 0
    /// Connections closed because of an oversized or invalid request or response line.
    package internal(set) var linesRefused: UInt64 = 0
    /// Connections closed by the idle timeout.
    package internal(set) var idleClosed: UInt64 = 0
    /// Open connections.
    package internal(set) var connections = 0
  }

  package let path: String
  package internal(set) var counters = Counters()

  let loop: EventLoop
  let limits: Limits
  let handler: Handler
  let logger: Logger
  private var listener: Int32
  private var registration: Registration?
  private var identity: FileIdentity?
  private var connections: [AdminConnection] = []

  /// Binds the path and starts serving in the loop's next iteration.
  ///
  /// - Throws: ``AdminSocketError`` if the path cannot be bound.
  package init(
    path: String, loop: EventLoop, limits: Limits = Limits(), logger: Logger = .silent,
    handler: @escaping Handler
  ) throws {
    self.path = path
    self.loop = loop
    self.limits = limits
    self.logger = logger
    self.handler = handler
    listener = try AdminServer.listen(path, backlog: Int32(clamping: limits.connectionsMax))
    identity = FileIdentity(path)
    do {
      registration = try loop.register(descriptor: listener, interest: .readable) {
        [weak self] _ in
        self?.accept()
      }
    } catch {
      closeListener()
      throw error
    }
  }

  deinit { stop() }

  /// Closes every connection and removes the socket file; pending responses are dropped.
  package func stop() {
    closeListener()
    for connection in connections { connection.close() }
  }

  private func closeListener() {
    guard listener >= 0 else { return }
    if let registration { loop.deregister(registration) }
    registration = nil
    _ = System.sockets.close(listener)
    listener = -1
    // Another process may have bound the path since.
    if let identity, FileIdentity(path) == identity { Files.discard(path) }
  }

  private static func listen(_ path: String, backlog: Int32) throws(AdminSocketError) -> Int32 {
    var result = System.sockets.listen(path, backlog)
    if result == -EADDRINUSE {
      try removeStale(path)
      result = System.sockets.listen(path, backlog)
    }
    if result == -EADDRINUSE { throw .inUse(path) }
    if result == -ENAMETOOLONG { throw .pathTooLong(path) }
    guard result >= 0 else {
      throw .systemCall(path, SystemCallError(number: -result, call: "bind"))
    }
    return result
  }

  /// Removes a socket file left by a dead process.
  private static func removeStale(_ path: String) throws(AdminSocketError) {
    guard let identity = FileIdentity(path) else { return }
    guard identity.isSocket else { throw .notSocket(path) }
    let result = System.sockets.connect(path)
    if result >= 0 {
      _ = System.sockets.close(result)
      throw .inUse(path)
    }
    switch result {
    case -ECONNREFUSED:
      do { try Files.removeIfPresent(path) } catch {
        throw .systemCall(path, SystemCallError(number: error.code, call: "unlink"))
      }
    case -ENOENT: return
    // A full backlog implies a live listener.
    case -EAGAIN: throw .inUse(path)
    default: throw .systemCall(path, SystemCallError(number: -result, call: "connect"))
    }
  }

  // MARK: Connections

  private func accept() {
    while listener >= 0 {
      let descriptor = System.sockets.accept(listener)
      if descriptor == -EAGAIN { return }
      if descriptor == -EINTR || descriptor == -ECONNABORTED { continue }
      guard descriptor >= 0 else { return pauseAccepting() }
      guard connections.count < limits.connectionsMax else {
        counters.connectionsRefused += 1
        logger.log(.warning, "rejected an admin connection", ["path": path])
        _ = System.sockets.close(descriptor)
        continue
      }
      guard let connection = AdminConnection(descriptor: descriptor, server: self) else { continue }
      connections.append(connection)
      counters.connections = connections.count
    }
  }

  /// Stops accepting briefly: the process is out of descriptors, and the loop would spin.
  private func pauseAccepting() {
    setInterest([])
    loop.schedule(at: loop.now() &+ AdminServer.acceptDelayNanoseconds) { [weak self] in
      self?.setInterest(.readable)
    }
  }

  private func setInterest(_ interest: Interest) {
    guard let registration else { return }
    do {
      try loop.modify(registration, interest: interest)
    } catch {
      preconditionFailure("epoll rejected a registered socket: \(error)")
    }
  }

  func remove(_ connection: AdminConnection) {
    connections.removeAll { $0 === connection }
    counters.connections = connections.count
  }

  func rejectLine(_ message: StaticString) {
    counters.linesRefused += 1
    logger.log(.warning, message, ["path": path])
  }
}

/// The device and inode of a path.
private struct FileIdentity: Equatable {
  let identity: [UInt]
  let isSocket: Bool

  init?(_ path: String) {
    // Binding reports why a path is unusable.
    guard let status = try? Files.status(of: path, followsLinks: false) else { return nil }
    identity = status.identity
    isSocket = status.kind == .socket
  }
}
