internal import Configuration
internal import JSONText
internal import ProgramKit

/// The verbs that end what a token may do.
extension AgentVerbs {
  static let access = [
    replaceKey,
    suspension(
      "suspend", "Lock an agent out until it is reinstated", "after its key has leaked",
      isSuspended: true),
    suspension(
      "reinstate", "End the suspension of an agent", "its key works again", isSuspended: false),
  ]

  private static let exampleAgent = "0190c2f4-7d5a-7000-8000-000000000002"

  private static let replaceKey = Verb(
    "agent replace-key", group: .agent, summary: "Replace the API key of an agent", usage: "[ID]",
    details: """
      Without ID an agent replaces its own key, and its --token-file is updated unless
      --save names a new file. With ID the operator replaces that agent's key. The key is
      made here and kept in FILE.new until a node has confirmed it: after a failure, run
      the same command again.
      """,
    options: common + [
      levelOption, .value("save", "FILE", "where to keep the new key, readable by you alone"),
    ], positionalMax: 1,
    examples: [
      Verb.Example("agent replace-key --token-file first.token", "an agent's own key"),
      Verb.Example(
        "agent replace-key \(exampleAgent) --token-file swarm/operator.token --save new.token",
        "for an agent that has lost its key"),
    ]
  ) { arguments, console in
    let agent = try arguments.positional.first.map(agentID)
    let replacement = try KeyReplacer(agent: agent, arguments)
    let reply = try replacement.run(console)
    return print(reply, ["id"], arguments, console, more: [("token", "in \(replacement.target)")])
  }

  private static func suspension(
    _ word: String, _ summary: String, _ note: String, isSuspended: Bool
  ) -> Verb {
    Verb(
      "agent \(word)", group: .agent, summary: summary, usage: "ID",
      details: "Takes the operator's token.", options: common, positionalMax: 1,
      examples: [
        Verb.Example("agent \(word) \(exampleAgent) --token-file swarm/operator.token", note)
      ]
    ) { arguments, console in
      let agent = try agentID(try arguments.argument(0, "the agent's ID"))
      let reply = try APIOptions.authorized(arguments).send(
        "PUT", "/v1/agents/\(agent)/suspension", ["suspended": .bool(isSuspended)],
        key: APIClient.freshKey())
      if arguments.wantsJSON {
        console.write(reply)
      } else {
        console.line("agent \(agent) is \(isSuspended ? "suspended" : "reinstated")")
      }
      return ExitStatus.success
    }
  }

  /// Checks an id, which becomes a part of a path.
  private static func agentID(_ text: String) throws -> String {
    guard !text.isEmpty, text.allSatisfy({ $0.isASCII && ($0.isHexDigit || $0 == "-") }) else {
      throw UsageError("'\(text)' is no id of an agent: see agent list agents")
    }
    return text.lowercased()
  }
}
