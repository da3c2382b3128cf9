internal import JSONText
internal import ProgramKit

/// The commands for peerings and messages between swarms.
enum SwarmQueueCommands {
  static let all = [peer, send, inbox, requeue, cancel]

  private static let peer = Subcommand(
    "swarm peer", group: .swarm, summary: "List or set a swarm's peerings", usage: "NAME [OTHER]",
    details: """
      Kinds are read, handoff, sync, share and notify. One flows only if the source lists it
      under --send and the target under --accept, so run this for both swarms. It replaces
      NAME's earlier terms with OTHER. Requires NAME's admin token or the operator token.
      """,
    options: ControlTarget.options + [
      .value("send", "KIND,…", "what may go to OTHER"),
      .value("accept", "KIND,…", "what may come from OTHER"),
      .value("agent", "ID", "the agent of NAME that writes synced records"),
      .flag("remove", "end the peering"),
    ], positionalMax: 2,
    examples: [
      .init("swarm peer development testing --send handoff", "the source agrees"),
      .init("swarm peer testing development --accept handoff", "the target agrees"),
    ]
  ) { arguments, console in
    let (path, client) = try (
      "/v1/swarms/\(arguments.swarmName())/peerings", ControlTarget(arguments).client()
    )
    let fields = ["send", "accept"].filter(arguments.has).map {
      JSONMember(key: $0, value: .strings(arguments.list($0)))
    }
    if arguments.positional.count == 2 || !fields.isEmpty || arguments.has("remove") {
      guard fields.isEmpty == arguments.has("remove") else {
        throw UsageError("pass --send or --accept, or else --remove")
      }
      let agent = arguments.values("agent").suffix(1).map {
        JSONMember(key: "agent", value: .string($0))
      }
      _ = try client.send(
        "PUT", "\(path)/\(arguments.swarmName(1))", .object(fields + agent),
        key: APIClient.freshKey())
    }
    let reply = try client.get(path)
    console.write(
      arguments, reply,
      SwarmCommands.table(
        reply["peerings"], ["other", "send", "accept", "sending", "receiving"], console))
    return ExitStatus.success
  }

  private static let send = Subcommand(
    "swarm send", group: .swarm, summary: "Send a message to a peered swarm",
    usage: "NAME OTHER KIND JSON",
    details: """
      KIND is handoff with {"question": ID}, sync with {"collection": NAME}, share with
      {"memoryBytes", "agents", "seconds"}, or notify with any JSON. Requires a token of NAME.
      """,
    options: ControlTarget.options + [
      .value("priority", "0-9", "higher is delivered first (default: 5)"),
      .value("expires", "TIME", "the message's TTL (default: 1h)"),
    ], positionalMax: 4,
    examples: [.init("swarm send development testing notify 42", "any JSON value")]
  ) { arguments, console in
    let body: JSONValue
    let text = try arguments.argument(3, "JSON")
    do { body = try JSONValue.parse(Array(text.utf8)) } catch {
      throw UsageError("JSON is not valid: \(error)")
    }
    let message: JSONValue = try [
      "to": .string(arguments.swarmName(1)), "kind": .string(arguments.argument(2, "KIND")),
      "body": body,
      "priority": .number(arguments.integer("priority", in: 0...9, default: 5)),
      "expiresSeconds": .number(
        (arguments.milliseconds("expires", in: 1_000...31_622_400_000) ?? 3_600_000) / 1_000),
    ]
    SwarmCommands.print(
      try ControlTarget(arguments, swarm: arguments.swarmName()).client().post(
        "/v1/outbox", message), arguments, console)
    return ExitStatus.success
  }

  private static let requeue = change("requeue", "Return a dead message to a swarm's inbox") {
    try $0.post("/v1/inbox/\($1)/requeue", [:])
  }

  private static let cancel = change("cancel", "Cancel a message or a sync that a swarm has sent") {
    try $0.send("DELETE", "/v1/outbox/\($1)", key: APIClient.freshKey())
  }

  private static func change(
    _ verb: String, _ summary: String,
    _ send: @escaping @Sendable (APIClient, Int) throws -> JSONValue
  ) -> Subcommand {
    Subcommand(
      "swarm \(verb)", group: .swarm, summary: summary, usage: "NAME ID",
      details: "Requires a token of the swarm. swarm inbox lists the IDs.",
      options: ControlTarget.options, positionalMax: 2,
      examples: [.init("swarm \(verb) testing 17", "the message with ID 17")]
    ) { arguments, console in
      let id = try ArgumentList.integer(arguments.argument(1, "ID"), "ID", in: 1...Int.max)
      let client = try ControlTarget(arguments, swarm: arguments.swarmName()).client()
      SwarmCommands.print(try send(client, id), arguments, console)
      return ExitStatus.success
    }
  }

  private static let inbox = Subcommand(
    "swarm inbox", group: .swarm, summary: "List the messages to a swarm", usage: "NAME",
    details: "Requires a token of the swarm. Agents claim messages over HTTP or with an SDK.",
    options: ControlTarget.options + [
      .value(
        "state", "STATE",
        choices: ["queued", "claimed", "done", "rejected", "expired", "dead", "cancelled"],
        "only messages in this state"), .flag("sent", "list the messages from the swarm instead"),
    ], positionalMax: 1,
    examples: [.init("swarm inbox testing --state queued", "what is waiting")]
  ) { arguments, console in
    let client = try ControlTarget(arguments, swarm: arguments.swarmName()).client()
    let path =
      (arguments.has("sent") ? "/v1/outbox?" : "/v1/inbox?")
      + (arguments.value("state").map { "state=\($0)&" } ?? "")
    var (messages, more) = ([JSONValue](), true)
    while more {
      let page = try client.get(path + "after=\(messages.last?["id"]?.integer ?? 0)")
      messages += page["messages"]?.array ?? []
      more = page["more"]?.bool == true
    }
    console.write(
      arguments, ["messages": .array(messages)],
      SwarmCommands.table(
        .array(messages), ["id", "source", "to", "kind", "state", "attempts", "result", "body"],
        console))
    return ExitStatus.success
  }
}
