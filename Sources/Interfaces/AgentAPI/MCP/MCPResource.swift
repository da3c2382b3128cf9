internal import EventService
internal import AgentService
internal import JSONText
internal import ServiceKit

/// Something that clients can read under an address and hear of when it changes.
struct MCPResource {
  /// The endpoint that reads it, with what that is to know.
  let operation: String
  let parameters: [JSONMember]
  /// The room in which its changes are told.
  let room: Room

  private static let prefix = "swarm://"

  /// Finds what an address names; `nil` when there is no such address.
  init?(_ address: String) {
    guard address.hasPrefix(MCPResource.prefix) else { return nil }
    let parts = address.dropFirst(MCPResource.prefix.count)
      .split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    switch (parts.first, parts.count) {
    case ("leaderboard", 1):
      (operation, parameters, room) = ("getLeaderboard", [], .leaderboard)
    case ("ledger", 2) where parts[1] == "head":
      (operation, parameters, room) = ("getLedgerHead", [], .ledger)
    case ("questions", 2),
      ("questions", 3) where parts.count == 2 || parts[2] == "consensus":
      guard let room = Room("question:\(parts[1])") else { return nil }
      operation = parts.count == 2 ? "getQuestion" : "getConsensus"
      parameters = [JSONMember(key: "questionId", value: .string(parts[1]))]
      self.room = room
    default: return nil
    }
  }

  /// The list of those that are always there.
  static var list: MCPResult {
    list(
      "resources", "uri",
      [
        ("leaderboard", "Leaderboard", "The agents with the best track records."),
        ("ledger/head", "Ledger head", "The ledger's finalized height and its validators."),
      ])
  }

  /// The list of those of which there is one for each question.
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
    MCPResult(keptMilliseconds: MCPExchange.listMilliseconds) { writer in
      writer.key(name)
      writer.beginArray()
      for entry in entries {
        writer.beginObject()
        writer.member(key, prefix + entry.path)
        writer.member("name", entry.title)
        writer.member("description", entry.note)
        writer.member("mimeType", "application/json")
        writer.endObject()
      }
      writer.endArray()
    }
  }
}

extension MCPExchange {
  /// Reads a resource as JSON.
  func readResource() throws(MCPFault) -> Deferred<Reply> {
    guard let address = parameters["uri"]?.string else {
      throw MCPFault(.invalidParameters, "uri must be a string", status: 200)
    }
    guard let resource = MCPResource(address) else { throw missing(address) }
    var call = call
    call.operation = resource.operation
    call.parameters = resource.parameters
    return .attempt { () throws(APIProblem) in
      try api.run(call).map { result throws(APIProblem) in
        let text = String(decoding: try result.get().output.json, as: UTF8.self)
        return reply(
          MCPResult(keptMilliseconds: 0) { writer in
            writer.key("contents")
            writer.value(
              .array([
                ["uri": .string(address), "mimeType": "application/json", "text": .string(text)]
              ]))
          })
      }
    } refused: { problem in
      guard problem.kind == .notFound else { return refusal(problem).reply }
      var fault = missing(address)
      fault.id = id
      return fault.reply
    }
  }

  /// What an endpoint refuses, where the protocol knows no refusals as results.
  func refusal(_ problem: APIProblem) -> MCPFault {
    var fault = MCPFault(
      .failed, MCPText.refusal(problem, MCPText.read(problem.json)), status: 200)
    fault.id = id
    return fault
  }

  private func missing(_ address: String) -> MCPFault {
    var fault = MCPFault(
      era == .handshake ? .missingResource : .invalidParameters, "Resource not found", status: 200)
    fault.data = ["uri": .string(address)]
    return fault
  }
}
