internal import Platform
internal import JSONText
internal import ProgramKit

/// The commands that inspect, scale, move and terminate swarms.
enum SwarmCommands {
  static let all =
    [SwarmCreation.create, list, show, health, scale, hosts, genesis, SwarmCreation.token]
    + SwarmQueueCommands.all + [terminate] + SwarmFileCommands.all

  private static let timeout = Option.value(
    "timeout", "TIME", "how long to wait for the end; 0 returns at once (default: 6m)")

  /// Builds a command that acts on the swarm named by its argument.
  private static func command(
    _ name: String, _ summary: String, details: String = "", options: [Option] = [],
    example: (String, String),
    _ run: @escaping @Sendable (ArgumentList, Console, APIClient, _ path: String) throws -> Bool
  ) -> Subcommand {
    Subcommand(
      "swarm \(name)", group: .swarm, summary: summary, usage: "NAME", details: details,
      options: ControlTarget.options + options, positionalMax: 1,
      examples: [.init("swarm \(name) testing\(example.0)", example.1)]
    ) { arguments, console in
      let path = "/v1/swarms/\(try arguments.swarmName())"
      return try run(arguments, console, ControlTarget(arguments).client(), path)
        ? ExitStatus.success : ExitStatus.failure
    }
  }

  private static let list = Subcommand(
    "swarm list", group: .swarm, summary: "List the swarms other than main",
    options: ControlTarget.options, examples: [.init("swarm list", "the cluster in ./swarm")]
  ) { arguments, console in
    let reply = try ControlTarget(arguments).client().get("/v1/swarms")
    console.write(
      arguments, reply,
      table(
        reply["swarms"], ["name", "state", "environment", "isolation", "priority", "hosts"], console
      ))
    return ExitStatus.success
  }

  private static let show = command(
    "show", "Show a swarm's settings and hosts", example: ("", "in ./swarm")
  ) { arguments, console, client, path in
    print(try client.get(path), arguments, console)
  }

  private static let health = command(
    "health", "Check a swarm's health and usage", details: "Exits 1 unless the swarm is healthy.",
    example: ("", "with the reasons")
  ) { arguments, console, client, path in
    let reply = try client.read(path + "/health")
    let health = try SwarmHealthView(from: reply)
    print(reply.json, arguments, console)
    return health.status == .healthy
  }

  private static let genesis = command(
    "genesis", "Print the genesis that verifies a swarm's proofs",
    example: (" > testing.json", "save it for --genesis")
  ) { _, console, client, path in
    console.write(
      try client.read(path + "/genesis").field("genesis", as: ResponseDecoder.self).json)
    return true
  }

  private static let scale = command(
    "scale", "Change a swarm's limits, priority or autoscaling",
    details: "Lowering a limit removes nothing.",
    options: SwarmLimits.options + [
      .value("replicas", "N", "number of hosts that health expects; changes none")
    ],
    example: (" --max-agents 50 --memory 2G", "raise two limits")
  ) { arguments, console, client, path in
    var fields = try SwarmLimits.fields(arguments)
    if let count = try arguments.number("replicas", from: 1) {
      fields.append(JSONMember(key: "replicas", value: .number(count)))
    }
    guard !fields.isEmpty else { throw UsageError("nothing to change: pass at least one option") }
    return print(
      try client.send("PATCH", path, .object(fields), key: APIClient.freshKey()), arguments, console
    )
  }

  private static let hosts = command(
    "hosts", "Add or remove a host of a swarm",
    details: """
      One host changes at a time; with both options the addition comes first. The opposite
      option reverses an unfinished change. If the swarm's validator changes are manual, a
      host leaves only after member role --swarm has made it a non-validator.

      --force evicts all the named hosts together, and before any addition if finality is
      down. It never changes validators without their quorum: see swarm recover.
      """,
    options: [
      .value("add", "NODE", "node to add"), .value("remove", "NODE", "host to remove"),
      .flag("force", "remove dead hosts, losing the writes that only they have"), timeout,
    ], example: (" --add node-5 --remove node-1", "replace a host")
  ) { arguments, console, client, path in
    let target = try ControlTarget(arguments)
    let query = arguments.has("force") ? "?force=true" : ""
    let added = try arguments.list("add").map { "/hosts/\(try target.node($0))" }
    let removed = try arguments.list("remove").map { "/hosts/\(try target.exactNode($0))\(query)" }
    // An addition would wait for the dead hosts.
    let evictsFirst =
      try arguments.has("force") && health(of: path, client).status == .unhealthy
    let steps = [("PUT", added), ("DELETE", removed)]
    for (method, suffixes) in evictsFirst ? steps.reversed() : steps {
      if method == "DELETE", arguments.has("force") {
        try beginEvictions(suffixes, of: path, client)
      }
      for suffix in suffixes {
        try change(method, suffix, of: path, client, arguments, console) {
          $0.hosts.allSatisfy { $0.state == .active }
        }
      }
    }
    if arguments.has("force") {
      for reason in try reasons(of: path, client) { console.error(reason) }
    }
    return print(try client.get(path), arguments, console)
  }

