internal import Platform
internal import Configuration
internal import JSONText
internal import Primitives
internal import ProgramKit

/// The `kv` commands.
enum KeyValueCommands {
  static let all = [get, put, delete, list, KeyWatchCommand.command]

  private static let valueBytesMax = 65_536
  private static let pageEntriesMax = 1_000
  private static let consistency = Option.value(
    "consistency", "LEVEL", choices: ["linearizable", "local"],
    "linearizable (default), or local: possibly stale, but needs no quorum")

  private static let get = Subcommand(
    "kv get", group: .keys, summary: "Print the value of a key", usage: "KEY",
    details: "Exits with 1 if the key does not exist. -o json includes its version and lease.",
    options: ControlTarget.options + [
      consistency, .flag("raw", "print the exact bytes, without a final newline"),
      .flag("prefix", "print every key that starts with KEY, each followed by its value"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example("kv get config/mode", "from the cluster in ./swarm"),
      Subcommand.Example("kv get logo --raw > logo.png", "a binary value"),
    ]
  ) { arguments, console in
    let client = try ControlTarget(arguments).client()
    if arguments.has("prefix") {
      let listing = try entries(try arguments.argument(0, "KEY"), arguments, client)
      if arguments.wantsJSON { return show(listing, console) }
      for entry in listing["entries"]?.array ?? [] {
        console.line(ScreenText.sanitized(entry["key"]?.string ?? ""))
        write(value(of: entry), console)
      }
      return ExitStatus.success
    }
    let key = try key(arguments)
    let entry: JSONValue
    do {
      entry = try client.get(AgentCommands.path(path(key), arguments))
    } catch let refusal as APIRefusal where refusal.kind == "not-found" {
      throw WorkFailure("key '\(key)' not found")
    }
    if arguments.wantsJSON { return show(entry, console) }
    if arguments.has("raw") {
      console.write(bytes: value(of: entry))
    } else {
      write(value(of: entry), console)
    }
    return ExitStatus.success
  }

  private static let put = Subcommand(
    "kv put", group: .keys, summary: "Set a key, optionally with compare-and-set or a TTL",
    usage: "KEY [VALUE]",
    details: """
      Without VALUE, or with -, reads the value from standard input: any bytes, up to
      64 KiB. Exits with 1 if --if-version does not match. Agents cannot change a key
      that was written with the operator token.
      """,
    options: ControlTarget.options + [
      .value("if-version", "N", "write only if the key has this version; 0: only if it is absent"),
      .value("ttl", "TIME", "attach the key to a new lease that expires after TIME, such as 30s"),
      .value("lease", "ID", "attach the key to an existing lease"),
    ], positionalMax: 2,
    examples: [
      Subcommand.Example("kv put config/mode fast", "create or overwrite"),
      Subcommand.Example("kv put jobs/7/owner worker-3 --if-version 0 --ttl 5m", "claim a job"),
      Subcommand.Example("kv put logo < logo.png", "from standard input"),
      Subcommand.Example("kv put java/heap -- -Xmx1g", "a value that looks like an option"),
    ], run: runPut)

  private static func runPut(_ arguments: ArgumentList, _ console: Console) throws -> Int32 {
    let key = try key(arguments)
    let ttl = try arguments.milliseconds("ttl", in: ArgumentList.leaseMilliseconds)
    let version = try arguments.number("if-version", from: 0)
    var lease = try arguments.number("lease", from: 1).map { Int64($0) }
    guard ttl == nil || lease == nil else { throw UsageError("use either --ttl or --lease") }
    let client = try ControlTarget(arguments).client()
    let text = arguments.positional.dropFirst().first ?? "-"
    var bytes = Array(text.utf8)
    if text == "-" {
      bytes = try Files.read(.standardInput, limit: valueBytesMax)
    }
    if let ttl {
      lease = try client.post("/v1/leases", ["ttlMilliseconds": .number(ttl)])["lease"]?.integer
      guard lease != nil else { throw WorkFailure("POST /v1/leases", lacks: "lease") }
    }
    let fields: JSONValue = [
      "valueBase64": .string(Base64.text(bytes)), "ifVersion": .number(version),
      "lease": .number(lease),
    ]
    let reply: JSONValue
    do {
      reply = try client.send("PUT", path(key), fields.withoutNulls, key: APIClient.freshKey())
    } catch let refusal as APIRefusal where refusal.status < 500 {
      // A lease that cannot be revoked expires by itself.
      if ttl != nil, let lease { _ = try? client.send("DELETE", "/v1/leases/\(lease)") }
      throw refusal
    }
    let leaseFields = lease.map { [JSONMember(key: "lease", value: .integer($0))] } ?? []
    return AgentCommands.print(
      .object((reply.object ?? []) + leaseFields), ["version", "lease"], arguments, console)
  }

  private static let delete = Subcommand(
    "kv delete", group: .keys, summary: "Delete a key, or all keys with a prefix", usage: "KEY",
    details: """
      Prints the number of deleted keys; a key that does not exist is not an error.
      --prefix deletes the keys one by one, not atomically. It names the keys that the
      caller may not delete, deletes the others, and exits with 1.
      """,
    options: ControlTarget.options + [
      .value("if-version", "N", "delete only if the key has this version"),
      .flag("prefix", "delete every key that starts with KEY"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example("kv delete config/mode", "one key"),
      Subcommand.Example("kv delete jobs/ --prefix", "all jobs"),
    ]
  ) { arguments, console in
    let key = try key(arguments)
    let query = try arguments.number("if-version", from: 1).map { "?ifVersion=\($0)" } ?? ""
    let isPrefix = arguments.has("prefix")
    guard query.isEmpty || !isPrefix else {
      throw UsageError("use either --if-version or --prefix")
    }
    let client = try ControlTarget(arguments).client()
    let keys = isPrefix ? names(in: try entries(key, arguments, client)) : [key]
    var deletedCount = 0
    var keptCount = 0
    for key in keys {
      do {
        let reply = try client.send("DELETE", path(key) + query, key: APIClient.freshKey())
        if reply["deleted"] == .bool(true) { deletedCount += 1 }
      } catch let refusal as APIRefusal where isPrefix && refusal.kind == "forbidden" {
        console.error("kept '\(ScreenText.sanitized(key))': \(refusal.detail)")
        keptCount += 1
      }
    }
    let status = AgentCommands.print(
      ["deleted": .number(deletedCount)], ["deleted"], arguments, console)
    return keptCount == 0 ? status : ExitStatus.failure
  }

  private static let list = Subcommand(
    "kv list", group: .keys, summary: "List keys and their values", usage: "[PREFIX]",
    details: """
      Keys are in byte order. The table shortens long values; -o json does not, and
      includes the revision to pass to kv watch --after.
      """,
    options: ControlTarget.options + [
      consistency, .flag("keys-only", "print one key per line"),
      .value("limit", "N", "list at most N keys (default: all)"),
      .value("after", "KEY", "start after this key"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example("kv list", "all keys"),
      Subcommand.Example("kv list jobs/ --limit 50 --after jobs/7", "the next page of a prefix"),
    ]
  ) { arguments, console in
    let client = try ControlTarget(arguments).client()
    let listing = try entries(arguments.positional.first ?? "", arguments, client)
    if arguments.wantsJSON { return show(listing, console) }
    if arguments.has("keys-only") {
      for key in names(in: listing) { console.line(ScreenText.sanitized(key)) }
    } else {
      console.write(columns.table(of: listing["entries"]?.array ?? []).text(console))
    }
    if listing["more"]?.bool == true, let last = names(in: listing).last {
      console.error("more keys follow: add --after \(ShellText.quoted(ScreenText.sanitized(last)))")
    }
    return ExitStatus.success
  }

  private static let columns: [ReportField<JSONValue>] = [
    ReportField("key", "KEY", .left) { .text(ScreenText.sanitized($0["key"]?.string ?? "")) },
    ReportField("version", "VERSION") { .number($0["version"]?.integer) },
    ReportField("lease", "LEASE") { .number($0["lease"]?.integer) },
    ReportField("value", "VALUE", .left) {
      .text($0["value"]?.string.map { AgentList.cell(.string($0)) } ?? binary(value(of: $0)))
    },
  ]

  // MARK: Helpers

  /// Returns the placeholder for a value that is not UTF-8.
  static func binary(_ bytes: [UInt8]) -> String { "(\(bytes.count) bytes of binary data)" }

  private static func key(_ arguments: ArgumentList) throws -> String {
    let key = try arguments.argument(0, "KEY")
    guard !key.isEmpty else { throw UsageError("KEY is empty") }
    return key
  }

  private static func path(_ key: String) -> String { "/v1/kv/\(APIClient.escaped(key))" }

  private static func names(in listing: JSONValue) -> [String] {
    listing["entries"]?.array?.compactMap { $0["key"]?.string } ?? []
  }

  private static func value(of entry: JSONValue) -> [UInt8] {
    entry["value"]?.string.map { Array($0.utf8) }
      ?? entry["valueBase64"]?.string.flatMap { Base64.bytes($0) } ?? []
  }

  private static func show(_ reply: JSONValue, _ console: Console) -> Int32 {
    console.write(reply)
    return ExitStatus.success
  }

  /// Writes a value and a newline; a terminal gets no control characters.
  private static func write(_ value: [UInt8], _ console: Console) {
    guard console.isTerminal else { return console.write(bytes: value + [UInt8(ascii: "\n")]) }
    let text = (String(validating: value, as: UTF8.self) ?? binary(value))
      .replacing("\t", with: "  ")
    for line in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline) {
      console.line(ScreenText.sanitized(String(line)))
    }
  }

  /// Joins the pages of a prefix. The revision is that of the first page, so a watch that starts
  /// after it misses no change to any page.
  private static func entries(
    _ prefix: String, _ arguments: ArgumentList, _ client: APIClient
  ) throws -> JSONValue {
    let limit = try arguments.number("limit", from: 1) ?? .max
    let level = arguments.value("consistency").map { "&consistency=\($0)" } ?? ""
    var (entries, after) = ([JSONValue](), arguments.value("after"))
    var (revision, hasMore) = (JSONValue?.none, true)
    while hasMore, entries.count < limit {
      let start = after.map { "&after=\(APIClient.escaped($0))" } ?? ""
      let count = min(pageEntriesMax, limit - entries.count)
      let page = try client.get(
        "/v1/kv?prefix=\(APIClient.escaped(prefix))&limit=\(count)\(start)\(level)")
      entries += page["entries"]?.array ?? []
      revision = revision ?? page["revision"]
      after = names(in: page).last
      hasMore = page["more"]?.bool == true && after != nil
    }
    return ["entries": .array(entries), "more": .bool(hasMore), "revision": revision ?? .null]
  }
}

extension JSONValue {
  /// An object without its fields that are `null`.
  var withoutNulls: JSONValue { .object((object ?? []).filter { !$0.value.isNull }) }
}
