internal import EventService
internal import QuestionService
internal import Primitives
internal import AgentService
internal import JSONText
internal import ServiceKit

extension MCPExchange {
  /// Runs a tool. An API problem is returned as a tool result, not as a protocol error.
  func callTool() throws(MCPError) -> Deferred<Reply> {
    let name = parameters["name"]?.string ?? ""
    guard let tool = MCPTool.all.first(where: { $0.name == name }) else {
      throw MCPError(.invalidParameters, "Unknown tool: \(name.prefix(80))", status: 200)
    }
    let rawArguments = parameters["arguments"] ?? .null
    guard let arguments = (rawArguments.isNull ? [] : rawArguments.object).map(tool.normalized)
    else {
      throw MCPError(.invalidParameters, "arguments must be an object", status: 200)
    }
    return .attempt { () throws(APIProblem) in
      switch tool.implementation {
      case .endpoints:
        return try api.run(try tool.call(arguments, from: call)).map { reply(tool.result($0)) }
      case .longPoll(_, let wait):
        let timeout = try MCPOutcomeWait.timeout(in: arguments, by: wait)
        let withTimeout = JSONValue.object(arguments).merging([
          wait.name: nil, "waitMilliseconds": .number(timeout.nanoseconds / 1_000_000),
        ])
        return try api.run(try tool.call(withTimeout.object ?? [], from: call)).map {
          reply(tool.result($0))
        }
      case .outcome: return try awaitOutcome(arguments, tool)
      case .decision: return try MCPDecision(arguments, api, from: call).run().map { reply($0) }
      case .events: return try collectEvents(arguments, tool)
      }
    } onProblem: {
      reply(.refusal($0))
    }
  }

  // MARK: Waiting for an outcome

  private func awaitOutcome(
    _ arguments: [JSONMember], _ tool: MCPTool
  ) throws(APIProblem) -> Deferred<Reply> {
    let timeout = try MCPOutcomeWait.timeout(in: arguments)
    let waitNames = [MCPOutcomeWait.rule.name, "waitMilliseconds"]
    let consensus = try tool.call(arguments.filter { !waitNames.contains($0.key) }, from: call)
    let wait = MCPOutcomeWait(api, consensus, for: timeout)
    if let token = progressToken, acceptsStream { return .now(stream(wait, token, tool)) }
    return .later { done in
      wait.begin(report: nil) { done(.success(reply(outcome($0, tool)))) }
    }
  }

  /// The client's token for progress notifications; `nil` if it wants none.
  private var progressToken: JSONValue? {
    let token = parameters["_meta"]?["progressToken"]
    return token?.string != nil || token?.integer != nil ? token : nil
  }

  private func outcome(_ end: Result<ConsensusView, APIProblem>, _ tool: MCPTool) -> MCPResult {
    switch end {
    case .success(let view) where view.isSettled: tool.result(view.json)
    case .success(let view):
      tool.result(
        view.json,
        preface: "The question is not settled yet. Call await_outcome again to keep waiting.")
    case .failure(let problem): .refusal(problem)
    }
  }

  private func stream(_ wait: MCPOutcomeWait, _ token: JSONValue, _ tool: MCPTool) -> Reply {
    .stream(contentType: WatchHub.mediaType) { sink in
      sink.onClosed = { _ in wait.cancel() }
      let report = { (answers: Int64, required: Int64) in
        let notification: JSONValue = [
          "jsonrpc": "2.0", "method": "notifications/progress",
          "params": [
            "progressToken": token, "progress": .integer(answers),
            "total": .integer(max(answers, required)),
            "message": .string("\(answers) of \(required) answers"),
          ],
        ]
        sink.write(MCPExchange.event(notification.compact))
      }
      wait.begin(report: report) { end in
        sink.write(MCPExchange.event(message(outcome(end, tool))))
        sink.close()
      }
    }
  }

  // MARK: Events

  private func collectEvents(
    _ arguments: [JSONMember], _ tool: MCPTool
  ) throws(APIProblem) -> Deferred<Reply> {
    let options = try MCPEventCollector.Options(arguments)
    try MCPTimer.checkCapacity(api.service.backend.requestWaits)
    let hasAgentTopic = options.topics.contains { if case .agent = $0 { true } else { false } }
    return try api.service.access.identify(
      call.requireToken, for: hasAgentTopic ? .agentOrOperator : .open
    )
    .then {
      credentials in
      let collector = MCPEventCollector(api.service, options, by: credentials)
      return .later { done in
        collector.begin { end in
          switch end {
          case .success(let json):
            let refusal = api.service.access.refusal(of: credentials)
            done(.success(reply(refusal.map { .refusal($0) } ?? tool.result(json))))
          case .failure(let problem): done(.success(reply(.refusal(problem))))
          }
        }
      }
    }
  }
}
