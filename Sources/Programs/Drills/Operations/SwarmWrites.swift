internal import JSONText
internal import Platform
internal import ProgramKit
internal import LoadKit

/// The questions, memories, keys and messages that a swarm has acknowledged.
struct SwarmWrites: Sendable {
  var swarm: TrialSwarm
  let level: String
  /// The read path of each write, and a string that its response must contain.
  private let expectedReads = Monitor<[(path: String, text: String)]>([])
  /// Whether to also ask questions that retention must remove.
  private var hasRetention = false
  /// The peer that it sends messages to.
  var peer: String?
  var pauseMilliseconds: UInt64 = 30
  private let expiringIDs = Monitor<[String]>([])

  init(_ swarm: TrialSwarm, level: String = "quorum") {
    self.swarm = swarm
    self.level = level
  }

  var count: Int { expectedReads.read(\.count) }

  /// Writes one question, one memory and one key through a node.
  func write(through node: Int) throws {
    let (client, text) = (swarm.client(at: node), APIClient.freshKey())
    for list in ["questions", "memories"] {
      let id = try client.post(
        "/v1/\(list)?consistency=\(level)", ["text": .string(text)]
      ).id(of: list)
      expectedReads.update { $0.append(("/v1/\(list)/\(id)", text)) }
    }
    _ = try client.send("PUT", "/v1/kv/\(text)", ["value": .string(text)], key: text)
    expectedReads.update { $0.append(("/v1/kv/\(text)", text)) }
    if let peer {
      let message: JSONValue = [
        "to": .string(peer), "kind": "notify", "body": ["text": .string(text)],
        "expiresSeconds": .number(86_400),
      ]
      let id = try client.post("/v1/outbox", message)["id"]?.integer ?? 0
      expectedReads.update { $0.append(("/v1/outbox/\(id)", text)) }
    }
    guard hasRetention else { return }
    let id = try client.post(
      "/v1/questions?consistency=\(level)",
      ["text": .string(text), "minimumAnswers": .number(1), "closeAfterAnswers": .number(1)]
    ).id(of: "questions")
    // A pass must end the question as an answer does, or it would never expire.
    let passes = id.last?.isLetter ?? false
    let answer: JSONValue = passes ? ["pass": .bool(true)] : ["value": "yes"]
    _ = try client.post("/v1/questions/\(id)/answers?consistency=\(level)", answer)
    expiringIDs.update { $0.append(id) }
  }

  /// Expects a write that was made elsewhere.
  func expect(_ text: String, at path: String) { expectedReads.update { $0.append((path, text)) } }

  /// Writes through all nodes round-robin while `body` runs, and once more afterwards.
  func during(_ body: () throws -> Void) throws {
    try write(through: 0)
    let threads = ThreadGroup()
    start(in: threads)
    let result = Result(catching: body)
    threads.stop()
    try result.get()
    try write(through: 1)
  }

  func start(in threads: ThreadGroup) {
    threads.start {
      for node in 0... {
        // A write that fails during a fault was not acknowledged.
        try? write(through: node)
        guard threads.wait(until: SystemClock.nanoseconds + pauseMilliseconds * 1_000_000) else {
          return
        }
      }
    }
  }

  /// Lets the swarm's history expire, and adds questions that must do so.
  mutating func setRetention(seconds: UInt64, scope: String?) throws {
    hasRetention = true
    let settings: [(String, JSONValue?)] = [
      ("Seconds", .number(seconds)), ("Scope", scope.map(JSONValue.string)),
    ]
    for case (let name, let value?) in settings {
      _ = try swarm.admin().send(
        "PUT", "/v1/settings/retention\(name)", ["value": value, "confirm": .bool(true)],
        key: APIClient.freshKey())
    }
  }

  /// Lets the swarm exchange messages with its peer.
  func addPeering(by operatorClient: APIClient) throws {
    guard let peer else { return }
    _ = try operatorClient.send(
      "PUT", "\(swarm.path)/peerings/\(peer)", ["send": ["notify"], "accept": ["notify"]],
      retryPolicy: .faultTolerant)
  }

  /// Stops expecting what only the Raft log held.
  func loseRaftLog() {
    expectedReads.update {
      $0.removeAll { $0.path.hasPrefix("/v1/kv/") || $0.path.hasPrefix("/v1/outbox/") }
    }
  }

  /// Reads everything back, through the nodes round-robin.
  func verify() throws {
    let clients = swarm.endpoints.indices.map { swarm.client(at: $0).workingLocally() }
    for (index, (path, text)) in expectedReads.value.enumerated() {
      do {
        guard try clients[index % clients.count].text(path).contains(text) else {
          throw WorkFailure("its content differs")
        }
      } catch {
        throw WorkFailure("\(path) of the swarm \(swarm.name) was acknowledged: \(error)")
      }
    }
  }

  /// Throws unless each settled question has been replaced with its tombstone.
  func verifyExpiry() throws {
    let clients = swarm.endpoints.indices.map { swarm.client(at: $0).workingLocally() }
    for (index, id) in expiringIDs.value.enumerated() {
      do {
        _ = try clients[index % clients.count].get("/v1/questions/\(id)")
        throw WorkFailure("question \(id) has not expired")
      } catch let refusal as APIRefusal where refusal.kind == "question-expired" { continue }
    }
  }
}
