import Platform
import CommandLineTool
import Configuration
import JSONText
import ProgramKit
import ProgramTestKit
import Synchronization
import Testing

@Suite struct ProgramAgentTests {
  /// Starts a fake node with three questions and an endpoint for answers.
  private static func server(
    refusing refusals: [String: (Int, String)] = [:]
  ) throws -> FakeServer {
    try FakeServer { request in
      let items = [("q1", "first"), ("q2", "second"), ("q3", "third")].map {
        FakeWork.Item($0, text: $1)
      }
      if let response = FakeWork.response(to: request, items) { return response }
      let question = request.path.split(separator: "/")[2]
      return refusals[String(question)] ?? (201, "{}")
    }
  }

  private static func settings(_ server: FakeServer, _ script: String) -> ProgramAgent.Settings {
    var settings = ProgramAgent.Settings(
      QuestionClient.Settings(endpoints: [server.url], token: "secret"),
      program: ["/bin/sh", "-c", script])
    settings.limits.showsErrors = false
    return settings
  }

  @Test func `answers every open question once`() throws {
    let server = try Self.server()
    defer { server.stop() }
    let script = """
      read line
      case "$line" in *second*) echo '{"value": "two"}';; *) echo '{"value": "x"}';; esac
      """
    var answered: [String] = []
    var settings = Self.settings(server, script)
    settings.concurrency = 2
    var agent = ProgramAgent(settings) { event in
      if case .answered(let question, let value) = event { answered.append("\(question)=\(value)") }
    }
    #expect(try agent.runOnce() == 3)
    #expect(answered.sorted() == ["q1=x", "q2=two", "q3=x"])
    let posts = server.requests.filter { $0.method == "POST" }
    #expect(
      posts.map(\.path).sorted()
        == ["q1", "q2", "q3"].map { "/v1/questions/\($0)/answers" })
    #expect(posts.allSatisfy { $0.headers.contains("Authorization: Bearer secret") })
    #expect(Set(posts.compactMap { $0.headers.firstRange(of: "Idempotency-Key: ") }).count == 1)
    #expect(posts.contains { $0.body.contains(#""value":"two""#) })
  }

  @Test func `a program can pass`() throws {
    let server = try Self.server()
    defer { server.stop() }
    var agent = ProgramAgent(Self.settings(server, #"read line; echo '{"pass": true}'"#)) { _ in }
    #expect(try agent.runOnce() == 3)
    let bodies = server.requests.filter { $0.method == "POST" }.map(\.body)
    #expect(bodies == Array(repeating: #"{"pass":true}"#, count: 3))
  }

  /// Runs a script as the respondent of a question whose node refuses the value `maybe`, and
  /// returns the bodies that the agent posts.
  private static func responses(of script: String, type: String = "boolean") throws -> [String] {
    let item = FakeWork.Item("q", fields: #", "respondents": ["a1"], "type": "\#(type)""#)
    let invalid = #"{"type": "/problems/invalid", "detail": "value is neither yes nor no"}"#
    let server = try FakeServer { request in
      FakeWork.response(to: request, [item])
        ?? (request.body.contains("maybe") ? (422, invalid) : (201, "{}"))
    }
    defer { server.stop() }
    var agent = ProgramAgent(settings(server, "read -r line; " + script)) { _ in }
    _ = try agent.runOnce()
    return server.requests.filter { $0.method == "POST" }.map(\.body)
  }

  @Test(arguments: [
    ("exit 3", #"{"failure":"the program exited with status 3"}"#),
    (#"echo '{"failure": "no backup"}'"#, #"{"failure":"no backup"}"#),
    (#"echo '{"pass": true, "reasoning": "Not mine"}'"#, #"{"pass":true,"reasoning":"Not mine"}"#),
  ])
  func `a respondent submits its error, or its reason to pass`(script: String, body: String) throws
  {
    #expect(try Self.responses(of: script) == [body])
  }

  @Test func `an invalid value is retried once, with the error`() throws {
    let learner = #"case "$line" in *rejected*neither*) echo no;; *) echo maybe;; esac"#
    let maybe = #"{"value":"maybe"}"#
    #expect(try Self.responses(of: learner) == [maybe, #"{"value":"no"}"#])
    let failure = #"{"failure":"the program wrote no valid answer: value is neither yes nor no"}"#
    #expect(try Self.responses(of: "echo maybe") == [maybe, maybe, failure])
  }

  @Test func `a structured value is submitted as JSON`() throws {
    let bodies = try Self.responses(of: #"echo '{"value": {"safe": true}}'"#, type: "structured")
    #expect(bodies == [#"{"value":{"safe":true}}"#])
  }

  @Test func `continues after runs that produce no answer`() throws {
    let server = try Self.server()
    defer { server.stop() }
    let script = """
      read line
      case "$line" in *first*) exit 2;; *second*) echo '{value: 1}';; *) echo '{"value":"x"}';; esac
      """
    var faults: [String] = []
    var agent = ProgramAgent(Self.settings(server, script)) { event in
      if case .failed(let question, let fault) = event { faults.append("\(question) \(fault)") }
    }
    #expect(try agent.runOnce() == 1)
    #expect(faults.count == 2)
    #expect(faults.contains("q1 exited with status 2"))
    #expect(
      faults.contains { $0.hasPrefix("q2 wrote no valid answer: the key `value` must be quoted") })
  }

  @Test func `continues after an answer is rejected`() throws {
    let server = try Self.server(refusing: [
      "q1": (409, #"{"type": "/problems/question-closed", "detail": "it is closed"}"#)
    ])
    defer { server.stop() }
    var refused: [String] = []
    var agent = ProgramAgent(Self.settings(server, #"echo '{"value":"x"}'"#)) { event in
      if case .refused(let question, let reason) = event {
        refused.append("\(question): \(reason)")
      }
    }
    #expect(try agent.runOnce() == 2)
    #expect(refused == ["q1: it is closed"])
  }

  @Test func `exits when its token is rejected`() throws {
    let server = try Self.server(refusing: ["q1": (401, #"{"detail": "unknown token"}"#)])
    defer { server.stop() }
    var agent = ProgramAgent(Self.settings(server, #"echo '{"value":"x"}'"#)) { _ in }
    #expect(throws: APIRefusal(status: 401, kind: "", detail: "unknown token")) {
      try agent.run { false }
    }
  }

  @Test func `retries after a server error`() throws {
    let attempts = Mutex(0)
    let server = try FakeServer { request in
      if let response = FakeWork.response(to: request, [FakeWork.Item("q1")]) { return response }
      return attempts.withLock {
        $0 += 1
        return $0 == 1 ? (503, #"{"detail": "busy"}"#) : (201, "{}")
      }
    }
    defer { server.stop() }
    var events: [String] = []
    var settings = Self.settings(server, #"echo '{"value":"x"}'"#)
    settings.pollMilliseconds = 10
    var agent = ProgramAgent(settings) { event in
      switch event {
      case .unreachable(let reason): events.append(reason)
      case .answered(let question, _): events.append(question)
      case .refused, .failed, .ignored: events.append("unexpected")
      }
    }
    try agent.run { events.contains("q1") }
    #expect(events == ["the node returned 503: busy", "q1"])
  }

  @Test func `fails over when a node is down`() throws {
    let stopped = try FakeServer { _ in (200, "{}") }
    stopped.stop()
    let server = try Self.server()
    defer { server.stop() }
    var settings = Self.settings(server, #"echo '{"value":"x"}'"#)
    settings.client.endpoints = [stopped.url, server.url]
    var agent = ProgramAgent(settings) { _ in }
    #expect(try agent.runOnce() == 3)
  }

  @Test func `reports unknown fields once`() throws {
    let server = try Self.server()
    defer { server.stop() }
    var fields: [String] = []
    var agent = ProgramAgent(Self.settings(server, #"echo '{"value":"x","model":"m"}'"#)) { event in
      if case .ignored(let field) = event { fields.append(field) }
    }
    #expect(try agent.runOnce() == 3)
    #expect(fields == ["model"])
  }

  @Test func `votes for its own answer in a debate, without running its program`() throws {
    let server = try FakeServer { request in
      FakeWork.response(to: request, [FakeWork.Item("q1", round: 2)]) ?? (201, "{}")
    }
    defer { server.stop() }
    var eventCount = 0
    var agent = ProgramAgent(Self.settings(server, "exit 1")) { _ in eventCount += 1 }
    #expect(try agent.runOnce() == 0)
    #expect(eventCount == 0)
    let posts = server.requests.filter { $0.method == "POST" }
    #expect(posts.map(\.path) == ["/v1/questions/q1/votes"])
    #expect(posts.map(\.body) == [#"{"answerOf":"a1","round":2}"#])
  }

  @Test func `exits immediately when its program cannot be started`() throws {
    let server = try Self.server()
    defer { server.stop() }
    let directory = try TestDirectory()
    let token = directory.file("token")
    try SecretText.write("secret\n", to: token)
    let script = directory.file("agent.py")
    try Files.create(script, Array("#!/usr/bin/env python3\r\nprint(1)\r\n".utf8), mode: 0o755)
    let plain = directory.file("agent.txt")
    try Files.create(plain, [])
    for (program, reason) in [
      ("no-such-program", "no-such-program was not found in PATH"),
      ("./no-such-program", "no such file: ./no-such-program"),
      (plain, "run: chmod +x \(plain)"), (script, "the first line of \(script) ends with CR LF"),
    ] {
      let (status, _, errors) = Tool.standard { _ in 0 }.transcript(
        "agent", "run", "--api", server.url, "--token-file", token, "--exec", program)
      #expect(status == 1)
      #expect(errors.contains("the program could not be started: "), "\(errors)")
      #expect(errors.contains(reason), "\(errors)")
    }
    #expect(server.requests.isEmpty)
    var settings = Self.settings(server, "")
    settings.program = ["./no-such-program"]
    var agent = ProgramAgent(settings) { _ in }
    #expect(throws: ProgramFault.self) { try agent.run { false } }
  }

  @Test func `runs from the command line`() throws {
    let server = try Self.server()
    defer { server.stop() }
    let directory = try TestDirectory()
    let file = directory.file("token")
    try SecretText.write("secret\n", to: file)
    let (status, _, errors) = Tool.standard { _ in 0 }.transcript(
      "agent", "run", "--api", server.url, "--token-file", file, "--once", "--exec", "/bin/sh",
      "-c", #"echo '{"value": "x"}'"#)
    #expect(status == 0)
    #expect(errors.hasSuffix("3 answers accepted, 0 runs failed\n"), "\(errors)")
  }
}
