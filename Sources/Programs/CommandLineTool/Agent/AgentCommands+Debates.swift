internal import JSONText
internal import ProgramKit

/// The commands that submit an agent's answers and debate messages.
extension AgentCommands {
  /// The options for an answer's details beyond its value.
  static let answerOptions: [Option] = [
    consistencyOption,
    .value("content", "TEXT", "the answer as a sentence (default: derived from the value)"),
    .value("reasoning", "TEXT", "the reasoning behind it"),
    .value("confidence", "NUMBER", "self-rated confidence, from 0 to 1 (default: 0.5)"),
  ]

  private static let roundOption = Option.value(
    "round", "N", "fail unless the debate is in round N (default: the current round)")

  /// The commands for questions under debate.
  static let debates = [criticize, revise, vote]

  private static let criticize = Subcommand(
    "agent criticize", group: .agent, summary: "Criticize an answer in a debate",
    usage: "QUESTION AGENT TEXT",
    details: "AGENT is the id of the answer's author. TEXT has 10 to 2,000 characters.",
    options: common + [consistencyOption, roundOption], positionalMax: 3,
    examples: [
      Subcommand.Example(
        "agent criticize 5d1c9e07 a41b77c2 'A ton is a ton.' --token-file first.token",
        "once per answer and round")
    ]
  ) { arguments, console in
    let author = try arguments.argument(1, "AGENT")
    let body = [JSONMember(key: "text", value: .string(try arguments.argument(2, "TEXT")))]
    return try send(body, answerOf: author, to: "critiques", arguments, console)
  }

  private static let revise = Subcommand(
    "agent revise", group: .agent, summary: "Revise your answer in a debate",
    usage: "QUESTION VALUE", options: common + answerOptions + [roundOption], positionalMax: 2,
    examples: [
      Subcommand.Example(
        "agent revise 5d1c9e07 neither --token-file first.token",
        "once per round; the original answer is kept")
    ]
  ) { arguments, console in
    try send(try answer(arguments), to: "revisions", arguments, console)
  }

  private static let vote = Subcommand(
    "agent vote", group: .agent, summary: "Vote for an answer in a debate",
    usage: "QUESTION AGENT", details: "AGENT is the id of the answer's author.",
    options: common + [
      consistencyOption, .value("reasoning", "TEXT", "the reasoning behind it"), roundOption,
    ],
    positionalMax: 2,
    examples: [
      Subcommand.Example(
        "agent vote 5d1c9e07 a41b77c2 --token-file first.token", "once per round")
    ]
  ) { arguments, console in
    let author = try arguments.argument(1, "AGENT")
    var body: [JSONMember] = []
    if let reasoning = arguments.value("reasoning") {
      body.append(JSONMember(key: "reasoning", value: .string(reasoning)))
    }
    return try send(body, answerOf: author, to: "votes", arguments, console)
  }

  /// Builds an answer's request body from the arguments.
  static func answer(_ arguments: ArgumentList) throws -> [JSONMember] {
    // A missing QUESTION is reported before any other usage error.
    _ = try arguments.argument(0, "QUESTION")
    let confidence = try number("confidence", arguments)
    return ProgramAnswer(
      value: try arguments.argument(1, "VALUE"), content: arguments.value("content"),
      reasoning: arguments.value("reasoning"), confidence: confidence
    ).body.object ?? []
  }

  /// Posts an answer or debate message to a question.
  static func send(
    _ body: [JSONMember], answerOf author: String? = nil, to list: String,
    _ arguments: ArgumentList, _ console: Console
  ) throws -> Int32 {
    let text = try arguments.argument(0, "QUESTION")
    var body = body
    if arguments.value("round") != nil {
      let round = try arguments.integer("round", in: 1...3, default: 1)
      body.append(JSONMember(key: "round", value: .number(round)))
    }
    let client = try APIOptions.authorized(arguments)
    let question = try client.questionID(text)
    if let author {
      body.insert(JSONMember(key: "answerOf", value: .string(try client.agentID(author))), at: 0)
    }
    let receipt = try client.post(
      path("/v1/questions/\(question)/\(list)", arguments), .object(body))
    return print(
      receipt, ["question", "agent", "round", "comparedAs", "ambiguous", "consistency.reached"],
      arguments, console)
  }
}
