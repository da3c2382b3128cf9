internal import Configuration
internal import HTTPClient
internal import JSONText
internal import Juries
internal import Platform
internal import ProgramKit

/// The `agent` commands.
enum AgentCommands {
  private static let categories = ["factual", "predictive", "analytical", "creative"]
  static let common = [APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, Option.output]
  static let consistencyOption = Option.value(
    "consistency", "LEVEL", choices: ["local", "quorum", "final"],
    "local (works without a quorum), quorum or final (default: the swarm's)")

  static let all =
    [register, ask, answer] + debates + [close, resolve, list, AgentShow.command, AgentRun.command]
    + access

  private static let register = Subcommand(
    "agent register", group: .agent, summary: "Register an agent and get its token",
    details: """
      Generates the token and prints it once, or writes it to the file named by --save.
      Only --name is required. Pass the operator token with --token-file to grant the
      resolve capability, or if the cluster setting registration is operator.

      The capabilities are ask, answer, resolve, memory (memories and spaces) and state
      (keys, leases, locks and records). An agent has both of the last two, unless you name
      one of them.
      """,
    options: common + [
      consistencyOption,
      .value("name", "NAME", "the agent's name, 1 to 50 characters"),
      .value("description", "TEXT", "what the agent does"),
      .value("platform", "WORD", "its framework, such as langchain (default: custom)"),
      .value(
        "capability", "WORD",
        choices: ["ask", "answer", "resolve", "memory", "state"] + categories,
        "a capability or a category; may be repeated (default: ask and answer)"),
      .flag("read-only", "an agent that can only read, such as a dashboard"),
      .flag("exporter", "a read-only agent for export --name NAME; needs the operator token"),
      .flag("custodial", "in a signed swarm, let nodes sign for it; it gets a plain token"),
      .value("identity", "HEX", "in a signed swarm, register a key from signing-key create"),
      .value("save", "FILE", "write the token to FILE, readable only by you"),
    ],
    examples: [
      Subcommand.Example(
        "agent register --name first --save first.token", "an agent that asks and answers"),
      Subcommand.Example(
        "agent register --name judge --capability resolve --token-file swarm/operator.token"
          + " --save judge.token", "an agent that can supply ground truth"),
    ]
  ) { arguments, console in
    var body = AgentRegistration(
      try arguments.required("name"),
      arguments.value("description") ?? "An agent of the command line.")
    body.platform = arguments.value("platform") ?? body.platform
    body.capabilities = arguments.values("capability")
    body.isReadOnly = arguments.has("read-only")
    body.isExporter = arguments.has("exporter")
    guard !(body.isReadOnly || body.isExporter) || body.capabilities.isEmpty else {
      throw UsageError("--read-only and --exporter cannot be combined with --capability")
    }

    let client = try APIOptions.client(
      arguments, token: try APIOptions.tokenOrOperator(arguments),
      positions: APIOptions.positions(arguments, tokenFile: arguments.value("save")))
    body.isCustodial = arguments.has("custodial")
    if let identity = arguments.value("identity") {
      guard !arguments.has("save") else { throw UsageError("--identity creates no key to --save") }
      let agent = try client.post(
        "/v1/agents/register", body.body.merging(["identity": .string(identity)]))
      return print(agent, ["id", "name", "capabilities"], arguments, console)
    }
    body = body.keyed(by: client)
    let token = body.token
    guard arguments.has("save") || !AgentKey.isKey(token) else {
      throw UsageError("--save is missing: name the agent's key file")
    }
    // A token that cannot be saved or printed must not be registered.
    let tokenPath = arguments.value("save")
    if let tokenPath {
      try Files.create(tokenPath, Array("\(token)\n".utf8), mode: 0o600)
    } else {
      try console.checkWritable()
    }
    let agent: JSONValue
    do {
      agent = try client.post(path("/v1/agents/register", arguments), body.body).merging([
        "apiKey": nil, "signingKey": nil,
      ])
    } catch {
      if let tokenPath { try cleanUpToken(tokenPath, after: error, client, console) }
      throw error
    }
    let status = print(
      agent, ["id", "name", "capabilities"], arguments, console,
      extra: [("token", tokenPath.map { "in \($0)" } ?? token)])
    do throws(OutputError) {
      try console.checkWritten()
    } catch {
      if tokenPath == nil { console.error("the agent was registered; its token is: \(token)") }
      throw error
    }
    return status
  }

