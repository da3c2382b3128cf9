package import HTTPServer
package import Reactor

/// Runs an HTTP server inside the node's loop.
package final class HTTPPump {
  private let loop: EventLoop
  private let server: any HTTPListener
  private let registration: Registration
  private var timer: TimerToken?
  private var isStopped = false

  /// The port that the server listens on.
  package var port: UInt16 { server.boundPort }

  /// Starts listening, and serves from the next loop iteration on.
  package init(
    loop: EventLoop, configuration: HTTPServerConfiguration, budget: ByteBudget = ByteBudget(),
    handler: @escaping HTTPServer.Handler
  ) throws {
    self.loop = loop
    let server = try HTTPServer.listen(configuration, budget, handler)
    self.server = server
    registration = try loop.register(
      descriptor: server.pollDescriptor, interest: .readable
    ) { _ in
      server.run()
    }
    timer = loop.makeTimer { server.run() }
    loop.onTurnEnd { [unowned self] in flushAndRearm() }
  }

  /// Sends the responses of this loop iteration, and arms the timer for the server's next deadline.
  private func flushAndRearm() {
    guard !isStopped, let timer else { return }
    if server.hasResumed {
      let requests = server.counters.requests
      server.run()
      // Run the end-of-iteration hooks again: shutdown checks there for the last client, and a new
      // request may have a deadline that the node's timer does not cover yet.
      if isIdle || server.counters.requests != requests { loop.requestTurnEnd() }
    }
    if let milliseconds = server.timeoutMilliseconds {
      loop.arm(timer, at: loop.now() + UInt64(milliseconds) * 1_000_000)
    } else {
      loop.disarm(timer)
    }
  }

  /// Serves new connections with another certificate; `false` if the pair is unusable.
  func replaceCertificate(_ pair: HTTPServerCertificate) -> Bool { server.replaceCertificate(pair) }

  var connectionCount: Int { Int(server.counters.connectionsNow) }

  /// Whether no client is connected.
  var isIdle: Bool { server.counters.connectionsNow == 0 }

  /// Accepts no more connections and closes those between requests; in-flight requests continue.
  func quiesce() {
    if !isStopped { server.quiesce() }
  }

  /// Closes every connection and the listening socket.
  package func stop() {
    guard !isStopped else { return }
    isStopped = true
    if let timer { loop.cancel(timer) }
    loop.deregister(registration)
    server.stop()
  }
}
