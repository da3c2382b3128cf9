internal import JSONText
internal import ProgramKit

/// The commands with which the operator erases data.
enum EraseCommands {
  static let all = [question, agent]

  private static let question = Subcommand(
    "erase question", group: .backup, summary: "Erase a settled question and its answers",
    usage: "ID",
    details: """
      Removes it from all nodes at once, and from the sinks when their exporters get the
      notice. Prints the time by which its texts have left the files. Track records stay.
      Requires the operator token.
      """,
    options: AgentCommands.common, positionalMax: 1, examples: [example("question")]
  ) { arguments, console in
    let id = try AgentCommands.wholeQuestionID(arguments.argument(0, "ID"))
    let reply = try APIOptions.authorized(arguments).send(
      "DELETE", "/v1/questions/\(id)", key: APIClient.freshKey())
    if arguments.wantsJSON {
      console.write(reply)
    } else {
      console.line("erased question \(id)")
      console.line(try outlook(reply))
    }
    return ExitStatus.success
  }

  private static let agent = Subcommand(
    "erase agent", group: .backup, summary: "Erase an agent's profile, memories and texts",
    usage: "ID",
    details: """
      Its key stops working. Its answers to settled questions lose their texts, and still
      count. Exits with 1 if it has answers to open questions: run it again when those
      are settled, and after any failure. Requires the operator token.
      """,
    options: AgentCommands.common, positionalMax: 1, examples: [example("agent")]
  ) { arguments, console in
    let id = try AgentCommands.wholeAgentID(arguments.argument(0, "ID"))
    let client = try APIOptions.authorized(arguments)
    var (replies, query): ([JSONValue], String?) = ([], "")
    while let after = query {
      replies.append(
        try client.send("DELETE", "/v1/agents/\(id)\(after)", key: APIClient.freshKey()))
      query = replies.last?["next"]?.string.map { "?after=\(APIClient.escaped($0))" }
    }
    func sum(_ name: String) -> Int64 { replies.reduce(0) { $0 + ($1[name]?.integer ?? 0) } }
    if arguments.wantsJSON {
      let counts = ["memories", "texts", "open"].map {
        JSONMember(key: $0, value: .integer(sum($0)))
      }
      let report = (replies.last?.object ?? []).filter { reportFields.contains($0.key) }
      console.write(.object([JSONMember(key: "id", value: .string(id))] + counts + report))
    } else {
      console.line("erased agent \(id); memories: \(sum("memories")), texts: \(sum("texts"))")
      console.line(try outlook(replies.last ?? [:]))
    }
    guard sum("open") == 0 else {
      throw WorkFailure(
        "texts left in open questions: \(sum("open")); run this again when they settle")
    }
    return ExitStatus.success
  }

  private static let reportFields = ["sinksOnly", "filesCleanBy"]

  /// Says what happens to the copies that remain.
  private static func outlook(_ reply: JSONValue) throws -> String {
    if reply["sinksOnly"]?.bool ?? false {
      return "this restored swarm does not have that ID; the sinks erase what they have of it"
    }
    let time: String = try ResponseDecoder(reply, to: "the erasure").field("filesCleanBy")
    return "the texts leave the node's files and new backups by \(time),"
      + " unless an absent member holds the history"
  }

  private static func example(_ kind: String) -> Subcommand.Example {
    Subcommand.Example("erase \(kind) $ID --token-file swarm/operator.token", "it cannot be undone")
  }
}
