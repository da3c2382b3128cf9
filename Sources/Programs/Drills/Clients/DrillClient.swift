internal import JSONText
internal import Platform
internal import ProgramKit

/// A registered agent.
struct DrillAgent: Sendable {
  let id: String
  let token: String
}

extension DrillAgent {
  /// Registers agent `number` of a drill.
  init(_ number: Int, at endpoints: [String], level: String) throws {
    let client = APIClient(
      endpoints: endpoints, preferredIndex: number % endpoints.count, retryPolicy: .faultTolerant)
    try self.init(number, by: client, level: level)
  }

  init(_ number: Int, by client: APIClient, level: String) throws {
    let agent = AgentRegistration("drill \(number)", "writes during a drill")
    self.init(id: try client.register(agent, level: level), token: agent.token)
  }
}

/// A client that retries each write with failover, and records its outcome in a ledger.
struct DrillClient {
  private let number: Int
  private let level: String
  private let ledger: Monitor<WriteLedger>
  private let threads: ThreadGroup
  private let client: APIClient
  private let attemptMilliseconds: Int

  /// Starts at node `number` modulo the node count, and gives up when `threads` is cancelled.
  init(
    _ number: Int, as agent: DrillAgent, endpoints: [String], level: String,
    attemptMilliseconds: Int = 2_000, _ ledger: Monitor<WriteLedger>, _ threads: ThreadGroup
  ) {
    self.number = number
    self.level = level
    self.attemptMilliseconds = attemptMilliseconds
    (self.ledger, self.threads) = (ledger, threads)
    client = APIClient(
      endpoints: endpoints, preferredIndex: number % endpoints.count, token: agent.token,
      retryPolicy: .untilConfirmed(attemptTimeoutMilliseconds: attemptMilliseconds),
      isCancelled: { threads.isCancelled }
    )
  }

  /// The body that asks question `number`.
  static func question(_ number: Int) -> JSONValue {
    ["text": .string("What is number \(number) of the drill?")]
  }

  /// Asks question `number`.
  func ask(_ number: Int) { post(number, "/v1/questions", Self.question(number), needsID: true) }

  /// Sends write `number` until it is acknowledged or abandoned.
  func post(_ number: Int, _ path: String, _ body: JSONValue, needsID: Bool = false) {
    // Rotate the first node for each write, so that all nodes receive writes.
    defer { client.failOver() }
    let sentAt = SystemClock.milliseconds
    let result = Result {
      try client.post("\(path)?consistency=\(level)&timeout=\(attemptMilliseconds)", body)
    }
    let retries = client.takeRetryCounts()
    ledger.update { ledger in
      ledger.retryCount += retries.retried
      ledger.unknownCount += retries.unknown
      switch result {
      case .success(let reply):
        let (reached, id) = (reply["consistency"]?["reached"]?.string, reply["id"]?.string)
        // A `local` write may already have reached `quorum`; any other mismatch is unexpected.
        guard reached == level || (reached == "quorum" && level == "local") else {
          return ledger.unexpected.append(
            "acknowledged at \(reached ?? "no level") instead of \(level)")
        }
        if needsID, id == nil { return ledger.unexpected.append("a question without an id") }
        ledger.record(
          WriteLedger.Write(
            number: number, id: id, client: self.number, sentMilliseconds: sentAt,
            atMilliseconds: SystemClock.milliseconds))
      case .failure(let error) where client.hasGivenUp(error):
        // A cancelled client abandons its last write.
        if !threads.isCancelled { ledger.abandonedCount += 1 }
      case .failure(let error): ledger.unexpected.append("\(path): \(error)")
      }
    }
  }
}
