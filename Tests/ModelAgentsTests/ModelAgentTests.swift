import JSONText
import ModelAgents
import Platform
import ProgramKit
import ProgramTestKit
import Synchronization
import Testing

/// A fake node with open questions, which it closes once they are answered.
final class FakeNode: Sendable {
  private let server: FakeServer

  /// The answers received, as `question=value`.
  var answers: [String] {
    server.requests.filter { $0.path.hasSuffix("/answers") }.map { request in
      let value = (try? JSONValue.parse(Array(request.body.utf8)))?["value"]?.string
      return "\(request.path.split(separator: "/")[2])=\(value ?? "")"
    }
  }
  var paths: [String] { server.requests.map(\.path) }
  var url: String { server.url }

  /// Starts the server. Unless `isKnown`, the agent must register first.
  init(_ questions: String..., isKnown: Bool = true) throws {
    let open = Mutex(questions)
    let known = Mutex(isKnown)
    server = try FakeServer { request in
      if request.path.hasPrefix("/v1/agents/register") {
        known.withLock { $0 = true }
        return (201, #"{"id": "a1"}"#)
      }
      guard known.withLock({ $0 }) else { return (401, #"{"detail": "unknown token"}"#) }
      let items = open.withLock { $0 }.map { FakeWork.Item($0, text: "What is \($0)?") }
      if let response = FakeWork.response(to: request, items) { return response }
      let question = request.path.split(separator: "/")[2]
      open.withLock { open in open.removeAll { $0 == question } }
      return (201, "{}")
    }
  }

  func stop() { server.stop() }
}

/// A log of an agent's events that tests can wait on.
final class EventLog: Sendable {
  private let lines = Monitor<[String]>([])

  var all: [String] { lines.value }

  func record(_ event: ModelAgent.Event) {
    let line =
      switch event {
      case .registered(let id): "registered \(id)"
      case .answered(let question, let answer): "\(question)=\(answer.displayText)"
      case .refused(let question, let reason): "\(question) refused: \(reason)"
      case .failed(let question, let fault): "\(question) failed: \(fault)"
      case .contributed(let question, let phase): "\(question) \(phase)"
      case .memoryFailed(let reason): "memory failed: \(reason)"
      case .modelUnavailable: "model gone"
      case .modelThrottled: "model rests"
      case .modelRecovered: "model back"
      case .nodesUnreachable: "nodes gone"
      case .nodesRecovered: "nodes back"
      }
    lines.update { $0.append(line) }
  }

  /// Waits until `line` has been recorded.
  func wait(for line: String) { lines.wait { $0.contains(line) ? () : nil } }
}

@Suite struct ModelAgentTests {
  fileprivate static let answer = chat(#"{"answer": "x"}"#)

  private static func agent(
    _ node: String, _ model: String, _ events: EventLog,
    change: (inout ModelAgent.Settings) -> Void = { _ in }
  ) throws -> ModelAgent {
    let address = try #require(ChatAddress(model))
    // Retry delays are minimal: no test depends on them.
    let backoff = ModelRetryPolicy(delayMilliseconds: 1, delayMillisecondsMax: 2)
    var settings = ModelAgent.Settings(
      name: "small", nodes: .init(endpoints: [node], token: "secret"),
      model: ChatModel(.init(address: address, model: "small")),
      breaker: ModelBreaker(backoff: backoff))
    settings.retries = backoff
    settings.pollMilliseconds = 10
    change(&settings)
    return ModelAgent(settings) { events.record($0) }
  }

  @Test(arguments: [1, 3]) func `answers all open questions`(concurrency: Int) throws {
    let node = try FakeNode("q1", "q2", "q3")
    let server = try FakeServer([(200, Self.answer)])
    defer { for stop in [node.stop, server.stop] { stop() } }
    let events = EventLog()
    try Self.agent(node.url, server.url, events) { $0.concurrency = concurrency }.run(isOnce: true)
    #expect(node.answers.sorted() == ["q1=x", "q2=x", "q3=x"])
    #expect(events.all.sorted() == ["q1=x", "q2=x", "q3=x"])
    #expect(server.requests.count == 3)
  }

  @Test func `does not submit an unparsable reply, and reports why`() throws {
    let node = try FakeNode("q1", "q2")
    let server = try FakeServer([(200, chat("I'm sorry, but I can't.")), (200, Self.answer)])
    defer { for stop in [node.stop, server.stop] { stop() } }
    let events = EventLog()
    try Self.agent(node.url, server.url, events).run(isOnce: true)
    #expect(node.answers == ["q2=x"])
    #expect(events.all == ["q1 failed: the reply contains no answer", "q2=x"])
  }

  @Test func `retries only transient failures`() throws {
    let node = try FakeNode("q1")
    let server = try FakeServer([(500, ""), (200, "{"), (503, ""), (200, Self.answer)])
    defer { for stop in [node.stop, server.stop] { stop() } }
    let events = EventLog()
    try Self.agent(node.url, server.url, events).run(isOnce: true)
    #expect(node.answers == ["q1=x"])
    let other = try FakeNode("q1")
    let strict = try FakeServer([(400, #"{"error": "no"}"#), (200, Self.answer)])
    defer { for stop in [other.stop, strict.stop] { stop() } }
    let refused = EventLog()
    try Self.agent(other.url, strict.url, refused).run(isOnce: true)
    #expect(refused.all == ["q1 failed: the server returned 400: no"])
    #expect(strict.requests.count == 1 && other.answers.isEmpty)
  }

  @Test func `in one-shot mode, does not wait for an unavailable model`() throws {
    let node = try FakeNode("q1")
    let server = try FakeServer([(404, #"{"error": "model 'small' not found"}"#)])
    defer { for stop in [node.stop, server.stop] { stop() } }
    let events = EventLog()
    #expect(throws: WorkFailure.self) {
      try Self.agent(node.url, server.url, events).run(isOnce: true)
    }
    #expect(events.all == ["model gone"] && server.requests.count == 1)
  }

  @Test func `resumes automatically when its model recovers`() throws {
    let node = try FakeNode("q1", "q2")
    let isUp = Mutex(false)
    let server = try FakeServer { _ in
      isUp.withLock { $0 } ? FakeServer.response(200, Self.answer) : []
    }
    defer { for stop in [node.stop, server.stop] { stop() } }
    let events = EventLog()
    let agent = try Self.agent(node.url, server.url, events) { $0.retries.attemptsMax = .max }
    let work = Computation { try agent.run() }
    events.wait(for: "model gone")
    isUp.withLock { $0 = true }
    for line in ["model back", "q1=x", "q2=x"] { events.wait(for: line) }
    agent.stop()
    try work.value()
    #expect(node.answers.sorted() == ["q1=x", "q2=x"])
  }

  @Test func `retries a submission to a busy node without calling the model again`() throws {
    let attempts = Mutex(0)
    let server = try FakeServer([(200, Self.answer)])
    let node = try FakeServer { request in
      if let response = FakeWork.response(to: request, [FakeWork.Item("q")]) { return response }
      return attempts.withLock { attempts in
        attempts += 1
        return attempts < 3 ? (503, #"{"detail": "busy"}"#) : (201, "{}")
      }
    }
    defer { for stop in [node.stop, server.stop] { stop() } }
    let events = EventLog()
    let agent = try Self.agent(node.url, server.url, events)
    let work = Computation { try agent.run() }
    for line in ["nodes gone", "q=x", "nodes back"] { events.wait(for: line) }
    agent.stop()
    try work.value()
    #expect(server.requests.count == 1)
  }

  /// A debate round, and the lists to which the agent posts in it.
  struct Debate: Sendable {
    var rival = "y"
    var revisions = "[]"
    var reply = ModelAgentTests.answer
    let lists: [String]
  }

  @Test(arguments: [
    Debate(lists: ["revisions", "votes"]), Debate(rival: "x", lists: ["votes"]),
    Debate(revisions: #"[{"agent": "a1", "value": "y"}]"#, lists: ["votes"]),
    Debate(reply: chat("I'm sorry, but I can't."), lists: ["votes"]),
  ]) func `ends a debate round with a vote for its own answer`(debate: Debate) throws {
    let node = try FakeServer { request in
      if let response = FakeWork.response(to: request, [FakeWork.Item("q", round: 1)]) {
        return response
      }
      guard request.method == "GET" else { return (201, "{}") }
      let answers = [("a1", "x"), ("a2", debate.rival)].map {
        #"{"agent": "\#($0)", "value": "\#($1)", "counted": true}"#
      }
      let rounds = #"[{"round": 1, "revisions": \#(debate.revisions)}]"#
      return (200, #"{"answers": [\#(answers.joined(separator: ","))], "rounds": \#(rounds)}"#)
    }
    let server = try FakeServer([(200, debate.reply)])
    defer { for stop in [node.stop, server.stop] { stop() } }
    try Self.agent(node.url, server.url, EventLog()).run(isOnce: true)
    let posts = node.requests.filter { $0.method == "POST" }
    #expect(posts.map(\.path) == debate.lists.map { "/v1/questions/q/\($0)" })
    #expect(posts.last?.body == #"{"answerOf":"a1","round":1}"#)
  }

  @Test func `registers itself if the node does not know it`() throws {
    let node = try FakeNode("q1", isKnown: false)
    let server = try FakeServer([(200, Self.answer)])
    defer { for stop in [node.stop, server.stop] { stop() } }
    let events = EventLog()
    try Self.agent(node.url, server.url, events) {
      $0.registration = AgentRegistration("small", "Asks a model.", "answer")
    }.run(isOnce: true)
    #expect(events.all == ["registered a1", "q1=x"])
    #expect(node.paths.prefix(2) == ["/v1/agents/me", "/v1/agents/register"])
    // An agent without registration settings does not register itself.
    let other = try FakeNode("q1", isKnown: false)
    defer { other.stop() }
    let unregistered = try Self.agent(other.url, server.url, events)
    #expect(throws: APIRefusal(status: 401, kind: "", detail: "unknown token")) {
      try unregistered.run()
    }
  }

  @Test func `stops promptly with a request in flight`() throws {
    let node = try FakeNode("q1")
    let (arrived, release) = (Monitor(false), Monitor(false))
    let server = try FakeServer { _ in
      arrived.update { $0 = true }
      release.wait { $0 ? () : nil }
      return [UInt8]()
    }
    defer { for stop in [node.stop, server.stop] { stop() } }
    let events = EventLog()
    let agent = try Self.agent(node.url, server.url, events)
    let work = Computation { try agent.run() }
    arrived.wait { $0 ? () : nil }
    agent.stop()
    // The agent returns although the server has not responded.
    try work.value()
    release.update { $0 = true }
    #expect(events.all.isEmpty && node.answers.isEmpty)
  }
}