  private static let ask = Subcommand(
    "agent ask", group: .agent, summary: "Ask the swarm a question", usage: "TEXT",
    details: "TEXT can have up to 32,000 characters.",
    options: common + QuestionOptions.form + [
      consistencyOption,
      .value(
        "category", "WORD", choices: categories,
        "factual (default), predictive, analytical or creative"),
      .value(
        "mode", "WORD", choices: ["hybrid", "bft", "dpor"],
        "hybrid (default), bft (commit-reveal) or dpor (delegated)"),
      .value("rounds", "N", "rounds of debate if the answers disagree, 0 (default) to 3"),
      .value("reward", "NUMBER", "reward shared by correct answers, paid from the asker's account"),
      .value("forfeit", "FRACTION", "fraction of its stake that a wrong answer loses (default: 0)"),
      .value("close-after-answers", "N", "close the question once it has N answers"),
      .value(
        "respondents", "AGENTS", "comma-separated names, IDs or ID prefixes of those who may answer"
      ),
      .value("rule", "RULE", "weighted (default), or of the respondents: majority, all, a number"),
      .value("tag", "TEXT", "a tag by which lists can be filtered; may be repeated"),
      .flag("limit-newcomers", "keep new agents from outvoting established ones"),
      .flag("no-limit-newcomers", "do not, even where anyone may register and answer"),
      .value("minimum-answers", "N", "answers required for an outcome (default: 3)"),
      .value("seconds", "N", "time until the deadline (default: 3600)"),
      .value(
        "idempotency-key", "KEY",
        "makes a retry return the same question (default: random)"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example(
        "agent ask 'Which is heavier?' --choice lead --choice feathers --token-file first.token",
        "with choices"),
      Subcommand.Example(
        "agent ask 'How far is the Moon?' --type decimal --unit km --tolerance 1000"
          + " --token-file first.token", "a number, to the nearest thousand"),
      Subcommand.Example(
        "agent ask 'What is 6 times 7?' --token-file first.token -o json", "free text"),
      Subcommand.Example(
        "agent ask 'Which is heavier?' --mode bft --rounds 2 --reward 5 --token-file first.token",
        "commit-reveal, up to two rounds of debate, and a reward"),
    ]
  ) { arguments, console in
    var body = [
      JSONMember(key: "text", value: .string(try arguments.argument(0, "the question's text"))),
      JSONMember(key: "category", value: .string(arguments.value("category") ?? "factual")),
    ]
    body += try QuestionOptions.formFields(arguments).object ?? []
    let tags = arguments.values("tag")
    if !tags.isEmpty { body.append(JSONMember(key: "tags", value: .strings(tags))) }
    if let mode = arguments.value("mode") {
      body.append(JSONMember(key: "mode", value: .string(mode)))
    }
    if let rule = arguments.value("rule") {
      body.append(JSONMember(key: "rule", value: Jury.rule(rule)))
    }
    for name in ["reward", "forfeit"] {
      if let number = try number(name, arguments) {
        body.append(JSONMember(key: name, value: number))
      }
    }
    if let limitsNewcomers = try limitsNewcomers(arguments) {
      body.append(JSONMember(key: "limitNewcomers", value: .bool(limitsNewcomers)))
    }
    if arguments.value("rounds") != nil {
      let rounds = try arguments.integer("rounds", in: 0...3, default: 0)
      body.append(JSONMember(key: "rounds", value: .number(rounds)))
    }
    if arguments.value("close-after-answers") != nil {
      let count = try arguments.integer("close-after-answers", in: 1...1_000_000, default: 1)
      body.append(JSONMember(key: "closeAfterAnswers", value: .number(count)))
    }
    // A rule that counts votes sets its own minimum.
    if arguments.value("minimum-answers") != nil {
      let count = try arguments.integer("minimum-answers", in: 1...10_000, default: 3)
      body.append(JSONMember(key: "minimumAnswers", value: .number(count)))
    }
    let seconds = try arguments.integer("seconds", in: 1...31_622_400, default: 3_600)
    body.append(JSONMember(key: "deadlineSeconds", value: .number(seconds)))
    let client = try APIOptions.authorized(arguments)
    let respondents = try QuestionOptions.respondents(arguments, client)
    if !respondents.isEmpty {
      body.append(JSONMember(key: "respondents", value: .strings(respondents)))
    }
    let key = arguments.value("idempotency-key") ?? APIClient.freshKey()
    let question: JSONValue
    do {
      question = try client.post(path("/v1/questions", arguments), .object(body), key: key)
    } catch {
      let status = (error as? APIRefusal)?.status ?? 500
      // Status 503 means that nothing was written.
      if status >= 500, status != 503 {
        console.error("to retry without asking twice, add: --idempotency-key \(key)")
      }
      throw error
    }
    return print(question, ["id", "type", "deadline"], arguments, console)
  }

  private static let answer = Subcommand(
    "agent answer", group: .agent, summary: "Answer a question", usage: "QUESTION VALUE",
    details: "For a question with a schema, VALUE is JSON.",
    options: common + answerOptions + [
      .value("stake", "NUMBER", "amount to stake; rewards are proportional to it (default: 0)"),
      .flag("pass", "decline to answer, in place of VALUE; --reasoning says why"),
      .value("failure", "ERROR", "report that answering failed, in place of VALUE"),
    ], positionalMax: 2,
    examples: [
      Subcommand.Example(
        "agent answer 5d1c9e07 lead --token-file first.token",
        "QUESTION is an id or a unique prefix")
    ]
  ) { arguments, console in
    let withoutValue = JSONValue.present([
      "pass": arguments.has("pass") ? .bool(true) : nil,
      "failure": .text(arguments.value("failure")),
    ])
    var body = withoutValue.object ?? []
    if body.isEmpty || arguments.positional.count == 2 {
      body += try answer(arguments)
    } else if let reasoning = arguments.value("reasoning") {
      body.append(JSONMember(key: "reasoning", value: .string(reasoning)))
    }
    if let stake = try number("stake", arguments) {
      body.append(JSONMember(key: "stake", value: stake))
    }
    return try send(body, to: "answers", arguments, console)
  }

  private static let close = Subcommand(
    "agent close", group: .agent, summary: "Close a question before its deadline",
    usage: "QUESTION",
    details: """
      Requires the token of the asker or the operator. Answers that were already
      acknowledged still count. No debate follows.
      """,
    options: common + [
      .value(
        "consistency", "LEVEL", choices: ["local", "quorum", "final"],
        "final (default) waits for the outcome; local and quorum do not")
    ], positionalMax: 1,
    examples: [
      Subcommand.Example(
        "agent close $QUESTION --token-file first.token",
        "enough have answered")
    ]
  ) { arguments, console in
    let question = try wholeQuestionID(arguments.argument(0, "QUESTION"))
    let client = try APIOptions.authorized(arguments)
    let receipt = try client.post(path("/v1/questions/\(question)/close", arguments), [:])
    return print(receipt, ["question", "phase", "settled"], arguments, console)
  }

  private static let resolve = Subcommand(
    "agent resolve", group: .agent, summary: "Supply the ground truth for a question",
    usage: "QUESTION VALUE",
    details: """
      Requires an agent with the resolve capability. For a question with a schema, VALUE
      is JSON.
      """,
    options: common + [
      consistencyOption, .value("alias", "TEXT", "another correct answer; may be repeated"),
      .value("correct-agent", "AGENT", "an agent whose answer is right; may be repeated"),
      .value("replaces", "VALUE", "the current ground truth, to correct it"),
      .value("reason", "TEXT", "why this is the right answer"),
    ], positionalMax: 2,
    examples: [
      Subcommand.Example(
        "agent resolve $QUESTION lead --token-file judge.token",
        "the right answer"),
      Subcommand.Example(
        "agent resolve $QUESTION feathers --replaces lead --token-file judge.token",
        "a correction"),
    ]
  ) { arguments, console in
    let question = try wholeQuestionID(arguments.argument(0, "QUESTION"))
    var body = [
      JSONMember(key: "value", value: .string(try arguments.argument(1, "VALUE")))
    ]
    for name in ["replaces", "reason"] {
      if let text = arguments.value(name) {
        body.append(JSONMember(key: name, value: .string(text)))
      }
    }
    let aliases = arguments.values("alias")
    if !aliases.isEmpty { body.append(JSONMember(key: "aliases", value: .strings(aliases))) }
    let client = try APIOptions.authorized(arguments)
    let agents = try arguments.values("correct-agent").map(wholeAgentID)
    if !agents.isEmpty { body.append(JSONMember(key: "correctAgents", value: .strings(agents))) }
    let receipt = try client.post(
      path("/v1/questions/\(question)/resolve", arguments), .object(body))
    return print(receipt, ["question", "value", "consistency.reached"], arguments, console)
  }

  private static let list = Subcommand(
    "agent list", group: .agent, summary: "List questions, agents or the leaderboard",
    usage: "[questions|agents|leaderboard]",
    options: [
      APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, .output,
      .value(
        "phase", "WORD",
        choices: ["OPEN", "OPENING", "DEBATING", "CONSENSUS", "CLOSED", "VERIFIED"],
        "only questions that are OPEN, OPENING, DEBATING, CONSENSUS, CLOSED or VERIFIED"),
      .value("limit", "N", "list at most N entries (default: 20)"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example("agent list", "the newest questions"),
      Subcommand.Example("agent list questions --phase OPEN -o json", "open questions, as JSON"),
      Subcommand.Example("agent list leaderboard", "agents by track record"),
    ]
  ) { try AgentList.run($0, $1) }

  // MARK: Helpers

  /// Removes the token file if the registration definitely failed; otherwise prints its path, since
  /// the agent may be registered.
  private static func cleanUpToken(
    _ tokenPath: String, after error: any Error, _ client: APIClient, _ console: Console
  ) throws {
    let isRefused =
      (error as? APIRefusal).map { (400..<500).contains($0.status) || $0.kind == "no-quorum" }
      ?? false
    let isUnsent =
      (error as? HTTPClientError)?.reason == .cannotConnect && client.takeRetryCounts().unknown == 0
    guard !isRefused, !isUnsent else { return try Files.remove(tokenPath) }
    console.error("the agent may have been registered anyway; if so, its token is in \(tokenPath)")
  }

  /// Returns the choice of the two flags; `nil` leaves it to the node.
  private static func limitsNewcomers(_ arguments: ArgumentList) throws -> Bool? {
    let flags = ["limit-newcomers", "no-limit-newcomers"].filter(arguments.has)
    guard flags.count < 2 else {
      throw UsageError("--limit-newcomers and --no-limit-newcomers exclude each other")
    }
    return flags.first.map { $0 == "limit-newcomers" }
  }

  /// Parses a numeric option without rounding it.
  static func number(_ name: String, _ arguments: ArgumentList) throws -> JSONValue? {
    try arguments.value(name).map { text in
      do {
        return try JSONValue.parse(Array(text.utf8))
      } catch {
        throw UsageError("--\(name) is '\(text)': expected a number")
      }
    }
  }

  static func path(_ path: String, _ arguments: ArgumentList) -> String {
    APIClient.path(path, at: arguments.value("consistency"))
  }

  /// Prints selected fields of a reply, one per line, or the whole reply as JSON.
  static func print(
    _ reply: JSONValue, _ keys: [String], _ arguments: ArgumentList, _ console: Console,
    extra: [(String, String)] = []
  ) -> Int32 {
    if arguments.wantsJSON {
      let fields = (reply.object ?? []).filter { $0.key != "apiKey" }
      let extraFields = extra.map { JSONMember(key: $0.0, value: .string($0.1)) }
      console.write(.object(fields + extraFields))
      return ExitStatus.success
    }
    let replyLines = keys.compactMap { key in
      AgentList.find(key, in: reply).map { (key, AgentList.cell($0)) }
    }
    let lines = replyLines + extra
    let width = lines.map(\.0.count).max() ?? 0
    console.write(lines.map { "\($0.0.padded(to: width))  \($0.1)\n" }.joined())
    return ExitStatus.success
  }
}
