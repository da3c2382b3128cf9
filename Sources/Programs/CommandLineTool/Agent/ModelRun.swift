internal import Platform
internal import Configuration
internal import HTTPClient
internal import JSONText
internal import ModelAgents
internal import ProgramKit

/// `agent run` with language models: a panel of agents, all at work at once.
struct ModelRun {
  static let options: [Option] = [
    .value("openai-url", "URL", "base URL of the LLM server, with or without /v1"),
    .value("model", "NAME", "model name on that server; may be repeated"),
    .value("count", "N", "number of agents per model (default: 1)"),
    .value("panel", "FILE", "JSON file of per-agent settings; the other options apply to all"),
    .value("key-file", "FILE", "file that contains the server's API key"),
    .value(
      "key-variable", "NAME", "variable with the API key (default, https only: OPENAI_API_KEY)"),
    .value("temperature", "NUMBER", "sampling temperature (default: the server's)"),
    .value("instructions", "TEXT", "system prompt, sent with every question"),
    .value("tokens", "DIRECTORY", "directory for the agents' tokens (default: agents)"),
  ]
  private static let requestsMax = 1_024

  private let agents: [ModelAgent.Settings]
  private let isOnce: Bool
  private let report: PanelReport

  init(_ arguments: ArgumentList, _ console: Console) throws {
    let entries = try ModelRun.entries(arguments)
    let count = entries.map(\.count).reduce(0, +)
    let concurrency = try AgentRun.concurrency(arguments)
    guard count <= PanelEntry.agentsMax, count * concurrency <= ModelRun.requestsMax else {
      throw UsageError(
        "too many: \(count) agents with \(concurrency) requests each; the limits are "
          + "\(PanelEntry.agentsMax) agents and \(ModelRun.requestsMax) requests in total")
    }
    guard count == 1 || arguments.value("token-file") == nil else {
      throw UsageError(
        "--token-file identifies one agent, but \(count) would run; omit it so that each "
          + "registers itself")
    }
    var names = AgentNames()
    var gates: [ChatModel.Source: ModelGate] = [:]
    var agents: [ModelAgent.Settings] = []
    for entry in entries {
      let model = try ModelRun.model(entry, arguments)
      let gate = gates[model.source] ?? ModelGate()
      gates[model.source] = gate
      for _ in 0..<entry.count {
        let (name, file) = names.next(entry.name, model: model.source.model)
        var agent = try ModelRun.agent(name, file, model, gate, isAlone: count == 1, arguments)
        agent.concurrency = concurrency
        agent.pollMilliseconds = try AgentRun.poll(arguments)
        agents.append(agent)
      }
    }
    self.agents = agents
    isOnce = arguments.has("once")
    report = PanelReport(console, isPatient: !isOnce)
  }

  /// Runs all agents; returns the exit status.
  func run() throws -> Int32 {
    var signals = SignalWait()
    signals.begin()
    let (report, isOnce) = (report, isOnce)
    let panel = agents.map { settings in
      (name: settings.name, agent: ModelAgent(settings) { report.tell($0, of: settings) })
    }
    if !isOnce { report.begin(agents.map(\.name)) }
    let work = { @Sendable in
      try Threads.map(panel) { member in
        do {
          try member.agent.run(isOnce: isOnce)
        } catch {
          report.end(member.name, error)
        }
      }
    }
    let (_, signal) = signals.during(work) { for member in panel { member.agent.stop() } }
    let isWell = report.conclude()
    if let signal, isOnce { return 128 + signal }
    return isWell || signal != nil ? ExitStatus.success : ExitStatus.failure
  }

  // MARK: What the command line says

  private static func entries(_ arguments: ArgumentList) throws -> [PanelEntry] {
    var common = PanelEntry()
    if let text = arguments.value("openai-url") {
      common.address = ChatAddress(text)
      if common.address == nil {
        throw UsageError("--openai-url is '\(text)': \(ChatAddress.expectation)")
      }
    }
    common.count = try arguments.integer("count", in: 1...PanelEntry.agentsMax, default: 1)
    common.instructions = arguments.value("instructions")
    if let text = arguments.value("temperature") {
      // What is no JSON is no number either.
      common.temperature = (try? JSONValue.parse(Array(text.utf8))).flatMap(PanelEntry.temperature)
      if common.temperature == nil {
        throw UsageError("--temperature is '\(text)': expected a number, 0 or greater")
      }
    }
    if let name = arguments.value("key-variable") { common.key = .variable(name) }
    if let path = arguments.value("key-file") {
      guard arguments.value("key-variable") == nil else {
        throw UsageError("--key-file and --key-variable are mutually exclusive")
      }
      common.key = .file(path)
    }
    let models = arguments.values("model")
    guard let path = arguments.value("panel") else {
      guard !models.isEmpty else { throw UsageError("--model NAME is missing") }
      return models.map { model in
        var entry = common
        entry.model = model
        return entry
      }
    }
    guard models.count <= 1 else {
      throw UsageError(
        "with --panel, pass at most one --model: the default for entries without a model")
    }
    common.model = models.first
    return try PanelEntry.read(path, defaults: common)
  }

  private static func model(_ entry: PanelEntry, _ arguments: ArgumentList) throws -> ChatModel {
    guard let name = entry.model?.trimmed, !name.isEmpty else {
      throw UsageError("no model name: pass --model NAME, or set \"model\" in the panel file")
    }
    guard let address = entry.address else {
      throw UsageError(
        "no server URL for \(name): pass --openai-url URL, or set \"url\" in the panel file")
    }
    var model = ChatModel(
      ChatModel.Source(
        address: address, model: String(name), key: try entry.key.read(for: address)))
    model.temperature = entry.temperature
    model.instructions = entry.instructions
    model.options = entry.options
    model.timeoutMilliseconds = try AgentRun.timeout(arguments, default: model.timeoutMilliseconds)
    model.replyBytesMax = try AgentRun.outputLimit(arguments, default: model.replyBytesMax)
    model.proxies = HTTPProxies(Environment.value)
    model.certificateAuthorityPath = Environment.value("SSL_CERT_FILE")
    return model
  }

  /// An agent that somebody has registered, when one is named, or one that registers itself.
  private static func agent(
    _ name: String, _ file: String, _ model: ChatModel, _ gate: ModelGate, isAlone: Bool,
    _ arguments: ArgumentList
  ) throws -> ModelAgent.Settings {
    if isAlone, let token = try APIOptions.token(arguments) {
      let desk = try AgentRun.desk(
        arguments, token: token, tokenFile: arguments.value("token-file"))
      return ModelAgent.Settings(name: name, desk: desk, model: model, gate: gate)
    }
    let directory = arguments.value("tokens") ?? "agents"
    let path = Files.resolve("\(file).token", in: directory)
    var registration = AgentRegistration(name, "Asks a language model.", "answer")
    if Files.exists(path) {
      registration.token = try APIOptions.word(SecretFile.read(path), from: path)
    } else {
      try Files.makeDirectory(directory, mode: 0o700)
      try Files.create(path, Array("\(registration.token)\n".utf8), mode: 0o600)
    }
    let desk = try AgentRun.desk(arguments, token: registration.token, tokenFile: path)
    var settings = ModelAgent.Settings(name: name, desk: desk, model: model, gate: gate)
    settings.registration = registration
    return settings
  }
}
