internal import Configuration
internal import ExecutionCore
internal import FinalityStorage
internal import JSONText
internal import Primitives
internal import ProgramKit
internal import Records

/// `explain`: why the swarm answers a question as it does.
enum ExplainVerb {
  static let verb = Verb(
    "explain", group: .agent, summary: "Tell why the swarm answers a question as it does",
    usage: "QUESTION",
    details: """
      Shows what each answer weighs, by what declared truths say of its agent, and the
      share of each group of equal answers; after a debate also the last words. For a
      settled question these are the weights that decided it. With --dir no node is
      asked: all is read from the final ledger in DIR, which may be a copy.
      """,
    options: [
      APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, LedgerArguments.directory,
      LedgerArguments.genesis, .output,
    ],
    positionalMax: 1,
    examples: [
      Verb.Example(
        "explain 0190c2f4-7d5a-7000-8000-000000000001", "what the cluster in ./swarm says"),
      Verb.Example(
        "explain 0190c2f4-7d5a-7000-8000-000000000001 --dir n1",
        "read from the final ledger of a node"),
    ]
  ) { arguments, console in
    let id = try arguments.argument(0, "the question's id")
    guard let question = QuestionID(text: id) else {
      throw UsageError("'\(id)' is no id of a question: expected a UUID")
    }
    let explanation =
      arguments.value("dir") == nil
      ? try asked(question, arguments) : try stored(question, arguments)
    if arguments.wantsJSON {
      console.write(explanation)
    } else {
      console.write(try text(explanation, console))
    }
    return ExitStatus.success
  }

  /// The members that go on on the next page.
  private static let pagedLists = ["answers", "lastWords"]
  /// How often the first page is asked for when the node learns something between two pages.
  private static let triesMax = 10

  /// What a node says, all pages of answers put together. They are of one state, since groups and
  /// weights of another one would not be those of these answers.
  private static func asked(
    _ question: QuestionID, _ arguments: ArgumentList
  ) throws -> JSONValue {
    let client = try APIOptions.reader(arguments)
    let path = "/v1/questions/\(question)/explanation?limit=100"
    for _ in 0..<triesMax {
      let first = try client.get(path)
      var page = first
      var lists = pagedLists.map { first[$0]?.array ?? [] }
      while let next = page["next"]?.string {
        page = try client.get("\(path)&cursor=\(next)")
        guard state(of: page) == state(of: first) else { break }
        for (place, name) in pagedLists.enumerated() { lists[place] += page[name]?.array ?? [] }
      }
      guard state(of: page) == state(of: first) else { continue }
      let members = (first.object ?? []).filter { member in
        member.key != "next" && !pagedLists.contains(member.key)
      }
      return .object(
        members
          + zip(pagedLists, lists).filter { $0 == "answers" || !$1.isEmpty }.map {
            JSONMember(key: $0, value: .array($1))
          })
    }
    throw WorkFailure(
      "the node learns too much to show all answers as they are at one time: ask again later, or"
        + " read it from a copy of its ledger with --dir")
  }

  private static func state(of page: JSONValue) -> String? {
    // A stored decision is the same whatever else is written.
    let isStored = page["settled"]?.bool == true && page["reestimated"] == nil
    return isStored ? "stored" : page["asOf"]?["lanesRoot"]?.string
  }

  /// The same from the rows of a final ledger.
  private static func stored(_ question: QuestionID, _ arguments: ArgumentList) throws -> JSONValue
  {
    let reader = try LedgerReader(
      directory: try StoredLedger.place(in: arguments.value("dir") ?? "."),
      chain: try LedgerArguments.trust(arguments).chain, tables: Ledger.schemas)
    let found = try reader.snapshot { (reads) throws(LedgerError) in
      Result { try OfflineExplanation(of: question, reads)?.json() }
    }.get()
    guard let found else { throw WorkFailure("the ledger has no question \(question)") }
    return found
  }

  private static func text(_ explanation: JSONValue, _ console: Console) throws -> String {
    var groups = Table([
      ("GROUP", .right), ("SHARE", .right), ("ANSWERS", .right), ("WEIGHT", .right),
      ("FIRST AGENT", .left), ("VALUE", .left),
    ])
    for (place, group) in (explanation["groups"]?.array ?? []).enumerated() {
      groups.append(
        [Table.Cell("\(place)")]
          + row(group, ["share", "answers", "weight", "representative", "value"]))
    }
    var texts = [
      headline(explanation), groups.text(console),
      said(explanation["answers"]?.array ?? [], console),
    ]
    if let words = explanation["lastWords"]?.array {
      texts.append("After the debate:\n" + said(words, console))
    }
    if let height = explanation["decidedHeight"]?.integer {
      texts.append("decided at height \(height)\n")
    }
    return texts.joined(separator: "\n")
  }

  /// The phase, the leading answer, and what to know about them.
  private static func headline(_ explanation: JSONValue) -> String {
    let cell = { (path: String) in AgentList.find(path, in: explanation).map(AgentList.cell) ?? "-"
    }
    var text = "\(cell("phase")), leading answer: \(cell("winner"))\n"
    if let truth = explanation["resolution"], !truth.isNull {
      let aliases = (truth["aliases"]?.array ?? []).map(AgentList.cell)
      text += "true answer: \(([cell("resolution.value")] + aliases).joined(separator: " or "))\n"
    }
    if explanation["numeric"] != nil {
      text +=
        "estimate \(cell("numeric.estimate")), quartiles \(cell("numeric.low")) and"
        + " \(cell("numeric.high"))\n"
    }
    if explanation["capChangedWinner"]?.bool == true {
      text += "Without the cap on each node's weight, another answer would lead.\n"
    }
    if explanation["reestimated"]?.bool == true {
      text +=
        "The winner is the ledger's. Shares and weights are re-estimated from today's records.\n"
    }
    return text
  }

  /// Answers with what they weigh, or what agents held to be right in the end; columns that none of
  /// them has are left out.
  private static func said(_ answers: [JSONValue], _ console: Console) -> String {
    let columns: [(title: String, side: Table.Alignment, key: String)] = [
      ("AGENT", .left, "agent"), ("GROUP", .right, "group"), ("WEIGHT", .right, "weight"),
      ("PART", .right, "part"), ("RIGHT", .right, "correct"), ("OF", .right, "resolvedAnswers"),
      ("INDEPENDENCE", .right, "independence"), ("OWNER", .left, "owner"),
      ("VALUE", .left, "value"), ("REFUSED", .left, "refusedBecause"),
    ]
    let optional = ["part", "owner", "value", "refusedBecause"]
    let shown = columns.filter { column in
      !optional.contains(column.key) || answers.contains { $0[column.key] != nil }
    }
    var table = Table(shown.map { ($0.title, $0.side) })
    for answer in answers { table.append(row(answer, shown.map(\.key))) }
    return table.text(console)
  }

  private static func row(_ value: JSONValue, _ keys: [String]) -> [Table.Cell] {
    keys.map { Table.Cell(AgentList.find($0, in: value).map(AgentList.cell) ?? "-") }
  }
}
