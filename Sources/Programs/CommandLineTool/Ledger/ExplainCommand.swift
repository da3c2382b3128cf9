internal import ExecutionCore
internal import JSONText
internal import LedgerStorage
internal import ProgramKit
internal import Records

/// The `explain` command, which shows the weights behind a question's outcome.
enum ExplainCommand {
  static let command = Subcommand(
    "explain", group: .agent, summary: "Explain an outcome: the weight of each answer",
    usage: "QUESTION",
    details: """
      Shows the share of each distinct answer, then every agent's answer by weight. Weights
      come from the track record: correct answers out of those with ground truth.
      INDEPENDENCE discounts agents that make the same mistakes as others. After a debate,
      also shows the final positions. For a settled question, these are the weights that
      decided it. --dir reads the final ledger in DIR, which may be a copy, offline.
      """,
    options: [
      APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, LedgerArguments.directory,
      LedgerArguments.genesis, .output,
    ],
    positionalMax: 1,
    examples: [
      Subcommand.Example(
        "explain 5d1c9e07", "QUESTION is an id or a unique prefix"),
      Subcommand.Example(
        "explain 5d1c9e07 --dir n1",
        "offline, from a node's ledger"),
    ]
  ) { arguments, console in
    let id = try arguments.argument(0, "QUESTION")
    let (explanation, names) =
      arguments.value("dir") == nil ? try fetch(id, arguments) : try readOffline(id, arguments)
    if arguments.wantsJSON {
      console.write(explanation)
    } else {
      console.write(text(explanation, OutcomeText(console, names: names)))
    }
    return ExitStatus.success
  }

  /// The paginated fields.
  private static let pagedLists = ["answers", "lastWords"]
  /// The limit on attempts when the node's state changes between pages.
  private static let attemptsMax = 10

  /// Fetches and joins all pages from a node. They must come from one state, or the groups and
  /// weights would not match the answers.
  private static func fetch(
    _ id: String, _ arguments: ArgumentList
  ) throws -> (JSONValue, AgentDirectory) {
    // A malformed id is a usage error, as it is with --dir.
    _ = try IDPrefix(id, of: "question")
    let client = try APIOptions.reader(arguments)
    let path = "/v1/questions/\(try client.questionID(id))/explanation?limit=100"
    for _ in 0..<attemptsMax {
      let firstPage = try client.get(path)
      var page = firstPage
      var lists = pagedLists.map { firstPage[$0]?.array ?? [] }
      while let next = page["next"]?.string {
        page = try client.get("\(path)&cursor=\(next)")
        guard state(of: page) == state(of: firstPage) else { break }
        for (index, name) in pagedLists.enumerated() { lists[index] += page[name]?.array ?? [] }
      }
      guard state(of: page) == state(of: firstPage) else { continue }
      let fields = (firstPage.object ?? []).filter { field in
        field.key != "next" && !pagedLists.contains(field.key)
      }
      let listFields = zip(pagedLists, lists).filter { $0 == "answers" || !$1.isEmpty }
        .map { JSONMember(key: $0, value: .array($1)) }
      return (.object(fields + listFields), AgentDirectory(querying: client))
    }
    throw WorkFailure(
      "the node's state changes too fast to read all answers consistently: retry later, or read a"
        + " copy of its ledger with --dir")
  }

  private static func state(of page: JSONValue) -> String? {
    // Other writes do not change a stored decision.
    let isStored = page["settled"]?.bool == true && page["reestimated"] == nil
    return isStored ? "stored" : page["asOf"]?["lanesRoot"]?.string
  }

  /// Builds the explanation from the rows of a final ledger.
  private static func readOffline(
    _ id: String, _ arguments: ArgumentList
  ) throws -> (JSONValue, AgentDirectory) {
    let prefix = try IDPrefix(id, of: "question")
    let reader = try LedgerReader(
      directory: try StoredLedger.ledgerDirectory(
        in: arguments.value("dir") ?? ".", swarm: arguments.swarm),
      chain: try LedgerArguments.trust(arguments).chain, tables: Ledger.schemas)
    let explanation = try reader.snapshot { (reads) throws(LedgerError) in
      Result { try OfflineExplanation(of: OfflineExplanation.question(prefix, reads), reads) }
    }.get()
    guard let explanation else { throw WorkFailure("the ledger has no question \(id)") }
    return (explanation.json(), AgentDirectory(explanation.names))
  }

  private static func text(_ explanation: JSONValue, _ report: OutcomeText) -> String {
    let values = (explanation["groups"]?.array ?? []).map { OutcomeText.text($0["value"]) }
    let finalPositions = weights(explanation["lastWords"], values, report)
    let isDebating = explanation["phase"]?.string == "DEBATING"
    let height = isDebating ? nil : explanation["decidedHeight"]?.integer
    let parts = [
      report.headline(explanation), report.groups(explanation), report.fields(explanation),
      weights(explanation["answers"], values, report),
      finalPositions.isEmpty
        ? "" : "\(isDebating ? "So far in" : "After") the debate:\n" + finalPositions,
      height.map { "decided in block \($0)\n" } ?? "",
    ]
    return parts.filter { !$0.isEmpty }.joined(separator: "\n")
  }

  /// Formats answers or final positions by descending weight; `values` holds each group's answer.
  private static func weights(
    _ list: JSONValue?, _ values: [String?], _ report: OutcomeText
  ) -> String {
    func weight(_ row: JSONValue) -> Int64 { row["weight"]?.fixedPoint(scale: 6) ?? .min }
    func groupValue(_ row: JSONValue) -> String? {
      row["group"]?.integer.flatMap { values.indices.contains(Int($0)) ? values[Int($0)] : nil }
    }
    let columns: [OutcomeText.Column] = [
      .init("ANSWER", .left) { OutcomeText.answer($0) ?? groupValue($0) },
      .init("WEIGHT") { OutcomeText.decimal($0["weight"]) },
      .init("CONTRIBUTION") { OutcomeText.decimal($0["part"]) },
      .init("TRACK RECORD", .left, trackRecord),
      .init("INDEPENDENCE") { $0["independence"].map(OutcomeText.percent) },
      .init("OWNER", .left) { $0["owner"]?.string.map { report.names.node($0) } },
      .init("REJECTED", .left) { OutcomeText.text($0["refusedBecause"]) },
    ]
    let rows = (list?.array ?? []).sorted { weight($0) > weight($1) }
    return report.table(rows, report.agentColumns + columns)
  }

  private static func trackRecord(_ row: JSONValue) -> String? {
    guard let correct = row["correct"]?.integer, let resolved = row["resolvedAnswers"]?.integer
    else { return nil }
    guard resolved > 0, (0...Int64(Int32.max)).contains(correct) else { return "none yet" }
    let share = OutcomeText.percent(.fixedPoint(correct * 1_000_000 / resolved, scale: 6))
    return "\(correct) of \(resolved) (\(share))"
  }
}
