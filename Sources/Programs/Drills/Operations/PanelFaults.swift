internal import HTTPClient
internal import JSONText
internal import LoadKit
internal import Platform
internal import Primitives
internal import ProgramKit

/// The part of `drill operations` that kills the asker's node, and then a member, in every phase of
/// a chat completion. The asker retries as OpenAI's SDKs do.
struct PanelFaults {
  private static let phases = ["drafting", "debating", "ranking", "synthesizing", "reviewing"]
  private static let timeoutMilliseconds = 60_000

  private let driver: DrillOperator
  private let panel: StubPanel
  private let nodes: [OperationsClients.Member]

  init(_ driver: DrillOperator) throws {
    self.driver = driver
    nodes = driver.clients.members.value
    panel = try StubPanel(
      members: 3, agrees: false, at: nodes.map(\.endpoint), in: driver.context.directory,
      driver.context.launcher)
  }

  func run() throws {
    for (index, phase) in Self.phases.enumerated() {
      try complete(killingIn: phase, "a node", through: index) { _ in
        let node = nodes[index % nodes.count].node
        try driver.crash(node)
        try driver.cluster.start([node + 1])
        return nil
      }
      try complete(killingIn: phase, "a member", through: index) { call in
        panel.kill(call.model)
        try panel.start(call.model)
        return call
      }
    }
    try checkAdaptive()
    panel.members.dropFirst().forEach(panel.kill)
    let reply = try ask("Who is left?", through: 0, seconds: 1).value()
    guard reply["error"]?["code"] == "too_few_answers" else {
      throw WorkFailure("with a majority of the members dead, the reply is \(reply.compactText)")
    }
  }

  /// Teaches the panel that its last member is right. After a node's crash that member must win
  /// although another is dead, and a consultation that would wait for the dead one is cancelled.
  private func checkAdaptive() throws {
    driver.context.console.error("panel: learning, hedging and cancellation")
    let client = APIClient(
      endpoints: nodes.map(\.endpoint), token: panel.key, retryPolicy: .faultTolerant)
    func open(_ options: JSONValue) throws -> String {
      let request = options.merging([
        "text": "Who is right?", "decide": "adaptive", "seconds": .number(3_600),
      ])
      return "/v1/consultations/"
        + (try client.send("POST", "/v1/consultations", request, key: APIClient.freshKey()).id(
          of: "the consultation"))
    }
    func expect(_ path: String, _ field: String, _ value: String) throws {
      try driver.retry("\(field) of \(path) to be \(value)") {
        let view = try client.get(path + "?waitMilliseconds=1000")
        guard view[field]?.string == value else { throw WorkFailure(view.compactText) }
      }
    }
    let sample = try open(["askEveryone": .bool(true)])
    try expect(sample, "author", panel.members[0])
    _ = try client.send("PUT", sample + "/truth", ["value": .string(panel.members[2])])
    try driver.cluster.kill(nodes[0].node + 1)
    try driver.cluster.start([nodes[0].node + 1])
    panel.kill(panel.members[0])
    try expect(open(["graceSeconds": .number(1)]), "author", panel.members[2])
    let waiting = try open([:])
    _ = try client.send("POST", waiting + "/cancel")
    try expect(waiting, "cause", "cancelled")
    try panel.start(panel.members[0])
  }

  /// Calls `kill` while a model is in `phase`. `kill` returns the call whose reply was lost, if
  /// any; only that call may be repeated.
  private func complete(
    killingIn phase: String, _ victim: String, through node: Int,
    _ kill: (StubModel.Call) throws -> StubModel.Call?
  ) throws {
    let (name, state) = ("\(victim) killed while \(phase)", panel.model.state)
    driver.context.console.error("panel: \(name)")
    state.update { ($0.heldPhase, $0.calls) = (phase, [:]) }
    let request = ask("What happens with \(name)?", through: node, seconds: 120)
    let blockedCall = try driver.retry("a model to be \(phase)") {
      guard let call = state.value.calls.keys.first(where: { $0.phase == phase }) else {
        throw WorkFailure(request.isDone ? try request.value().compactText : "none is")
      }
      return call
    }
    let lostCall = try kill(blockedCall)
    state.update { $0.heldPhase = nil }
    try driver.context.signals.wait(
      for: "the reply with \(name)", milliseconds: Self.timeoutMilliseconds
    ) { request.isDone }
    let reply = try request.value()
    guard reply["choices"]?.array?.first?["message"]?["content"]?.string == StubModel.synthesis
    else {
      throw WorkFailure("with \(name), the reply is \(reply.compactText)")
    }
    for member in nodes { try driver.waitUntilReady(member.node) }
    for (call, count) in state.value.calls where count > (call == lostCall ? 2 : 1) {
      throw WorkFailure("with \(name), \(call.model) was asked \(count) times for \(call.phase)")
    }
  }

  private func ask(_ text: String, through startNode: Int, seconds: Int) -> Computation<JSONValue> {
    let body: JSONValue = [
      "model": .string(StubPanel.name + ":synthesize"),
      "messages": [["role": "user", "content": .string(text)]],
      "swarm": ["rounds": .number(1), "seconds": .number(seconds)],
    ]
    return Computation { [nodes, key = panel.key] in
      var (backoff, attempt) = (Backoff(milliseconds: Self.timeoutMilliseconds), 0)
      repeat {
        let headers = [
          HTTPField("Authorization", "Bearer \(key)"),
          HTTPField("Content-Type", "application/json"),
          HTTPField("X-Stainless-Retry-Count", "\(attempt)"),
        ]
        // Retry if the node is down.
        let response = try? HTTPConnection().send(
          method: "POST",
          url: nodes[(startNode + attempt) % nodes.count].endpoint + "/v1/chat/completions",
          headers: headers, body: body.compact, timeoutMilliseconds: Self.timeoutMilliseconds)
        if let response, response.status < 500 || response.header("X-Should-Retry") == "false" {
          return try JSONValue.parse(response.body)
        }
        attempt += 1
      } while backoff.wait()
      throw WorkFailure("no node completed \"\(text)\"")
    }
  }
}
