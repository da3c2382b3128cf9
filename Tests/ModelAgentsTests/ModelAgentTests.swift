import JSONText
import ModelAgents
import Platform
import ProgramKit
import ProgramTestKit
import Synchronization
import Testing

/// A node with some open questions, which closes those that are answered.
final class FakeNode: Sendable {
  private let server: FakeServer

  /// The answers it took, as `question=value`.
  var answers: [String] {
    server.requests.filter { $0.path.contains("/answers?") }.map { request in
      let value = (try? JSONValue.parse(Array(request.body.utf8)))?["value"]?.string
      return "\(request.path.split(separator: "/")[2])=\(value ?? "")"
    }
  }
  /// What was asked of it, without what agents look for.
  var paths: [String] { server.requests.map(\.path).filter { !$0.contains("phase=") } }
  var url: String { server.url }

  /// Opens a port; an agent that is not known must register.
  init(_ questions: String..., isKnown: Bool = true) throws {
    let open = Mutex(questions)
    let known = Mutex(isKnown)
    server = try FakeServer { request in
      if request.path.hasPrefix("/v1/agents/register") {
        known.withLock { $0 = true }
        return (201, #"{"id": "a1"}"#)
      }
      guard known.withLock({ $0 }) else { return (401, #"{"detail": "unknown token"}"#) }
      if request.path == "/v1/agents/me" { return (200, #"{"id": "a1"}"#) }
      if request.method == "GET" {
        let texts = open.withLock { $0 }.map { #"{"id": "\#($0)", "text": "What is \#($0)?"}"# }
        return (200, #"{"questions": [\#(texts.joined(separator: ","))]}"#)
      }
      let question = request.path.split(separator: "/")[2]
      open.withLock { open in open.removeAll { $0 == question } }
      return (201, "{}")
    }
  }

  func stop() { server.stop() }
}

/// What an agent tells, to be waited for.
final class Telling: Sendable {
  private let lines = Monitor<[String]>([])

  var all: [String] { lines.value }

  func tell(_ event: ModelAgent.Event) {
    let line =
      switch event {
      case .registered(let id): "registered \(id)"
      case .answered(let question, let answer): "\(question)=\(answer.displayText)"
      case .refused(let question, let reason): "\(question) refused: \(reason)"
      case .failed(let question, let fault): "\(question) failed: \(fault)"
      case .contributed(let question, let phase): "\(question) \(phase)"
      case .memoryFailed(let reason): "memory failed: \(reason)"
      case .modelGone: "model gone"
      case .modelRests: "model rests"
      case .modelBack: "model back"
      case .nodesGone: "nodes gone"
      case .nodesBack: "nodes back"
      }
    lines.update { $0.append(line) }
  }

  /// Waits until something was told.
  func wait(for line: String) { lines.wait { $0.contains(line) ? () : nil } }
}

@Suite struct `A model as an agent` {
  private static let answer = chat(#"{"answer": "x"}"#)

  private static func agent(
    _ node: String, _ model: String, _ telling: Telling,
    change: (inout ModelAgent.Settings) -> Void = { _ in }
  ) throws -> ModelAgent {
    let address = try #require(ChatAddress(model))
    // Pauses are as short as can be: nothing here depends on them.
    let pauses = RetryPlan(pauseMilliseconds: 1, pauseMillisecondsMax: 2)
    var settings = ModelAgent.Settings(
      name: "small", desk: .init(endpoints: [node], token: "secret"),
      model: ChatModel(.init(address: address, model: "small")), gate: ModelGate(pauses: pauses))
    settings.retries = pauses
    settings.pollMilliseconds = 10
    change(&settings)
    return ModelAgent(settings) { telling.tell($0) }
  }

  @Test(arguments: [1, 3]) func `answers what is open`(concurrency: Int) throws {
    let node = try FakeNode("q1", "q2", "q3")
    let server = try FakeServer([(200, Self.answer)])
    defer { for stop in [node.stop, server.stop] { stop() } }
    let telling = Telling()
    try Self.agent(node.url, server.url, telling) { $0.concurrency = concurrency }.run(isOnce: true)
    #expect(node.answers.sorted() == ["q1=x", "q2=x", "q3=x"])
    #expect(telling.all.sorted() == ["q1=x", "q2=x", "q3=x"])
    #expect(server.requests.count == 3)
  }

  @Test func `sends nothing that it cannot read, and tells why`() throws {
    let node = try FakeNode("q1", "q2")
    let server = try FakeServer([(200, chat("I'm sorry, but I can't.")), (200, Self.answer)])
    defer { for stop in [node.stop, server.stop] { stop() } }
    let telling = Telling()
    try Self.agent(node.url, server.url, telling).run(isOnce: true)
    #expect(node.answers == ["q2=x"])
    #expect(telling.all == ["q1 failed: the reply contains no answer", "q2=x"])
  }

  @Test func `asks again for what may pass, and only for that`() throws {
    let node = try FakeNode("q1")
    let server = try FakeServer([(500, ""), (200, "{"), (503, ""), (200, Self.answer)])
    defer { for stop in [node.stop, server.stop] { stop() } }
    let telling = Telling()
    try Self.agent(node.url, server.url, telling).run(isOnce: true)
    #expect(node.answers == ["q1=x"])
    let other = try FakeNode("q1")
    let strict = try FakeServer([(400, #"{"error": "no"}"#), (200, Self.answer)])
    defer { for stop in [other.stop, strict.stop] { stop() } }
    let refused = Telling()
    try Self.agent(other.url, strict.url, refused).run(isOnce: true)
    #expect(refused.all == ["q1 failed: the server returned 400: no"])
    #expect(strict.requests.count == 1 && other.answers.isEmpty)
  }

  @Test func `does not wait for a model that is not there, when it answers once`() throws {
    let node = try FakeNode("q1")
    let server = try FakeServer([(404, #"{"error": "model 'small' not found"}"#)])
    defer { for stop in [node.stop, server.stop] { stop() } }
    let telling = Telling()
    #expect(throws: WorkFailure.self) {
      try Self.agent(node.url, server.url, telling).run(isOnce: true)
    }
    #expect(telling.all == ["model gone"] && server.requests.count == 1)
  }

  @Test func `goes on by itself when its model is back`() throws {
    let node = try FakeNode("q1", "q2")
    let isThere = Mutex(false)
    let server = try FakeServer { _ in
      isThere.withLock { $0 } ? FakeServer.response(200, Self.answer) : []
    }
    defer { for stop in [node.stop, server.stop] { stop() } }
    let telling = Telling()
    let agent = try Self.agent(node.url, server.url, telling) { $0.retries.triesMax = .max }
    let work = Computation { try agent.run() }
    telling.wait(for: "model gone")
    isThere.withLock { $0 = true }
    for line in ["model back", "q1=x", "q2=x"] { telling.wait(for: line) }
    agent.stop()
    try work.value()
    #expect(node.answers.sorted() == ["q1=x", "q2=x"])
  }

  @Test func `keeps an answer for a node that cannot take it`() throws {
    let tries = Mutex(0)
    let server = try FakeServer([(200, Self.answer)])
    let node = try FakeServer { request in
      guard request.method == "POST" else {
        return (200, #"{"questions": [{"id": "q", "text": "?"}]}"#)
      }
      return tries.withLock { tries in
        tries += 1
        return tries < 3 ? (503, #"{"detail": "busy"}"#) : (201, "{}")
      }
    }
    defer { for stop in [node.stop, server.stop] { stop() } }
    let telling = Telling()
    let agent = try Self.agent(node.url, server.url, telling)
    let work = Computation { try agent.run() }
    for line in ["nodes gone", "q=x", "nodes back"] { telling.wait(for: line) }
    agent.stop()
    try work.value()
    #expect(server.requests.count == 1)
  }

  @Test func `registers itself where it is not known`() throws {
    let node = try FakeNode("q1", isKnown: false)
    let server = try FakeServer([(200, Self.answer)])
    defer { for stop in [node.stop, server.stop] { stop() } }
    let telling = Telling()
    try Self.agent(node.url, server.url, telling) {
      $0.registration = AgentRegistration("small", "Asks a model.", "answer")
    }.run(isOnce: true)
    #expect(telling.all == ["registered a1", "q1=x"])
    #expect(node.paths.prefix(2) == ["/v1/agents/me", "/v1/agents/register?consistency=local"])
    // Somebody else's agent is not registered anew.
    let other = try FakeNode("q1", isKnown: false)
    defer { other.stop() }
    let stranger = try Self.agent(other.url, server.url, telling)
    #expect(throws: APIRefusal(status: 401, kind: "", detail: "unknown token")) {
      try stranger.run()
    }
  }

  @Test func `ends soon when it is stopped in the middle of a request`() throws {
    let node = try FakeNode("q1")
    let (arrived, end) = (Monitor(false), Monitor(false))
    let server = try FakeServer { _ in
      arrived.update { $0 = true }
      end.wait { $0 ? () : nil }
      return [UInt8]()
    }
    defer { for stop in [node.stop, server.stop] { stop() } }
    let telling = Telling()
    let agent = try Self.agent(node.url, server.url, telling)
    let work = Computation { try agent.run() }
    arrived.wait { $0 ? () : nil }
    agent.stop()
    // It returns although the server has not answered.
    try work.value()
    end.update { $0 = true }
    #expect(telling.all.isEmpty && node.answers.isEmpty)
  }
}
