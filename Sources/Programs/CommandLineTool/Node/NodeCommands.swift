internal import Configuration
internal import JSONText
internal import ProgramKit

/// The commands for one node.
enum NodeCommands {
  /// Returns all node commands; `runNode` is the entry point of `node start`.
  static func all(_ runNode: @escaping Tool.NodeProgram) -> [Subcommand] {
    [
      JoinCommand.command(runNode), start(runNode), HealthCommand.command, TopCommand.command,
      joinToken, SettingsCommand.command,
      ValidatorCommands.list, ValidatorCommands.change, ValidatorCommands.resume,
      AcknowledgeLossCommand.command,
    ]
  }

  private static func start(_ runNode: @escaping Tool.NodeProgram) -> Subcommand {
    Subcommand(
      "node start", group: .node, summary: "Run a node in the foreground",
      details: "SIGTERM or Ctrl-C stops the node gracefully. It logs to standard error.",
      options: [
        .value("dir", letter: "d", "DIR", "node directory"), StartOptions.seedsOption,
        StartOptions.advertiseOption,
      ],
      examples: [
        Subcommand.Example("node start --dir n1", "run the node in n1"),
        Subcommand.Example(
          "node start --dir n1 --seeds node-2:4001,node-3:4001", "after all addresses changed"),
      ]
    ) { arguments, _ in
      runNode(try StartOptions(arguments).load(arguments.required("dir")))
    }
  }

  private static let joinToken = Subcommand(
    "node ticket", group: .node, summary: "Create a join token for a new node",
    details: """
      The token admits one node with node join, and needs no operator key. Use it if the
      members have different operators; member add serves a cluster with one operator.

      Requires the operator token: operator.token in the node or cluster directory. A
      learner replicates all data and serves agents, but does not vote. A voter starts as
      a learner and is promoted once it has caught up, provided there are fewer than
      votersMax (5) voters.
      """,
    options: [
      APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, .output,
      .value(
        "role", "ROLE", choices: ["learner", "voter"],
        "Raft role of the new node (default: learner)"),
      .value("seconds", "N", "lifetime of the join token (default: 3600)"),
    ],
    examples: [
      Subcommand.Example(
        "node ticket --token-file swarm/operator.token", "for a learner, valid for one hour"),
      Subcommand.Example(
        "node ticket --api 192.0.2.1:8001 --token-file n1/operator.token",
        "from another node"),
      Subcommand.Example(
        "node ticket --role voter --token-file swarm/operator.token", "for a voter"),
    ]
  ) { arguments, console in
    let body: JSONValue = [
      "role": .string(arguments.value("role") ?? "learner"),
      "validSeconds": .number(try arguments.integer("seconds", in: 60...604_800, default: 3_600)),
    ]
    let reply = try APIOptions.authorized(arguments).post("/v1/tickets", body)
    // Validates the token before printing it.
    let joinToken = try JoinToken(text: reply["ticket"]?.string ?? "")
    if arguments.wantsJSON {
      console.write(reply)
    } else {
      console.line(joinToken.text)
    }
    return ExitStatus.success
  }
}
