internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit

/// The commands that save and select contexts.
enum ContextCommands {
  static let all = [add, use, list, remove]

  /// Applies the context to a command, and says so if `./swarm` takes the current one's place.
  static func load(into arguments: inout ArgumentList, _ console: Console) throws {
    try arguments.loadContext()
    let isNamed =
      ["api", "dir", "context"].contains(where: arguments.has)
      || ["SWARMORACLE_API", "SWARMORACLE_CONTEXT"].contains { Environment.value($0) != nil }
    guard !isNamed, arguments.context == nil, let name = SavedContext.currentName else { return }
    console.error("using the running ./\(LocalCluster.defaultDirectory), not the context \(name)")
  }

  private static let add = Subcommand(
    "context add", group: .node, summary: "Save a cluster's addresses and credentials under a name",
    usage: "NAME",
    details: """
      Saves paths, not secrets, in ~/.config/swarmoracle/contexts, and replaces a context
      of that name. --dir supplies whatever the other options leave out. The first context
      becomes the current one; after adding another, choose between them with context use.
      A context learns the addresses of later members.
      """,
    options: [
      .value("dir", letter: "d", "DIR", "directory of a plan or a local cluster"),
      .value("api", "URL", "node API URLs, comma-separated"),
      .value("ca-file", "FILE", "CA certificate for nodes with TLS"),
      .value("token-file", "FILE", "file that contains the token"), OperatorSession.keyOption,
      .value("swarm", "NAME", "the swarm to address (default: main)"), .output,
    ], positionalMax: 1,
    examples: [
      .init("context add production --dir plan", "as its operator"),
      .init("context add orders --api https://node-1.example:8001 --swarm orders", "as a client"),
    ]
  ) { arguments, console in
    var context = try SavedContext(named: arguments.argument(0, "NAME"))
    guard arguments.has("api") || arguments.has("dir") else {
      throw UsageError("pass --api or --dir")
    }
    func path(_ option: String) throws -> String? {
      try arguments.value(option).map {
        guard Files.exists($0) else {
          throw ConfigurationError(source: $0, reason: "no such file or directory")
        }
        return try Files.absolute($0)
      }
    }
    context.nodes = try arguments.values("api").flatMap(ClusterTarget.list).map(APIClient.address)
    context.directory = try path("dir")
    context.authorityFile = try path("ca-file")
    context.tokenFile = try path("token-file")
    context.keyFile = try path("key-file")
    context.swarm = arguments.value("swarm")
    if let directory = context.directory, !Files.exists("\(directory)/\(NodeSettings.fileName)") {
      _ = try LocalCluster(opening: directory, launcher: .thisProgram())
    }
    let isFirst = SavedContext.names.isEmpty
    try context.save()
    // The next command may be meant for the new cluster or for the current one.
    let candidates = SavedContext.candidateNames
    let isNewCandidate = !candidates.isEmpty && !candidates.contains(context.name)
    if isFirst || isNewCandidate {
      try SavedContext.setCandidates((isFirst ? [] : candidates) + [context.name])
    }
    let state =
      SavedContext.currentName == context.name
      ? "it is the current one" : "select it with: \(ThisProgram.name) context use \(context.name)"
    console.write(arguments, json(context), "saved the context \(context.name); \(state)\n")
    return ExitStatus.success
  }

  private static let use = Subcommand(
    "context use", group: .node, summary: "Select the cluster that later commands address",
    usage: "NAME",
    details: """
      The name none selects no context. --api, --dir, --context, SWARMORACLE_API,
      SWARMORACLE_CONTEXT and a running ./swarm take precedence. Commands that act on local
      processes or files, such as cluster kill, ignore contexts.
      """, options: [.output], positionalMax: 1,
    examples: [.init("context use production", "until the next context use")]
  ) { arguments, console in
    let text = try arguments.argument(0, "NAME")
    let name = text == SavedContext.noneName ? nil : try SavedContext(loading: text).name
    try SavedContext.setCandidates(name.map { [$0] } ?? [])
    console.write(arguments, ["current": .text(name)], "the current context is \(text)\n")
    return ExitStatus.success
  }

  private static let list = Subcommand(
    "context list", group: .node, summary: "List the saved contexts", options: [.output],
    examples: [.init("context list", "with the current one")]
  ) { arguments, console in
    let contexts = JSONValue.array(
      try SavedContext.names.map { json(try SavedContext(loading: $0)) })
    console.write(
      arguments, ["contexts": contexts],
      SwarmCommands.table(contexts, ["name", "current", "api", "dir", "swarm"], console))
    return ExitStatus.success
  }

  private static let remove = Subcommand(
    "context remove", group: .node, summary: "Delete a saved context", usage: "NAME",
    options: [.output], positionalMax: 1,
    examples: [.init("context remove orders", "the files that it names stay")]
  ) { arguments, console in
    let context = try SavedContext(named: arguments.argument(0, "NAME"))
    try context.remove()
    console.write(
      arguments, ["removed": .string(context.name)], "removed the context \(context.name)\n")
    return ExitStatus.success
  }

  private static func json(_ context: SavedContext) -> JSONValue {
    context.json.merging([
      "name": .string(context.name), "current": .bool(context.name == SavedContext.currentName),
    ])
  }
}
