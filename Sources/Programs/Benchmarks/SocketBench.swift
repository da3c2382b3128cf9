internal import Configuration
internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit
internal import Reactor

/// The benchmark of a node's cost per WebSocket, and of event delivery latency.
struct SocketBench: ClusterBenchmark {
  static let help = CommandHelp(
    "bench sockets", summary: "Measure event delivery to many WebSockets on one node",
    details: """
      Starts a node and opens WebSockets to it from one thread. Prints JSON: write latency
      with and without the sockets, RAM per socket, and event delivery latency to a topic
      with 100 subscribers, to all subscribers, and to the rest while some have stopped
      reading. Clients and node share this host's CPUs. Use a release build.
      """,
    examples: [
      "bench sockets": "about a minute",
      "bench sockets --sockets 1000 --slow 100": "a quick run",
    ])

  /// Subscribers per topic.
  private static let topicSize = 100
  /// Writes per latency measurement.
  private static let writeCount = 200
  /// The limit on concurrent handshakes, since a node limits its HTTP connections.
  private static let handshakesMax = 256
  private static let timeout = "timed out after a minute waiting until"

  let nodes = 1
  private let count: Int
  private let slowCount: Int
  private let rounds: Int

  init(_ options: inout OptionReader) {
    count = options.integer(
      "sockets", "number of sockets", in: Self.topicSize...16_384, default: 10_000)
    slowCount = options.integer(
      "slow", "sockets that stop reading in the last phase", in: 0...count - 1,
      default: min(1_000, count / 2))
    rounds = options.integer(
      "rounds", "repetitions of each measurement", in: 1...1_000, default: 20)
  }

  func measure(_ cluster: LocalCluster, sync: JSONValue, _ console: Console) throws -> JSONValue {
    let node = cluster.file.nodes[0]
    guard let address = PlainAddress(node.api) else {
      throw WorkFailure("\(node.api) is not a valid address")
    }
    // Each socket has a descriptor here, and one at the node.
    guard try Descriptors.raiseLimit() > count + 256 else {
      throw WorkFailure("this process cannot open \(count) sockets: raise ulimit -n")
    }
    let agents = try (0..<rounds + 1).map { number in
      let agent = AgentRegistration("bench sockets", "Agent \(number)", "ask", "answer")
      _ = try APIClient(endpoints: [node.api]).register(agent)
      return agent.token
    }
    let topics = try (0..<max(1, count / Self.topicSize)).map {
      try Self.ask("What is there in room \($0)?", agents[0], node.api)
    }
    console.error("writing without sockets …")
    let baseline = try writeLatencies(agents[0], node.api)
    console.error("opening \(count) sockets …")
    let memory = try ProcessUsage.residentBytes(of: [node.pid])
    let tracker = try ArrivalTracker(
      peer: "the node", errorPrefix: "a socket failed", timeoutSeconds: 60)
    defer { tracker.connections.close() }
    try open(tracker, to: address)
    try subscribe(tracker) { "question:\(topics[$0 / Self.topicSize % topics.count])" }
    let perSocket = (try ProcessUsage.residentBytes(of: [node.pid]) - memory) / count
    console.error("writing with sockets …")
    let withSockets = try writeLatencies(agents[0], node.api)
    console.error("publishing to topics …")
    let topic = try topicLatencies(tracker, topics, agents.dropFirst(), node.api)
    try subscribe(tracker) { _ in "questions" }
    console.error("publishing to all …")
    let all = try broadcasts(tracker, count, agents[0], node.api, "all")
    for index in 0..<slowCount { tracker.connections.stall(index) }
    console.error("publishing to all, with \(slowCount) stalled subscribers …")
    let others = try broadcasts(tracker, count - slowCount, agents[0], node.api, "others")
    let report: JSONValue = [
      "sockets": .number(count), "slow": .number(slowCount), "rounds": .number(rounds),
      "bytesPerSocket": .number(perSocket), "writeWithout": summary(baseline),
      "writeWith": summary(withSockets), "roomOf100": summary(topic), "all": summary(all),
      "othersOfSlow": summary(others),
      "residentBytes": .number(try ProcessUsage.residentBytes(of: [node.pid])),
    ]
    return report.appending(sync)
  }

