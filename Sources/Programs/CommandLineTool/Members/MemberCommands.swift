internal import Configuration
internal import JSONText
internal import Primitives
internal import ProgramKit

/// The commands for cluster membership.
enum MemberCommands {
  static let all = [list] + InviteCommands.all + MemberChangeCommands.all + [remove]

  private static let list = Subcommand(
    "member list", group: .node, summary: "List the members of the cluster",
    details: """
      ROLE is the Raft role. STATE is what the responding node's failure detector reports:
      alive, suspect, down, left, removed or unknown.
      """,
    options: ControlTarget.options,
    examples: [
      Subcommand.Example("member list", "the cluster in ./swarm"),
      Subcommand.Example("member list --api 192.0.2.1:8001 -o json", "with complete ids"),
    ]
  ) { arguments, console in
    let target = try ControlTarget(arguments)
    let reply = try target.client().read("/v1/members")
    if arguments.wantsJSON {
      console.write(reply.json)
      return ExitStatus.success
    }
    let members: [MemberView] = try reply.field("members")
    let names = NodeNames(members: members, local: target.localNodes)
    let rows = members.map { (name: names[$0.id], member: $0) }
      .sorted { NodeNames.precedes($0.name, $1.name) }
    console.write(columns.table(of: rows).text(console))
    return ExitStatus.success
  }

  private static let columns: [ReportField<(name: String, member: MemberView)>] = [
    ReportField("name", "NODE", .left) { .text(ScreenText.sanitized($0.name)) },
    ReportField("node", "ID", .left) { .text(String($0.member.id.prefix(8))) },
    ReportField("role", "ROLE", .left) { .text(role(of: $0.member)) },
    ReportField("state", "STATE", .left) {
      .text($0.member.state, ClusterReport.color(ofState: $0.member.state))
    },
    ReportField("apiAddress", "API", .left) {
      .text(AgentList.cell(.string($0.member.apiAddress)))
    },
    ReportField("transportAddress", "PEER ADDRESS", .left) {
      .text(AgentList.cell(.string($0.member.transportAddress)))
    },
  ]

  private static func role(of member: MemberView) -> String {
    if member.isRemoved { return "removed" }
    if member.isLeader { return "leader" }
    if member.votes { return "voter" }
    return member.role == .edge ? "edge" : "learner"
  }

  private static func isValidator(_ id: String, _ client: APIClient) throws -> Bool {
    // A node that cannot list the validators must not block a removal.
    guard let reply = try? client.read(ValidatorCommands.path) else { return false }
    return try ValidatorsView(from: reply).validators.contains { $0.node == id }
  }

  private static let remove = Subcommand(
    "member remove", group: .node, summary: "Remove a node from the cluster", usage: "NODE",
    details: """
      NODE is a name or a whole id. Requires the operator token.
      A BFT validator is refused: remove it from the validators first. A live node first
      hands its memories over to other replicas: keep it running until this command
      succeeds, and run the command again if it times out.
      """,
    options: ControlTarget.options + [
      .value("timeout", "TIME", "how long to wait for the handover (default: 1m)"),
      .flag("force", "remove the node even if it is a validator, which may halt finality"),
    ], positionalMax: 1,
    examples: [Subcommand.Example("member remove node-5", "from the cluster in ./swarm")]
  ) { arguments, console in
    let text = try arguments.argument(0, "NODE")
    let timeout = try arguments.milliseconds("timeout", in: 1_000...86_400_000) ?? 60_000
    let target = try ControlTarget(arguments)
    let client = target.client()
    let isFullID = Digest(hexadecimal: text) != nil
    let names =
      isFullID
      ? NodeNames(local: target.localNodes)
      : try NodeNames(querying: client, local: target.localNodes)
    let id = isFullID ? text.lowercased() : try names.exactID(of: text)
    if !arguments.has("force"), try isValidator(id, client) {
      throw WorkFailure(
        "\(ScreenText.sanitized(names[id])) is a BFT validator, so removing it may halt finality:"
          + " remove it from the validators first (see member drain, or validators change), "
          + "or pass --force"
      )
    }
    // A node may not see the response to its own removal.
    if target.localNodes.contains(where: {
      $0.id == id && $0.api == target.endpoints[client.preferredIndex]
    }) {
      client.failOver()
    }
    let reply = try client.send(
      "DELETE", "/v1/members/\(id)", key: APIClient.freshKey(),
      retryPolicy: .standard(milliseconds: timeout))
    console.write(arguments, reply, "removed \(ScreenText.sanitized(names[id])) (\(id))\n")
    return ExitStatus.success
  }
}
