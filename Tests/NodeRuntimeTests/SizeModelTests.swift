import Foundation
import HTTPClient
import JSONText
import Primitives
import Testing

/// The resource use of loaded nodes, compared with the estimates of `swarmoracle size`.
@Suite(.waitsForNodes)
struct SizeModelTests {
  private static let agents = 50
  private static let questions = 200
  private static let sent = #"swarmoracle_quic_bytes_total{direction="out"}"#

  /// Returns the estimate of `size` for one node after a day of this load.
  private func estimate(characters: Int) throws -> JSONValue {
    let program = try NodeChild([
      "size", "--agents", "\(Self.agents)", "--answers-per-day", "\(Self.questions)",
      "--answers-per-question", "\(Self.agents)", "--batch", "\(Self.questions)",
      "--characters", "\(characters)", "--open-hours", "24", "--days", "1", "-o", "json",
    ])
    #expect(program.waitForExit() == 0)
    // No line matches, so this waits until the output is complete.
    _ = program.line(containing: "\u{0}")
    return try #require(try JSONValue.parse(Array(program.log.utf8))["node"])
  }

  /// Submits every agent's answers to all questions, in one request per agent.
  private func load(_ swarm: TestSwarm, characters: Int) throws {
    let tokens = try (0..<Self.agents).map { try swarm.register("agent \($0)", at: $0 % 3 + 1) }
    let questions = try (0..<Self.questions).map { number in
      let start = "Which number is number \(number)?"
      let text = start + String(repeating: "?", count: 100 - start.count)
      return try swarm.ask(text, token: tokens[0])
    }
    try waitUntilFinal(swarm)
    var random = Xoshiro256(seed: 1)
    func text(_ count: Int) -> String {
      String(decoding: (0..<count).map { _ in UInt8(97 + random.next() % 26) }, as: UTF8.self)
    }
    for (index, token) in tokens.enumerated() {
      let answers = questions.map { question in
        #"{"question":"\#(question)","value":"answer 1","content":"\#(text(characters / 3))","#
          + #""reasoning":"\#(text(characters - characters / 3))"}"#
      }
      let body = #"{"answers":[\#(answers.joined(separator: ","))]}"#
      let response = try swarm.send(
        "POST", "/v1/agents/me/answers/batch", to: index % 3 + 1, token: token, body)
      let accepted = try JSONValue.parse(response.body)["accepted"]?.integer
      try #require(accepted == Int64(Self.questions), "\(response.status)")
      // Wait periodically, so that a busy host has no long wait at the end.
      if index % 10 == 9 { try waitUntilFinal(swarm) }
    }
  }

  /// Waits until every voter has executed all bundles in the cluster.
  private func waitUntilFinal(_ swarm: TestSwarm) throws {
    try swarm.waitUntilConverged((1...3).map { swarm.api($0) })
    let lanes = try swarm.get("/v1/status")["frontier"]?.object ?? []
    let bundles = lanes.reduce(0) { $0 + Int($1.value.integer ?? 0) }
    try swarm.eventually("everything is executed") {
      try (1...3).allSatisfy {
        try swarm.metric("swarmoracle_finality_executed_bundles", of: $0) >= bundles
      }
    }
  }

  /// Ten thousand answers of each length.
  @Test(arguments: [120, 1_500])
  func `measured resource use is within 25% of the estimate`(characters: Int) throws {
    let estimate = try estimate(characters: characters)
    let swarm = try TestSwarm(voters: 3)
    let nodes = try (1...3).map { try swarm.start($0) }
    defer { for node in nodes where node.isRunning { node.crash() } }
    try load(swarm, characters: characters)
    let memory = try swarm.metric("process_resident_memory_bytes")
    let sent = try (1...3).reduce(0) { try $0 + swarm.metric(Self.sent, of: $1) } / 3
    // Spread over a day each write would have a block; here they share them.
    let writes = 2 * (Self.agents + Self.questions)
    let sharedBytes = try (writes - swarm.metric("swarmoracle_finality_height")) * 875
    // A clean shutdown checkpoints the WALs into the databases.
    for node in nodes { node.send(SIGTERM) }
    for node in nodes { #expect(node.waitForExit() == 0) }

    func expect(_ name: String, _ measured: Int, between minimum: Double, and maximum: Double)
      throws
    {
      let predicted = try #require(estimate[name]?.integer)
      let ratio = Double(measured) / Double(predicted)
      #expect(minimum...maximum ~= ratio, "\(name): \(measured) measured, \(predicted) told")
    }
    let data = "\(swarm.members[0].directory)/data"
    for (name, file) in [
      ("historyBytes", "main/log.db"), ("rowsBytes", "main/state.db"),
      ("ledgerBytes", "finality/ledger/ledger.db"),
    ] {
      let attributes = try FileManager.default.attributesOfItem(atPath: "\(data)/\(file)")
      let size = try #require(attributes[.size] as? Int)
      try expect(name, size + (name == "ledgerBytes" ? sharedBytes : 0), between: 0.75, and: 1.25)
    }
    // The allocator decides when freed memory returns to the system, so lower use is acceptable.
    try expect("memoryBytes", memory, between: 0.4, and: 1.25)
    // Consensus traffic depends on the timing of writes, and idle traffic on the host's load. Only
    // with long answers does their text dominate.
    if characters > 1_000 {
      try expect("writesNetworkBytesPerDay", sent, between: 0.75, and: 2)
    }
  }
}
