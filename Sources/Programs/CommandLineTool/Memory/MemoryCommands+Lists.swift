internal import JSONText
internal import ProgramKit

/// The commands that list and delete memories.
extension MemoryCommands {
  private static let filters: [Option] = [
    .value("tag", "WORD", "only memories with this tag"),
    .value("session", "NAME", "only memories of this session"),
    .value("key", "KEY", "only memories with this key"),
    .value(
      "kind", "WORD", choices: ["episode", "skill", "fact", "event", "insight"],
      "only this kind: episode, skill, fact, event or insight"),
  ]

  static let list = Subcommand(
    "memory list", group: .memory, summary: "List the memories of a space, newest first",
    options: AgentCommands.common + [space] + filters + [
      .value("limit", "N", "list at most N memories (default: 20)")
    ],
    examples: [Subcommand.Example("memory list --tag ops --token-file first.token", "with one tag")]
  ) { arguments, console in
    let limit = try arguments.integer("limit", in: 1...1_000_000, default: 20)
    let query = try parseFilters(arguments).map { "&\($0.name)=\(APIClient.escaped($0.value))" }
      .joined()
    let path = "/v1/memories?space=\(try spaceName(arguments))\(query)"
    var memories: [JSONValue] = []
    try APIOptions.authorized(arguments).forEachPage(of: "memories", at: path) { page in
      memories += page
      return memories.count <= limit
    }
    let rows = Array(memories.prefix(limit))
    if arguments.wantsJSON {
      console.write(["memories": .array(rows), "more": .bool(memories.count > limit)])
    } else {
      console.write(columns.table(of: rows).text(console))
      if memories.count > limit { console.error("more memories follow: raise --limit") }
    }
    return ExitStatus.success
  }

  private static let columns: [ReportField<JSONValue>] = [
    ReportField("id", "ID", .left) { .text($0["id"]?.string) },
    ReportField("kind", "KIND", .left) { .text($0["kind"]?.string) },
    ReportField("createdAt", "CREATED", .left) { .text($0["createdAt"]?.string) },
    ReportField("tags", "TAGS", .left) {
      .text(OutcomeText.text($0["tags"]).flatMap { $0.isEmpty ? nil : $0 })
    },
    ReportField("text", "CONTENT", .left) { .text(AgentList.cell(.string(subject(of: $0)))) },
  ]

  static let forget = Subcommand(
    "memory forget", group: .memory, summary: "Erase memories by id or by filter", usage: "[ID…]",
    details: """
      Erases the memories and their earlier versions on every replica. This cannot be
      undone. Each ID must be whole, as memory list shows it. Without ids, erases every
      memory in --space that matches all filters; at least one filter is required.
      """,
    options: AgentCommands.common + [AgentCommands.consistencyOption, space] + filters,
    positionalMax: 1_000,
    examples: [
      Subcommand.Example("memory forget $ID --token-file first.token", "one memory"),
      Subcommand.Example(
        "memory forget --session chat-42 --token-file first.token", "a conversation"),
    ]
  ) { arguments, console in
    let filters = try parseFilters(arguments)
    guard filters.isEmpty != arguments.positional.isEmpty else {
      throw UsageError("pass either ids or filters (--tag, --session, --key, --kind)")
    }
    let ids = try Set(
      arguments.positional.map { try IDPrefix.whole($0, of: "memory", see: "memory list") })
    let space = try spaceName(arguments)
    let client = try APIOptions.authorized(arguments)
    for id in ids.sorted() {
      _ = try client.send(
        "DELETE", AgentCommands.path("/v1/memories/\(id)", arguments), key: APIClient.freshKey())
    }
    let fields = filters.map { name, value in
      name == "tag" || name == "kind"
        ? JSONMember(key: name + "s", value: .strings([value]))
        : JSONMember(key: name, value: .string(value))
    }
    var (count, hasMore) = (Int64(ids.count), !fields.isEmpty)
    while hasMore {
      let reply = try client.post(
        AgentCommands.path("/v1/memories/forget", arguments),
        .object([JSONMember(key: "space", value: .string(space))] + fields))
      count += reply["forgotten"]?.integer ?? 0
      hasMore = reply["more"]?.bool == true
    }
    return AgentCommands.print(["forgotten": .integer(count)], ["forgotten"], arguments, console)
  }

  /// The filters on the command line. Dropping a repeated one would erase more than was asked.
  private static func parseFilters(_ arguments: ArgumentList) throws -> [(
    name: String, value: String
  )] {
    try filters.compactMap { option in
      let values = arguments.values(option.name)
      guard values.count <= 1 else { throw UsageError("--\(option.name) cannot be repeated") }
      return values.first.map { (option.name, $0) }
    }
  }
}
