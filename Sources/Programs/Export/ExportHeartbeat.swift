internal import JSONText
internal import Platform
internal import ProgramKit
internal import Records

/// An exporter's reports to the swarm. They have a thread of their own, so that retention keeps
/// waiting, and the lag stays current, while the sink is slow or down.
struct ExportHeartbeat: Sendable {
  let credentials: APICredentials
  let endpoints: [String]
  /// The registered name, if any.
  let name: String?
  let status: Monitor<ExportStatus>
  let console: Console

  /// Reports once. Throws only permanent errors.
  func report() throws {
    try withAnyNode(of: connect()) { node in
      let isRegistered = entry(in: try node.get("/v1/ledger/retention")) != nil
      try report(to: node)
      // Retention sees a registration only once it is final. During a stall of finality this
      // write is refused, and the one above becomes final afterwards.
      if !isRegistered { try report(to: node, consistency: "final") }
    }
  }

  /// Throws unless retention waits for this exporter, if it has a name.
  func requireRegistration() throws {
    guard let name else { return }
    var isRegistered = false
    try withAnyNode(of: connect()) { node in
      isRegistered = entry(in: try node.get("/v1/ledger/retention")) != nil
    }
    guard isRegistered else {
      throw WorkFailure(
        "the rows are exported, but \(name) is not registered, so retention would not wait for it;"
          + " run this again once the swarm has finality")
    }
  }

  /// Starts a thread that reports for the lifetime of the process.
  func start() {
    _ = Computation<Void> {
      let client = connect()
      var reportedAt = SystemClock.nanoseconds
      while true {
        SystemClock.pause(milliseconds: 1_000)
        do {
          try withAnyNode(of: client) { node in
            let head = try node.get("/v1/ledger/head")["finalized"]?["height"]?.integer ?? 0
            status.update { $0.head = max($0.head, UInt64(clamping: head)) }
            let retention = try node.get("/v1/ledger/retention")
            let own = entry(in: retention)
            let height = status.value.cursor.flatMap { ChangeCursor($0)?.height } ?? 0
            // A report makes a block, which would keep an idle cluster writing. A sink that was
            // restored or is reloaded has gone back, though.
            let reportedHeight = own?["height"]?.integer ?? 0
            let isAhead = status.value.cursor == nil || height > reportedHeight
            if own?["caughtUp"] == .bool(true), isAhead { return }
            let period = retention["seconds"]?.integer ?? 0
            let seconds = period > 0 ? min(period / 8, 60) : 60
            guard (SystemClock.nanoseconds - reportedAt) / 1_000_000_000 >= seconds else { return }
            try report(to: node)
            reportedAt = SystemClock.nanoseconds
          }
        } catch {
          warn(error)
          SystemClock.pause(milliseconds: 10_000)
        }
      }
    }
  }

  private func entry(in retention: JSONValue) -> JSONValue? {
    retention["exporters"]?.array?.first { $0["name"]?.string == name }
  }

  private func report(to node: APIClient, consistency: String? = nil) throws {
    guard let name else { return }
    _ = try node.send(
      "PUT", APIClient.path("/v1/ledger/exporters/\(APIClient.escaped(name))", at: consistency),
      status.value.cursor.map { ["cursor": .string($0)] } ?? .object([]))
  }

  /// Retention sees only final reports, so the exporter never stays with an isolated node.
  private func connect() -> APIClient {
    credentials.client(endpoints, retryPolicy: .probe(milliseconds: 10_000))
      .followingFailoverRule(prefersQuorum: true)
  }

  /// Runs `body`, and repeats it at the other nodes if one rejects it: a node that lags may not
  /// know the token yet.
  private func withAnyNode(of client: APIClient, _ body: (APIClient) throws -> Void) throws {
    var rejections: [any Error] = []
    while rejections.count < endpoints.count {
      do {
        return try body(client)
      } catch {
        client.failOver()
        guard Exporter.isPermanent(error) else { return warn(error) }
        rejections.append(error)
      }
    }
    throw rejections[0]
  }

  private func warn(_ error: any Error) {
    if name != nil { console.error("cannot report progress: \(error)") }
  }
}
