internal import JSONText
internal import Primitives
internal import ProgramKit
internal import Records

/// The `memory` commands.
enum MemoryCommands {
  static let all = [remember, recall, list, forget, export, importCommand]

  static let space = Option.value(
    "space", "SPACE", "a space id, own (default) or common")

  private static let remember = Subcommand(
    "memory remember", group: .memory, summary: "Store a memory", usage: "TEXT",
    options: AgentCommands.common + [
      AgentCommands.consistencyOption, space,
      .value("tag", "WORD", "a tag to filter by; may be repeated"),
      .value("session", "NAME", "the conversation or run it belongs to"),
      .value("key", "KEY", "replace the agent's earlier memory with this key"),
      .value("idempotency-key", "KEY", "makes a retry store the memory only once"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example(
        "memory remember 'The database runs on port 5432' --tag ops --token-file first.token",
        "in the agent's own space")
    ]
  ) { arguments, console in
    var body = [
      JSONMember(key: "text", value: .string(try arguments.argument(0, "TEXT")))
    ]
    for name in ["space", "session", "key"] {
      if let value = arguments.value(name) {
        body.append(JSONMember(key: name, value: .string(value)))
      }
    }
    let tags = arguments.values("tag")
    if !tags.isEmpty { body.append(JSONMember(key: "tags", value: .strings(tags))) }
    let client = try APIOptions.authorized(arguments)
    let key = arguments.value("idempotency-key") ?? APIClient.freshKey()
    let reply: JSONValue
    do {
      reply = try client.post(
        AgentCommands.path("/v1/memories", arguments), .object(body), key: key)
    } catch {
      if (error as? APIRefusal)?.status ?? 500 >= 500 {
        console.error("to retry without storing it twice, add: --idempotency-key \(key)")
      }
      throw error
    }
    return AgentCommands.print(reply, ["id", "consistency.reached"], arguments, console)
  }

  private static let recall = Subcommand(
    "memory recall", group: .memory, summary: "Search memories by keywords and meaning",
    usage: "WORDS",
    options: AgentCommands.common + [
      space, .value("limit", "N", "return at most N memories (default: 8)"),
      .value("minimum-score", "SCORE", "omit memories that score lower, from 0 to 1"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example(
        "memory recall 'which port does the database use' --token-file first.token",
        "best match first")
    ]
  ) { arguments, console in
    let minimum = arguments.value("minimum-score") ?? "0"
    // The node checks the range.
    guard
      let score = try? JSONValue.parse(
        Array((minimum.hasPrefix(".") ? "0" + minimum : minimum).utf8))
    else { throw UsageError("--minimum-score must be a number from 0 to 1") }
    let body: JSONValue = [
      "query": .string(try arguments.argument(0, "WORDS")),
      "limit": .number(try arguments.integer("limit", in: 1...50, default: 8)),
      "spaces": .strings([arguments.value("space") ?? "own"]),
      "minimumScore": score,
    ]
    let client = try APIOptions.authorized(arguments)
    let response = try client.post("/v1/memories/recall", body)
    if let missing = response["missing"]?.integer, missing > 0 {
      console.error("\(missing) memories were not searched: their content is in transit or lost")
    }
    if arguments.wantsJSON {
      console.write(response)
      return ExitStatus.success
    }
    for memory in response["memories"]?.array ?? [] {
      let lines = subject(of: memory).split(
        omittingEmptySubsequences: false, whereSeparator: \.isNewline
      ).map { ScreenText.sanitized($0.replacing("\t", with: " ").description) }
      console.line("\(memory["id"]?.string ?? "")  \(lines.joined(separator: "\n"))")
    }
    return ExitStatus.success
  }

  /// Returns the main text field of a memory of any kind.
  static func subject(of memory: JSONValue) -> String {
    ["text", "task", "name", "type"].lazy.compactMap { memory[$0]?.string }.first ?? ""
  }

  // MARK: Export and import

  private static let export = Subcommand(
    "memory export", group: .memory, summary: "Export a space as JSON Lines",
    details: """
      Each line is a current memory with its history, uses, links and observations. The
      output is not encrypted. If no node has the content of a memory, prints the others
      and exits with 1.
      """,
    options: [APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, space],
    examples: [
      Subcommand.Example(
        "memory export --token-file first.token > memories.jsonl", "the agent's own space")
    ]
  ) { arguments, console in
    var export = MemoryExport(client: try APIOptions.authorized(arguments), console: console)
    try export.print(try spaceName(arguments))
    return ExitStatus.success
  }

  private static let importCommand = Subcommand(
    "memory import", group: .memory, summary: "Import the output of memory export",
    usage: "FILE",
    details: """
      Adds only what the space lacks, so it is safe to retry, and restores lost content.
      Ids are kept unless they are taken. The importing agent becomes the author; other
      agents' support is not imported. Use - for standard input.
      """,
    options: AgentCommands.common + [AgentCommands.consistencyOption, space], positionalMax: 1,
    examples: [
      Subcommand.Example(
        "memory import memories.jsonl --token-file second.token", "into its own space")
    ]
  ) { arguments, console in
    let file = try arguments.argument(0, "FILE")
    let path = AgentCommands.path("/v1/spaces/\(try spaceName(arguments))/import", arguments)
    // A request has up to 1,000 memories, and may have to load their space first.
    let timeout = (path.contains("?") ? "&" : "?") + "timeout=25000"
    let counts = try MemoryImport(
      client: try APIOptions.authorized(arguments), path: path + timeout
    )
    .run(file, console)
    let counters = MemoryImport.counterNames.filter { $0 == "imported" || counts[$0]?.integer != 0 }
    return AgentCommands.print(counts, counters, arguments, console)
  }

  /// Returns the validated `--space` option, for use as a path segment.
  static func spaceName(_ arguments: ArgumentList) throws -> String {
    let name = arguments.value("space") ?? "own"
    guard name == "own" || name == "common" || SpaceID(text: name) != nil else {
      throw UsageError("--space must be a space id, own or common")
    }
    return name
  }
}
