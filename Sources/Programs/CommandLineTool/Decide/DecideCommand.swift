internal import Configuration
internal import AnswerCore
internal import JSONText
internal import Juries
internal import Platform
internal import ProgramKit

/// `decide`: asks named agents, waits for their decision, and states it in the exit status.
enum DecideCommand {
  /// The exit status for a decision against the action: false, or another choice than `--expect`.
  private static let refused: Int32 = 3
  /// The exit status for a question that has ended without a decision.
  private static let undecided: Int32 = 4

  static let command = Subcommand(
    "decide", group: .agent, summary: "Have named agents decide a question by a rule",
    usage: "TEXT",
    details: """
      Asks the respondents, waits, and prints the decision and each response. The question
      is a boolean unless it has a --type, choices or a --schema.

      Exits 0 for a decision, but 3 if it is no, or another choice than --expect. Exits 4 if
      there is no decision, and 1 after an error. So 'decide ... && ACTION' runs the action
      of a boolean question only after a yes.
      """,
    options: AgentCommands.common + QuestionOptions.form + [
      .value("respondents", "AGENTS", "the names or IDs of the agents, separated by commas"),
      .value("rule", "RULE", "majority (default), all, weighted, or a number of votes"),
      .value("timeout", "SECONDS", "time that the respondents have (default: 300)"),
      .flag("review", "without a decision, wait for a person to decide in the web UI"),
      .value("expect", "CHOICE", "exit 3 if the decision is another choice"),
      .value("key", "KEY", "makes a repeated call find the same question (default: random)"),
      .value("receipt", "FILE", "save the receipt, for verify-proof"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example(
        "decide 'May the agent drop the table users?' --respondents ada,ben,cleo --rule all"
          + " --token-file asker.token", "exits 0 only if all three say yes"),
      Subcommand.Example(
        "decide 'Release 2.4?' --choice ship --choice wait --expect ship --respondents ada,ben,cleo"
          + " --review --key release-2.4 --token-file asker.token", "a person is the fallback"),
    ]
  ) { try run($0, $1) }

  private static func run(_ arguments: ArgumentList, _ console: Console) throws -> Int32 {
    let seconds = try arguments.integer("timeout", in: 1...31_622_400, default: Jury.timeoutSeconds)
    let fields = try fields(arguments).merging(["deadlineSeconds": .number(seconds)])
    _ = try arguments.required("respondents")
    if let path = arguments.value("receipt") { try checkReceiptFile(path) }
    let client = try APIOptions.authorized(arguments)
    let jury = Jury(allowsReview: arguments.has("review"))
    let respondents = try QuestionOptions.respondents(arguments, client)
    try QuestionOptions.requireDistinct(respondents)
    let posting = jury.posting(fields, respondents: respondents)
    let key = arguments.value("key") ?? APIClient.freshKey()
    let outcome: JSONValue
    let question: JuryQuestion
    do {
      question = try JuryQuestion(asking: posting, key: key, of: jury, client)
      let queue = APIClient.page(at: try APIOptions.endpoints(arguments)[0]) + "#review"
      outcome = try question.awaitEnd(timeoutSeconds: seconds) {
        console.error("the respondents did not decide \(question.id); waiting for \(queue)")
      }
    } catch  where JuryQuestion.isTransient(error) {
      console.error("to continue without asking twice, run it again with: --key \(key)")
      throw error
    }
    let report = jury.report(on: question.id, outcome, responses: try question.responses())
    let text = OutcomeText(console, names: AgentDirectory(querying: client))
    console.write(arguments, report, arguments.wantsJSON ? "" : text.decision(report))
    if let path = arguments.value("receipt") {
      try Files.save(path, try question.receipt().compact + [0x0a])
    }
    guard let value = report["value"] else {
      console.error("no decision: \(report["cause"]?.string ?? "")")
      return undecided
    }
    return isApproval(value, arguments) ? ExitStatus.success : refused
  }

  /// Fails before anyone is asked if the receipt could not be saved.
  private static func checkReceiptFile(_ path: String) throws {
    let directory = Files.parent(of: try Files.absolute(path))
    guard Files.isDirectory(directory), !Files.isDirectory(path) else {
      throw UsageError("--receipt is '\(path)': expected a file in a directory that exists")
    }
    try Files.checkWritable(Files.exists(path) ? path : directory)
  }

  /// Returns the fields of the question that the options give.
  private static func fields(_ arguments: ArgumentList) throws -> JSONValue {
    let text = try arguments.argument(0, "TEXT")
    if let expected = arguments.value("expect"), !arguments.values("choice").contains(expected) {
      throw UsageError("--expect is '\(expected)': expected one of the choices")
    }
    let form = try QuestionOptions.formFields(arguments)
    // As text, a decided "no" would exit 0 and open a gate.
    let isUntyped = ["type", "choices", "schema"].allSatisfy { form[$0] == nil }
    return form.merging([
      "text": .string(text), "type": isUntyped ? "boolean" : form["type"],
      "rule": arguments.value("rule").map(Jury.rule),
    ])
  }

  private static func isApproval(_ value: JSONValue, _ arguments: ArgumentList) -> Bool {
    guard let expected = arguments.value("expect") else { return value != .bool(false) }
    // Choices such as yes and no, or 1 and 2, are decided as booleans or numbers.
    let typed = AnswerFormat.inferred(from: arguments.values("choice")).typedValue(of: expected)
    return value == .string(expected) || value.normalized == typed?.normalized
  }
}