  private func open(_ tracker: ArrivalTracker, to address: PlainAddress) throws {
    let client: LoadClient = (address, WebSocketDialect(to: address, log: tracker.log))
    while tracker.connections.count < count {
      let batchSize = min(count - tracker.connections.count, Self.handshakesMax)
      try tracker.connections.open(Array(repeating: client, count: batchSize))
      try tracker.wait(timeout: "\(Self.timeout) \(tracker.connections.count) sockets are open") {
        tracker.log.confirmations == tracker.connections.count
      }
    }
  }

  /// Subscribes every socket to the topic for its index.
  private func subscribe(_ tracker: ArrivalTracker, _ topic: (Int) -> String) throws {
    tracker.log.confirmations = 0
    for start in stride(from: 0, to: count, by: 1_024) {
      let end = min(start + 1_024, count)
      for index in start..<end {
        let frame = WebSocketDialect.frame(#"{"type":"join","room":"\#(topic(index))"}"#)
        tracker.connections.send(frame, on: index)
      }
      try tracker.wait(timeout: "\(Self.timeout) all clients have subscribed") {
        tracker.log.confirmations == end
      }
    }
  }

  private func latencies(
    _ tracker: ArrivalTracker, _ count: Int, of marker: String,
    _ trigger: @escaping @Sendable () throws -> Void
  ) throws -> [UInt32] {
    let timeout = "\(Self.timeout) \(count) clients have received the event"
    return try tracker.latencies(of: marker, count: count, timeout: timeout, trigger)
  }

  private static func ask(_ text: String, _ token: String, _ api: String) throws -> String {
    try APIClient(endpoints: [api], token: token).post(
      "/v1/questions?consistency=local", ["text": .string(text), "minimumAnswers": .number(1)]
    ).id(of: "a question")
  }

  /// Returns the latencies of `local` writes, in microseconds.
  private func writeLatencies(_ token: String, _ api: String) throws -> [UInt32] {
    let client = APIClient(endpoints: [api], token: token)
    return try (0..<Self.writeCount).map { number in
      let start = SystemClock.nanoseconds
      _ = try client.post(
        "/v1/questions?consistency=local", ["text": .string("What is number \(number)?")])
      return UInt32(clamping: (SystemClock.nanoseconds - start) / 1_000)
    }
  }

  private func topicLatencies(
    _ tracker: ArrivalTracker, _ topics: [String], _ agents: ArraySlice<String>, _ api: String
  ) throws -> [UInt32] {
    try agents.enumerated().flatMap { number, agent in
      let topic = topics[number % topics.count]
      let answer: JSONValue = [
        "value": "forty-two", "content": "There are forty-two of them.",
        "reasoning": "Measured by bench sockets.", "confidence": .fixedPoint(9, scale: 1),
      ]
      // Matches only the answer event: outcome updates go to the same topic.
      return try latencies(tracker, Self.topicSize, of: "\"question\":\"\(topic)\",\"agent\":") {
        _ = try APIClient(endpoints: [api], token: agent).post(
          "/v1/questions/\(topic)/answers?consistency=local", answer)
      }
    }
  }

  private func broadcasts(
    _ tracker: ArrivalTracker, _ count: Int, _ agent: String, _ api: String, _ name: String
  ) throws -> [UInt32] {
    try (0..<rounds).flatMap { number in
      let text = "What do \(name) know of round \(number)?"
      return try latencies(tracker, count, of: text) { _ = try Self.ask(text, agent, api) }
    }
  }

  private func summary(_ latencies: [UInt32]) -> JSONValue {
    let sorted = latencies.sorted()
    return [
      "p50Microseconds": .number(Statistics.percentile(500, of: sorted)),
      "p99Microseconds": .number(Statistics.percentile(990, of: sorted)),
      "maxMicroseconds": .number(sorted.last),
    ]
  }
}
