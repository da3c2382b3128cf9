internal import JSONText
internal import Primitives
internal import ProgramKit
internal import Records

/// The verbs for what agents remember.
enum MemoryVerbs {
  /// All of them.
  static let all = [remember, recall, export, importing]

  private static let space = Option.value(
    "space", "SPACE", "a space's id, own (default) or common")

  private static let remember = Verb(
    "memory remember", group: .agent, summary: "Remember something for an agent", usage: "TEXT",
    options: AgentVerbs.common + [
      AgentVerbs.levelOption, space,
      .value("tag", "WORD", "a word to find it by; may be repeated"),
      .value("session", "NAME", "the conversation or run that it belongs to"),
      .value("key", "KEY", "a name under which it replaces the agent's earlier memory"),
      .value("idempotency-key", "KEY", "a name for this write, so that a retry stores it once"),
    ], positionalMax: 1,
    examples: [
      Verb.Example(
        "memory remember 'The database runs on port 5432' --tag ops --token-file first.token",
        "kept at every holder of the agent's space")
    ]
  ) { arguments, console in
    var body = [
      JSONMember(key: "text", value: .string(try arguments.argument(0, "what to remember")))
    ]
    for name in ["space", "session", "key"] {
      if let word = arguments.value(name) {
        body.append(JSONMember(key: name, value: .string(word)))
      }
    }
    let tags = arguments.values("tag")
    if !tags.isEmpty { body.append(JSONMember(key: "tags", value: .strings(tags))) }
    let client = try APIOptions.authorized(arguments)
    let key = arguments.value("idempotency-key") ?? APIClient.freshKey()
    let kept: JSONValue
    do {
      kept = try client.post(AgentVerbs.path("/v1/memories", arguments), .object(body), key: key)
    } catch {
      if (error as? APIRefusal)?.status ?? 500 >= 500 {
        console.error("to retry without storing it twice, add: --idempotency-key \(key)")
      }
      throw error
    }
    return AgentVerbs.print(kept, ["id", "consistency.reached"], arguments, console)
  }

  private static let recall = Verb(
    "memory recall", group: .agent, summary: "Find what an agent has remembered",
    usage: "WORDS",
    options: AgentVerbs.common + [
      space, .value("limit", "N", "how many (8)"),
      .value("minimum-score", "SCORE", "only what scores so much, from 0 to 1"),
    ], positionalMax: 1,
    examples: [
      Verb.Example(
        "memory recall 'which port has the database' --token-file first.token",
        "by words and by meaning, the best first")
    ]
  ) { arguments, console in
    let least = arguments.value("minimum-score") ?? "0"
    // The node checks the range.
    guard let score = try? JSONValue.parse(Array((least.hasPrefix(".") ? "0" + least : least).utf8))
    else { throw UsageError("--minimum-score is a number from 0 to 1") }
    let body: JSONValue = [
      "query": .string(try arguments.argument(0, "what to find")),
      "limit": .number(try arguments.integer("limit", in: 1...50, default: 8)),
      "spaces": .strings([arguments.value("space") ?? "own"]),
      "minimumScore": least == "0" ? .null : score,
    ]
    let client = try APIOptions.authorized(arguments)
    // Nodes before 0.8 do not know minimumScore, and report an unreachable space with 200.
    let found = try client.post(
      "/v1/memories/recall", .object((body.object ?? []).filter { !$0.value.isNull }))
    if found["unreachable"]?.array?.isEmpty == false {
      console.error("no replica of the space responds, so nothing was searched")
      return ExitStatus.failure
    }
    if let missing = found["missing"]?.integer, missing > 0 {
      console.error("\(missing) memories were not searched: their texts are in transit or lost")
    }
    if arguments.wantsJSON {
      console.write(found)
      return ExitStatus.success
    }
    for memory in found["memories"]?.array ?? [] {
      let subject = ["text", "task", "name", "type"].lazy.compactMap { memory[$0]?.string }.first
      console.line("\(memory["id"]?.string ?? "")  \(subject ?? "")")
    }
    return ExitStatus.success
  }

  // MARK: Export and import

  private static let export = Verb(
    "memory export", group: .agent, summary: "Print all memories of a space, one JSON line each",
    details: """
      Each line is a current memory with its history, uses, links and observations. The
      texts are not encrypted. If no node has the text of a memory, the rest is printed
      and the exit status is 1.
      """,
    options: [APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, space],
    examples: [
      Verb.Example(
        "memory export --token-file first.token > memories.jsonl", "all of an agent's own")
    ]
  ) { arguments, console in
    var export = MemoryExport(client: try APIOptions.authorized(arguments), console: console)
    try export.print(try spaceName(arguments))
    return ExitStatus.success
  }

  private static let importing = Verb(
    "memory import", group: .agent, summary: "Remember what memory export has printed",
    usage: "FILE",
    details: """
      Adds what the space lacks, so it is safe to run again, and restores texts that were
      lost. Ids are kept where they are free. The importing agent becomes the author; the
      support of other agents is not imported. FILE - is the standard input.
      """,
    options: AgentVerbs.common + [AgentVerbs.levelOption, space], positionalMax: 1,
    examples: [
      Verb.Example("memory import memories.jsonl --token-file second.token", "into its own space")
    ]
  ) { arguments, console in
    let file = try arguments.argument(0, "the file")
    let path = AgentVerbs.path("/v1/spaces/\(try spaceName(arguments))/import", arguments)
    // A request has up to 1,000 memories, and may have to load their space first.
    let timeout = (path.contains("?") ? "&" : "?") + "timeout=25000"
    let counts = try MemoryImport(
      client: try APIOptions.authorized(arguments), path: path + timeout
    )
    .run(file, console)
    let shown = MemoryImport.counted.filter { $0 == "imported" || counts[$0]?.integer != 0 }
    return AgentVerbs.print(counts, shown, arguments, console)
  }

  /// The space of the option, as a part of a path.
  private static func spaceName(_ arguments: ArgumentList) throws -> String {
    let name = arguments.value("space") ?? "own"
    guard name == "own" || name == "common" || SpaceID(text: name) != nil else {
      throw UsageError("--space is the id of a space, own or common")
    }
    return name
  }
}
