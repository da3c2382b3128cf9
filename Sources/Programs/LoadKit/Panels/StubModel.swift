internal import HTTPServer
internal import JSONText
package import Platform
internal import ProgramKit

/// A stub LLM server that replies immediately and counts requests. It can delay the replies of one
/// consultation phase.
package final class StubModel: Sendable {
  /// One kind of request of one model.
  package struct Call: Hashable, Sendable {
    package let model: String
    /// The phase of the consultation.
    package let phase: String
  }

  /// The controls and observations.
  package struct State: Sendable {
    /// The phase whose requests are held back.
    package var heldPhase: String?
    /// The number of requests of each kind.
    package var calls: [Call: Int] = [:]
    fileprivate var port: UInt16?
    fileprivate var isStopped = false
  }

  /// The text of every synthesis.
  package static let synthesis = "The merged reply."

  /// The state, shared with the server's thread.
  package let state = Monitor(State())
  /// The base URL.
  package let url: String
  private let server: Computation<Void>

  /// Starts the server on a free port. If `agrees` is false, each model insists on a different
  /// answer.
  package init(agrees: Bool) throws {
    server = Computation { [state] in
      defer { state.update { $0.port = 0 } }
      try Self.serve(state, agrees: agrees)
    }
    let port = state.wait { $0.port }
    if port == 0 { try server.value() }
    url = "http://127.0.0.1:\(port)/v1"
  }

  deinit { state.update { $0.isStopped = true } }

  private static func serve(_ state: Monitor<State>, agrees: Bool) throws {
    var pendingReplies: [(call: Call, reply: JSONValue, responder: HTTPResponder)] = []
    let server = try HTTPServer.listen(HTTPServerConfiguration(), ByteBudget()) {
      request, responder in
      let (call, content) = reply(to: String(decoding: request.body, as: UTF8.self), agrees: agrees)
      state.update { $0.calls[call, default: 0] += 1 }
      let reply: JSONValue = [
        "choices": [["message": ["content": .string(content)], "finish_reason": "stop"]]
      ]
      if responder.park() { pendingReplies.append((call, reply, responder)) }
    }
    defer { server.stop() }
    state.update { [port = server.boundPort] in $0.port = port }
    while !state.value.isStopped {
      let timeout = Int64(min(server.timeoutMilliseconds ?? 20, 20)) * 1_000_000
      _ = System.sockets.wait(server.pollDescriptor, false, timeout)
      server.run()
      let heldPhase = state.value.heldPhase
      for item in pendingReplies where item.call.phase != heldPhase {
        item.responder.respond(.json(item.reply.compact))
      }
      pendingReplies.removeAll { $0.call.phase != heldPhase }
    }
  }

  private static func reply(to text: String, agrees: Bool) -> (Call, content: String) {
    let request = JSONValue(parsing: text)
    let (model, format) = (
      request?["model"]?.string ?? "", request?["response_format"]?["json_schema"]
    )
    let answer = agrees ? "Canberra" : model
    switch format?["name"]?.string {
    case "debate":
      let json: JSONValue = [
        "critique": "It gives no source.", "against": "A", "reply": .string(answer),
        "answer": .string(answer),
      ]
      return (Call(model: model, phase: "debating"), json.compactText)
    case "ballot":
      let scores = (format?["schema"]?["properties"]?.object ?? []).map {
        JSONMember(key: $0.key, value: $0.key == "reasoning" ? "All are equal." : .integer(5))
      }
      return (
        Call(model: model, phase: text.contains(synthesis) ? "reviewing" : "ranking"),
        JSONValue.object(scores).compactText
      )
    case _ where text.contains("otherReplies"):
      return (Call(model: model, phase: "synthesizing"), synthesis)
    default:
      return (Call(model: model, phase: "drafting"), "Final answer: \(answer)")
    }
  }
}
