internal import Glibc
internal import ProgramKit

/// `agent run`: the verb around `ProgramAgent` and `ModelAgent`.
enum AgentRun {
  static let verb = Verb(
    "agent run", group: .agent,
    summary: "Let a program or language models answer the open questions",
    usage: "--openai-url URL --model NAME | --exec PROGRAM [ARGUMENT…]",
    details: """
      With --exec, PROGRAM is started once per open question that the agent has not
      answered. It reads the question as one JSON object from its standard input and
      writes its answer to its standard output: plain text, or {"value": …} with
      content, reasoning and confidence as it likes, also in a Markdown fence. A
      program that ends with another status than 0, hangs or writes too much gives no
      answer. --exec takes the rest of the command line, so it comes last.

      With --openai-url, language models are asked: at llama.cpp, Ollama, vLLM, LM
      Studio, OpenAI or any other server that takes POST /v1/chat/completions. Each
      model is an agent of its own, which registers itself and keeps its token in
      ./agents. A key is read from a file or a variable, by default for https:// from
      OPENAI_API_KEY. --panel FILE describes agents that differ in more than the
      model.
      """,
    options: common + ModelRun.options + [
      .value("exec", "PROGRAM…", "the program and its arguments")
    ],
    remainder: "exec",
    examples: [
      Verb.Example(
        "agent run --token-file first.token --once --exec echo 42",
        "the shortest agent there is"),
      Verb.Example(
        "agent run --token-file first.token --concurrency 4 --exec python3 agent.py", "until Ctrl-C"
      ),
      Verb.Example(
        "agent run --openai-url http://127.0.0.1:11434 --model llama3.2 --model qwen3",
        "two models of a server on this host"),
      Verb.Example(
        "agent run --openai-url https://api.openai.com/v1 --model gpt-4o-mini --key-file key",
        "a model behind a key"),
    ]
  ) { arguments, console in
    let modelOption = ModelRun.options.first { !arguments.values($0.name).isEmpty }
    guard let program = arguments.rest.first, !program.isEmpty else {
      guard modelOption != nil else {
        throw UsageError("--exec PROGRAM is missing, or --openai-url URL with --model NAME")
      }
      return try ModelRun(arguments, console).run()
    }
    if let modelOption {
      throw UsageError("--\(modelOption.name) is for language models, and --exec runs a program")
    }
    return try run(program, arguments, console)
  }

  private static let common: [Option] = [
    APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, AgentVerbs.levelOption,
    .flag("once", "answer what is open and end"),
    .value("concurrency", "N", "runs or requests at a time, of each agent (default: 1)"),
    .value(
      "timeout", "MILLISECONDS", "how long one may take (default: 30000, for a model 120000)"),
    .value(
      "output-limit", "BYTES", "how much one may write (default: 65536, for a model 1048576)"),
    .value("poll", "MILLISECONDS", "how often to look for questions (default: 1000)"),
    .value(
      "category", "WORD", choices: ["factual", "predictive", "analytical", "creative"],
      "only questions of this category"),
  ]

  /// What the command line says of an agent's place at the nodes.
  static func desk(
    _ arguments: ArgumentList, token: String, tokenFile: String?
  ) throws -> QuestionDesk.Settings {
    var desk = QuestionDesk.Settings(endpoints: try APIOptions.endpoints(arguments), token: token)
    desk.consistency = arguments.value("consistency") ?? "local"
    desk.authorityFile = try APIOptions.trustedAuthority(arguments)
    desk.category = arguments.value("category")
    desk.positions = APIOptions.positions(arguments, tokenFile: tokenFile)
    return desk
  }

  static func concurrency(_ arguments: ArgumentList) throws -> Int {
    try arguments.integer("concurrency", in: 1...256, default: 1)
  }

  static func timeout(_ arguments: ArgumentList, default fallback: Int) throws -> Int {
    try arguments.integer("timeout", in: 1...3_600_000, default: fallback)
  }

  static func outputLimit(_ arguments: ArgumentList, default fallback: Int) throws -> Int {
    try arguments.integer("output-limit", in: 1...(16 << 20), default: fallback)
  }

  static func poll(_ arguments: ArgumentList) throws -> Int {
    try arguments.integer("poll", in: 10...3_600_000, default: 1_000)
  }

  // MARK: Programs

  private static func run(
    _ program: String, _ arguments: ArgumentList, _ console: Console
  ) throws -> Int32 {
    let token = try APIOptions.requiredToken(arguments)
    let desk = try desk(arguments, token: token, tokenFile: arguments.value("token-file"))
    var settings = ProgramAgent.Settings(desk, program: arguments.rest)
    settings.concurrency = try concurrency(arguments)
    settings.limits.timeoutMilliseconds = try timeout(
      arguments, default: settings.limits.timeoutMilliseconds)
    settings.limits.outputBytesMax = try outputLimit(
      arguments, default: settings.limits.outputBytesMax)
    settings.pollMilliseconds = try poll(arguments)
    do {
      try ProcessLaunch.check(program)
      return try run(settings, isOnce: arguments.has("once"), console)
    } catch let fault as ProgramFault {
      console.error("\(ThisProgram.name) agent run: the program \(fault)")
      return ExitStatus.failure
    }
  }

  private static func run(
    _ settings: ProgramAgent.Settings, isOnce: Bool, _ console: Console
  ) throws -> Int32 {
    var failures = 0
    var agent = ProgramAgent(settings) { event in
      console.error(describe(event))
      if case .failed = event { failures += 1 }
    }
    guard isOnce else {
      try agent.run { false }
      return ExitStatus.success
    }
    let accepted = try agent.runOnce()
    console.error("\(accepted) answers were accepted, \(failures) runs gave none")
    return failures == 0 ? ExitStatus.success : ExitStatus.failure
  }

  private static func describe(_ event: ProgramAgent.Event) -> String {
    switch event {
    case .answered(let question, let value): "\(question): answered \(value)"
    case .refused(let question, let reason): "\(question): refused: \(reason)"
    case .failed(let question, let fault): "\(question): the program \(fault)"
    case .passedOver(let member):
      "the program writes '\(member)', which no answer has; it is passed over"
    case .unreachable(let reason): "no questions: \(reason)"
    }
  }
}
