import LaneStorage
import AdminSocket
import AgentAPI
import Configuration
import Foundation
import HTTPClient
import HTTPServer
import JSONText
import NodeRuntime
import Platform
import Reactor
import Telemetry
import Testing

/// A node in this process that hosts `main` and `second`.
private final class TwoSwarms: Sendable {
  private struct State {
    var messages: [String] = []
    var mayRepair = false
    var loop: LoopHandle?
    var hasExited = false
  }

  private let state = Monitor(State())
  private let node: Computation<Int32>

  init(directory: String) {
    let logger = Logger(level: .info) { [state] line in
      state.update { $0.messages.append("\(line.message)") }
      // The repairing thread stops here, so that the test decides how long the swarm is closed.
      if "\(line.message)".hasPrefix("restarting to repair") {
        _ = state.wait { $0.mayRepair ? true : nil }
      }
    }
    node = Computation { [state] in
      defer { state.update { $0.hasExited = true } }
      let process = try NodeProcess(
        NodeConfiguration(loading: directory), logger)
      state.update { $0.loop = process.loop.handle }
      return try process.run()
    }
  }

  /// Waits for a log message. Returns false if the node exits or the wait times out first.
  func waitForLog(_ message: String) -> Bool {
    state.wait(nanoseconds: NodeChild.timeoutNanoseconds) { state in
      state.messages.contains(message) ? true : state.hasExited ? false : nil
    } ?? false
  }

  func allowRepair() { state.update { $0.mayRepair = true } }

  /// Stops the node, and returns its exit code.
  func stop() throws -> Int32 {
    allowRepair()
    state.read(\.loop)?.stop()
    return try node.value()
  }
}

@Suite(.waitsForNodes)
struct TwoSwarmsTests {
  /// An agent of one swarm.
  private struct Client {
    let cluster: TestSwarm
    let api: String
    var token: String?

    func send(_ method: String, _ path: String, _ body: String = "") throws -> HTTPClientResponse {
      try cluster.send(method, String(path.dropFirst(3)), at: api, token: token, body)
    }

    func create(_ path: String, _ body: String, field: String) throws -> String {
      let response = try send("POST", "\(path)?consistency=final&timeout=30000", body)
      let text = String(decoding: response.body, as: UTF8.self)
      return try #require(try JSONValue.parse(response.body)[field]?.string, "\(text)")
    }

    mutating func register() throws {
      let agent = #"{"name":"asker","description":"an agent of a test","platform":"custom"}"#
      token = try create("/v1/agents/register", agent, field: "apiKey")
    }

    /// Asks a question, and returns its path.
    func ask(_ text: String) throws -> String {
      "/v1/questions/" + (try create("/v1/questions", #"{"text":"\#(text)"}"#, field: "id"))
    }
  }

  @Test(arguments: [0, 1])
  func `one swarm is repaired while the other and the control plane keep serving`(
    index: Int
  ) throws {
    let cluster = try TestSwarm(voters: 1)
    let directory = cluster.members[0].directory
    cluster.releasePorts()
    var node = TwoSwarms(directory: directory)
    // A failed test has already recorded its cause.
    defer { _ = try? node.stop() }
    try #require(node.waitForLog("the node is up"))
    let clients = try clientsOfBoth(in: cluster)
    let (corrupted, other) = (clients[index], clients[1 - index])
    let question = try corrupted.ask("What will be damaged?")
    #expect(try other.send("GET", question).status == 404)
    // A clean shutdown checkpoints the WALs into the databases.
    #expect(try node.stop() == 0)
    node = TwoSwarms(directory: directory)
    try #require(node.waitForLog("the node is up"))

    try #require(node.waitForLog("the swarm is open"))
    let files = try NodeConfiguration(loading: directory).hosting(named: ["main", "second"][index])
    try RepairTests().flip("What will be damaged?", in: "\(files.swarmDirectory)/main/state.db")
    _ = try AdminClient.call(
      path: "\(directory)/\(NodeConfiguration.adminSocketName)", line: #"{"command":"scrub"}"#)
    try #require(node.waitForLog("restarting to repair the node"))

    #expect(try corrupted.send("GET", question).status == 503)
    #expect(try corrupted.send("POST", "/v1/questions", #"{"text":"Is it closed?"}"#).status == 503)
    #expect(try other.send("GET", other.ask("Does the other one serve?")).status == 200)
    let key = try cluster.send("PUT", "/v1/kv/k", token: cluster.token.text, #"{"value":"v"}"#)
    #expect((200...201).contains(key.status))
    #expect(try cluster.send("GET", "/ready").status == (index == 0 ? 503 : 200))
    #expect(try cluster.send("GET", "/metrics").status == 200)

    // A second process must not take over the closed files.
    let refusal = #expect(throws: OpenStorageError.self) {
      try NodeProcess(NodeConfiguration(loading: directory), .silent)
    }
    #expect(refusal?.directory.hasSuffix("/control") == true)

    node.allowRepair()
    try #require(node.waitForLog("the swarm is open again"))
    let body = try JSONValue.parse(corrupted.send("GET", question).body)
    #expect(body["text"]?.string == "What will be damaged?")
    for client in clients {
      #expect(try client.send("GET", client.ask("What comes after the repair?")).status == 200)
    }
    #expect(try node.stop() == 0)
  }
}

extension TwoSwarmsTests {
  /// Creates the second swarm, and registers an agent in each.
  private func clientsOfBoth(in cluster: TestSwarm) throws -> [Client] {
    try cluster.eventually("the swarm is created") {
      try cluster.send(
        "POST", "/v1/swarms?timeout=30000", token: cluster.token.text,
        #"{"name":"second","open":true}"#
      ).status == 201
    }
    return try ["/v1", "/v1/swarms/second"].map {
      var client = Client(cluster: cluster, api: cluster.api(1) + $0)
      try client.register()
      return client
    }
  }
}