  /// Begins all evictions, because each would wait for the other dead hosts.
  private static func beginEvictions(_ suffixes: [String], of path: String, _ client: APIClient)
    throws
  {
    let hosts = try SwarmView(from: client.read(path)).hosts.map(\.id)
    guard hosts.contains(where: { host in !suffixes.contains { $0.contains(host) } }) else {
      throw WorkFailure(
        "the last host cannot be removed; terminate the swarm, and restore or recover it")
    }
    for suffix in suffixes {
      _ = try client.send("DELETE", path + suffix, key: APIClient.freshKey())
    }
  }

  private static let terminate = command(
    "terminate", "Drain and remove a swarm",
    details: """
      The swarm takes no new agents or questions, open questions get 60 s, and hosts with
      backups write a last one. Each host then moves the files to data/trash, where they stay
      for trashDays (7); see swarm purge and swarm recover. If a last backup fails, the swarm
      stays, and the command exits 1. A signed swarm's files stay until they are purged.
      """, options: [.flag("force", "skip draining and the last backup"), timeout],
    example: ("", "wait until the name is free")
  ) { arguments, console, client, path in
    let id = try SwarmView(from: client.read(path)).id
    let reply = try change(
      "DELETE", arguments.has("force") ? "?force=true" : "", of: path, client, arguments, console
    ) { $0.state != .draining }
    if let reply, reply.state == .active, reply.id == id {
      for reason in try reasons(of: path, client) { console.error(reason) }
      throw WorkFailure(
        "the swarm is not terminated, because its last backup failed; fix that, or pass --force")
    }
    let name = try arguments.swarmName()
    let state = reply?.state == .draining ? "draining" : "terminated"
    console.write(
      arguments, ["name": .string(name), "state": .string(state)], "\(name) is \(state)\n")
    return true
  }

  /// Starts a change and waits for it to finish, printing any blockers. Returns the swarm if it
  /// still exists.
  @discardableResult
  private static func change(
    _ method: String, _ suffix: String, of path: String, _ client: APIClient,
    _ arguments: ArgumentList, _ console: Console, isDone: (SwarmView) -> Bool
  ) throws -> SwarmView? {
    let waitMax = try arguments.milliseconds("timeout", in: 0...86_400_000) ?? 360_000
    let response = try client.send(method, path + suffix, key: APIClient.freshKey())
    var swarm = try SwarmView(from: ResponseDecoder(response, to: "\(method) \(path)\(suffix)"))
    var backoff = Backoff(milliseconds: waitMax)
    var printedReasons = Set<String>()
    var nextReport = SystemClock.milliseconds + 5_000
    while waitMax > 0, !isDone(swarm) {
      guard backoff.wait() else {
        throw WorkFailure("the change is still under way; see swarm health")
      }
      do {
        swarm = try SwarmView(from: client.read(path))
        guard SystemClock.milliseconds >= nextReport else { continue }
        nextReport += 5_000
        for reason in try reasons(of: path, client) where printedReasons.insert(reason).inserted {
          console.error(reason)
        }
      } catch let refusal as APIRefusal where refusal.kind == "unknown-swarm" {
        return nil
      }
    }
    return swarm
  }

  private static func health(of path: String, _ client: APIClient) throws -> SwarmHealthView {
    try SwarmHealthView(from: client.read(path + "/health"))
  }

  /// Returns the reasons why a swarm is not healthy, for output.
  private static func reasons(of path: String, _ client: APIClient) throws -> [String] {
    try health(of: path, client).reasons.map(ScreenText.sanitized)
  }

  // MARK: Output

  @discardableResult
  static func print(_ reply: JSONValue, _ arguments: ArgumentList, _ console: Console) -> Bool {
    console.write(arguments, reply, text(of: reply, console))
    return true
  }

  /// Returns an object's fields, one per line.
  static func text(of object: JSONValue, _ console: Console) -> String {
    var table = Table([("", .left), ("", .left)])
    for field in object.object ?? [] {
      let nestedFields =
        ["usage", "limits"].contains(field.key)
        ? field.value.object?.map { ("\(field.key).\($0.key)", $0.value) } : nil
      let reasons = field.key == "reasons" ? field.value.array?.map { ("reason", $0) } : nil
      for (key, value) in nestedFields ?? reasons ?? [(field.key, field.value)] {
        table.append([.init(key), .init(cell(key, value))])
      }
    }
    return table.text(console)
  }

  static func table(_ rows: JSONValue?, _ keys: [String], _ console: Console) -> String {
    keys.map { key in
      ReportField<JSONValue>(key, key.uppercased(), .left) { .text(cell(key, $0[key] ?? .null)) }
    }.table(of: rows?.array ?? []).text(console)
  }

  private static func cell(_ key: String, _ value: JSONValue) -> String {
    if value.isNull || value == [] { return "-" }
    // Only a health check has this field, and its command has already rejected a malformed one.
    if key == "protection", let view = try? ProtectionView(from: ResponseDecoder(value, to: key)) {
      return ([view.summary] + view.warnings).joined(separator: "; ")
    }
    if key.hasSuffix("Bytes"), let bytes = value.integer { return SwarmLimits.text(bytes: bytes) }
    if key != "body", let list = value.array {
      return list.map { cell(key, $0) }.joined(separator: ", ")
    }
    guard key == "hosts" else {
      return ScreenText.sanitized(value.string ?? String(decoding: value.compact, as: UTF8.self))
    }
    let state = value["ready"]?.bool == false ? "not ready" : value["state"]?.string ?? ""
    return cell("", value["name"] ?? .null) + (state == "active" ? "" : " (\(state))")
  }
}
