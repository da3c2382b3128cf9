internal import Configuration
internal import ControlCore
internal import JSONText
internal import ProgramKit

/// The `settings` command, which lists or changes cluster-wide settings.
enum SettingsCommand {
  static let command = Subcommand(
    "settings", group: .node, summary: "List or change cluster settings",
    usage: "[NAME VALUE...]",
    details: """
      A change applies to all nodes immediately. writesPerMinute is the rate limit per
      agent; a good track record raises it up to tenfold, and 0 disables it.
      retentionSeconds removes settled questions after that long, such as 30d or 12h;
      0 keeps them forever. With retentionScope all, it also removes idempotency records,
      consultations, deleted memories and old blocks. A change that removes data at once
      needs confirmation.
      backupRecipients lists who can decrypt backups and the memories in them (see backup
      key); none clears the list. registration is open or operator, reads is open or
      token, and keys is shared or owned. Pass the operator token with --token-file; it
      is operator.token in the node or cluster directory. failureTolerance is the number
      of node failures for which invited nodes become voters and validators.
      consistency is quorum or local: the level of the requests that name none.
      """,
    options: [
      APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, .output,
      .flag("dry-run", "only say what a new retention setting would remove"),
      .flag("yes", "change retention even if that removes data at once"),
    ],
    positionalMax: .max,
    examples: [
      Subcommand.Example("settings --token-file swarm/operator.token", "list the settings"),
      Subcommand.Example(
        "settings writesPerMinute 60 --token-file swarm/operator.token", "rate-limit agent writes"),
      Subcommand.Example(
        "settings reads token --token-file swarm/operator.token", "disable anonymous reads"),
      Subcommand.Example(
        "settings backupRecipients sor1_... --token-file swarm/operator.token",
        "replace the key of the backups"),
    ]
  ) { arguments, console in
    if arguments.has("dry-run") {
      guard arguments.positional.count == 2, let name = arguments.positional.first,
        RetentionPreview.settings.contains(name)
      else { throw UsageError("--dry-run applies to retentionSeconds and retentionScope") }
      let change = JSONMember(key: name, value: try scalar(arguments.positional[1], of: name))
      console.line(try RetentionPreview.text(after: change, APIOptions.authorized(arguments)))
      return ExitStatus.success
    }
    let reply =
      arguments.positional.isEmpty
      ? try APIOptions.authorized(arguments).get("/v1/settings") : try change(arguments, console)
    if arguments.wantsJSON {
      console.write(reply)
      return ExitStatus.success
    }
    // The response to a change contains only the changed setting.
    let changedSettings = reply["setting"]?.string.map {
      [JSONMember(key: $0, value: reply["value"] ?? .null)]
    }
    var table = Table([("SETTING", .left), ("VALUE", .right)])
    for setting in changedSettings ?? reply["settings"]?.object ?? [] {
      let values = (setting.value.array ?? [setting.value]).map {
        $0.string ?? "\($0.integer ?? 0)"
      }
      for (index, value) in (values.isEmpty ? ["none"] : values).enumerated() {
        table.append([Table.Cell(index == 0 ? setting.key : ""), Table.Cell(value)])
      }
    }
    console.write(table.text(console))
    if let limits = reply["closedAtNode"]?.array?.compactMap(\.string) {
      console.error("this node's node.json restricts \(limits.joined(separator: " and "))")
    }
    return ExitStatus.success
  }

  private static func change(_ arguments: ArgumentList, _ console: Console) throws -> JSONValue {
    let name = try arguments.argument(0, "the setting NAME")
    let first = try arguments.argument(1, "the new VALUE")
    let value: JSONValue
    if name == "backupRecipients" {
      value = .strings(try recipients(arguments.positional.dropFirst()))
    } else {
      guard arguments.positional.count == 2 else {
        throw UsageError("\(name) accepts only one VALUE")
      }
      value = try scalar(first, of: name)
    }
    // The name becomes a path segment.
    guard !name.isEmpty, name.allSatisfy({ $0.isASCII && $0.isLetter }) else {
      throw UsageError("unknown setting '\(name)'")
    }
    let client = try APIOptions.authorized(arguments)
    let path = "/v1/settings/\(name)"
    do {
      return try client.send("PUT", path, ["value": value], key: APIClient.freshKey())
    } catch let refusal as APIRefusal where refusal.kind == "confirmation-required" {
      // The rest of the detail is advice for callers of the API.
      try confirm(String(refusal.detail.prefix { $0 != ";" }), arguments, console)
      return try client.send(
        "PUT", path, ["value": value, "confirm": .bool(true)], key: APIClient.freshKey())
    }
  }

  /// Throws unless the user accepts a loss, with `--yes` or at a terminal.
  private static func confirm(_ loss: String, _ arguments: ArgumentList, _ console: Console) throws
  {
    if arguments.has("yes") { return console.error(loss) }
    guard let isAccepted = console.ask("\(loss). This cannot be undone. Continue?") else {
      throw WorkFailure("\(loss); nothing was changed: to accept that, add --yes")
    }
    guard isAccepted else { throw WorkFailure("nothing was changed") }
  }

  /// Parses one of the setting's enumerated values, or a number.
  private static func scalar(_ text: String, of name: String) throws -> JSONValue {
    // The node decides whether it has such a setting.
    guard let setting = ControlSetting(name: name) else {
      return Int(text).map { .number($0) } ?? .string(text)
    }
    if setting == .retentionSeconds { return .number(try RetentionPreview.seconds(text)) }
    guard let choices = setting.valueNames else {
      if Int(text) == nil {
        let range = setting.range
        return .number(
          try ArgumentList.integer(text, "VALUE", in: Int(range.lowerBound)...Int(range.upperBound))
        )
      }
      return .number(try ArgumentList.integer(text, "VALUE", in: 0...Int.max))
    }
    guard choices.contains(text) else {
      throw UsageError("VALUE is '\(text)': expected \(choices.joined(separator: " or "))")
    }
    return .string(text)
  }

  /// Reads recipients that are separate arguments, separated by commas, or a JSON list. They are
  /// checked here, so that a secret given by mistake never leaves this host.
  private static func recipients(_ values: ArraySlice<String>) throws -> [String] {
    if values == ["none"] || values == ["[]"] { return [] }
    let words = values.flatMap { $0.split { $0.isWhitespace || #",[]""#.contains($0) } }
    // A shell variable that is not set must not turn encryption off.
    guard !words.isEmpty else { throw UsageError("VALUE is empty: expected recipients, or none") }
    return try words.map { try ArchiveRecipient(text: String($0), source: "VALUE").text }
  }
}
