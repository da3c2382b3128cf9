internal import EventService
internal import AgentService
internal import JSONText
internal import ServiceKit

/// An MCP resource, which clients can read and subscribe to by URI.
struct MCPResource {
  /// The endpoint that reads it, and its parameters.
  let operation: String
  let parameters: [JSONMember]
  /// The topic that carries its changes.
  let topic: Topic

  private static let prefix = "swarm://"

  /// Parses a resource URI; `nil` if it is unknown.
  init?(_ uri: String) {
    guard uri.hasPrefix(MCPResource.prefix) else { return nil }
    let parts = uri.dropFirst(MCPResource.prefix.count)
      .split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    switch (parts.first, parts.count) {
    case ("leaderboard", 1):
      operation = "getLeaderboard"
      parameters = []
      topic = .leaderboard
    case ("ledger", 2) where parts[1] == "head":
      operation = "getLedgerHead"
      parameters = []
      topic = .ledger
    case ("questions", 2),
      ("questions", 3) where parts.count == 2 || parts[2] == "consensus":
      guard let topic = Topic("question:\(parts[1])") else { return nil }
      operation = parts.count == 2 ? "getQuestion" : "getConsensus"
      parameters = [JSONMember(key: "questionId", value: .string(parts[1]))]
      self.topic = topic
    default: return nil
    }
  }

  /// The static resources.
  static var list: MCPResult {
    list(
      "resources", "uri",
      [
        ("leaderboard", "Leaderboard", "The agents with the best track records."),
        ("ledger/head", "Ledger head", "The ledger's finalized height and its validators."),
      ])
  }

  /// The per-question resource templates.
  static var templates: MCPResult {
    list(
      "resourceTemplates", "uriTemplate",
      [
        ("questions/{id}", "Question", "A question and its current state."),
        ("questions/{id}/consensus", "Consensus", "A question's tentative or final outcome."),
      ])
  }

  private static func list(
    _ name: String, _ key: String, _ entries: [(path: String, title: String, note: String)]
  ) -> MCPResult {
    MCPResult(ttlMilliseconds: MCPExchange.listMilliseconds) { writer in
      writer.key(name)
      writer.beginArray()
      for entry in entries {
        writer.beginObject()
        writer.writeField(key, prefix + entry.path)
        writer.writeField("name", entry.title)
        writer.writeField("description", entry.note)
        writer.writeField("mimeType", "application/json")
        writer.endObject()
      }
      writer.endArray()
    }
  }
}

extension MCPExchange {
  /// Reads a resource as JSON.
  func readResource() throws(MCPError) -> Deferred<Reply> {
    guard let uri = parameters["uri"]?.string else {
      throw MCPError(.invalidParameters, "uri must be a string", status: 200)
    }
    guard let resource = MCPResource(uri) else { throw missing(uri) }
    var call = call
    call.operation = resource.operation
    call.parameters = resource.parameters
    return .attempt { () throws(APIProblem) in
      try api.run(call).map { result throws(APIProblem) in
        let text = String(decoding: try result.get().output.json, as: UTF8.self)
        return reply(
          MCPResult(ttlMilliseconds: 0) { writer in
            writer.key("contents")
            writer.value(
              .array([
                ["uri": .string(uri), "mimeType": "application/json", "text": .string(text)]
              ]))
          })
      }
    } onProblem: { problem in
      guard problem.kind == .notFound else { return refusal(problem).reply }
      var failure = missing(uri)
      failure.id = id
      return failure.reply
    }
  }

  /// Converts a problem to a JSON-RPC error, for methods that have no error results.
  func refusal(_ problem: APIProblem) -> MCPError {
    var failure = MCPError(
      .failed, MCPText.refusal(problem, MCPText.read(problem.json)), status: 200)
    failure.id = id
    return failure
  }

  private func missing(_ uri: String) -> MCPError {
    var failure = MCPError(
      era == .handshake ? .missingResource : .invalidParameters, "Resource not found", status: 200)
    failure.data = ["uri": .string(uri)]
    return failure
  }
}
