internal import JSONText
internal import ProgramKit

/// The commands that revoke or restore an agent's access.
extension AgentCommands {
  static let access = [
    replaceKey,
    suspension(
      "suspend", "Suspend an agent until it is reinstated", "after its key has leaked",
      isSuspended: true),
    suspension(
      "reinstate", "Reinstate a suspended agent", "its key works again", isSuspended: false),
    revoke,
  ]

  private static let replaceKey = Subcommand(
    "agent replace-key", group: .agent, summary: "Replace the API key of an agent", usage: "[ID]",
    details: """
      Without ID, an agent replaces its own key, and its --token-file is updated unless
      --save names a new file. With ID, the operator replaces that agent's key. The new
      key stays in FILE.new until a node confirms it: after a failure, run the same
      command again.
      """,
    options: common + [
      consistencyOption, .value("save", "FILE", "write the new key to FILE, readable only by you"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example("agent replace-key --token-file first.token", "an agent's own key"),
      Subcommand.Example(
        "agent replace-key $ID --token-file swarm/operator.token --save new.token",
        "for an agent that has lost its key"),
    ]
  ) { arguments, console in
    let agent = try arguments.positional.first.map(wholeAgentID)
    let replacement = try KeyReplacer(agent: agent, arguments)
    let reply = try replacement.run(console)
    return print(reply, ["id"], arguments, console, extra: [("token", "in \(replacement.target)")])
  }

  private static let revoke = Subcommand(
    "agent revoke", group: .agent, summary: "Revoke an agent of a signed swarm for good",
    usage: "ID",
    details: "Requires the admin's key file. The agent leaves the electorate.", options: common,
    positionalMax: 1,
    examples: [.init("agent revoke $ID --signing-key admin.key", "it cannot be undone")]
  ) { arguments, console in
    let agent = try wholeAgentID(arguments.argument(0, "ID"))
    let client = try APIOptions.authorized(arguments)
    console.write(
      arguments, try client.post("/v1/agents/\(agent)/revoke", [:]), "agent \(agent) is revoked\n")
    return ExitStatus.success
  }

  private static func suspension(
    _ name: String, _ summary: String, _ note: String, isSuspended: Bool
  ) -> Subcommand {
    Subcommand(
      "agent \(name)", group: .agent, summary: summary, usage: "ID",
      details: "Requires the operator token.", options: common, positionalMax: 1,
      examples: [
        Subcommand.Example("agent \(name) $ID --token-file swarm/operator.token", note)
      ]
    ) { arguments, console in
      let agent = try wholeAgentID(arguments.argument(0, "ID"))
      let client = try APIOptions.authorized(arguments)
      let reply = try client.send(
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

  static func wholeAgentID(_ text: String) throws -> String {
    try IDPrefix.whole(text, of: "agent", see: "agent list agents")
  }

  static func wholeQuestionID(_ text: String) throws -> String {
    try IDPrefix.whole(text, of: "question", see: "agent list questions")
  }
}
