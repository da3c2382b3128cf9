internal import Crypto
internal import HTTPClient
internal import JSONText
internal import Platform
internal import ProgramKit

/// An agent's main loop, which polls the nodes for questions, dispatches them to workers and
/// submits the answers.
struct ModelDispatcher {
  /// The target number of questions per poll, which is exceeded by at most one page.
  private static let questionsPerPoll = 100
  /// The longest wait for a reply before the queue is checked again.
  private static let waitMillisecondsMax = 60_000

  private let settings: ModelAgent.Settings
  private let shared: Monitor<ModelAgent.SharedState>
  private let report: (ModelAgent.Event) -> Void
  private let nodes: QuestionClient
  private var queue: QuestionQueue
  /// Answers that no node has accepted yet.
  private var answers: [(item: QuestionQueue.Item, submission: ModelAgent.Submission)] = []
  private var memory: AgentMemory
  /// The debate rounds that were read and wait for the model.
  private var debates: [AskedQuestion] = []
  private var isRegistered: Bool
  private var isDisconnected = false

  init(
    _ settings: ModelAgent.Settings, _ shared: Monitor<ModelAgent.SharedState>,
    _ report: @escaping (ModelAgent.Event) -> Void
  ) {
    self.settings = settings
    self.shared = shared
    self.report = report
    nodes = QuestionClient(settings.nodes) { shared.read { $0.isStopped } }
    memory = AgentMemory(settings.memory, nodes.client)
    queue = QuestionQueue(settings.retries, seed: Entropy.seed())
    isRegistered = settings.registration == nil
  }

  private var isStopped: Bool { shared.read { $0.isStopped } }

  // MARK: Main loop

  /// Answers questions until the agent is stopped.
  mutating func run() throws {
    while !isStopped {
      let nextPoll = SystemClock.milliseconds + settings.pollMilliseconds
      try withNodes { dispatcher in
        try dispatcher.register()
        try dispatcher.send()
        try dispatcher.poll()
      }
      while !isStopped, SystemClock.milliseconds < nextPoll {
        step(until: nextPoll)
        if !answers.isEmpty, !isDisconnected { try withNodes { try $0.send() } }
      }
    }
  }

  /// Answers the currently open questions.
  mutating func runOnce() throws {
    try register()
    try pollDebates()
    try nodes.forEachPage { page in
      updateQueue(page)
      while !isStopped,
        queue.inFlightCount > 0 || queue.nextDue(at: SystemClock.milliseconds) != nil
      {
        step(until: .max)
        try send()
        if settings.breaker.isExhausted { throw WorkFailure("the model is unavailable") }
      }
      return !isStopped
    }
    memory.learn(from: nil, report)
  }

  /// Runs requests against the nodes. A failure is reported once, and retried on the next poll.
  private mutating func withNodes(_ body: (inout ModelDispatcher) throws -> Void) throws {
    do {
      try body(&self)
      if isDisconnected { report(.nodesRecovered) }
      isDisconnected = false
    } catch let interruption as Interruption {
      throw interruption
    } catch let refusal as APIRefusal where refusal.status == 401 && settings.registration != nil {
      // The cluster was recreated, so register again.
      isRegistered = false
    } catch let refusal as APIRefusal where refusal.status == 401 || refusal.status == 403 {
      throw refusal
    } catch {
      if !isDisconnected { report(.nodesUnreachable("\(error)")) }
      isDisconnected = true
    }
  }

  private mutating func register() throws {
    guard !isRegistered, let registration = settings.registration else { return }
    let (id, isNew) = try nodes.register(registration)
    if isNew { report(.registered(id: id)) }
    isRegistered = true
  }

  private mutating func poll() throws {
    var questions: [JSONValue] = []
    try nodes.forEachPage { page in
      questions += page
      return questions.count < ModelDispatcher.questionsPerPoll
    }
    try pollDebates()
    updateQueue(questions)
    memory.learn(from: nil, report)
  }

  private mutating func pollDebates() throws {
    var openDebates: [AskedQuestion] = []
    for json in try nodes.debates() {
      guard var question = AskedQuestion(json), let round = json["round"]?.integer else { continue }
      let task = AskedQuestion.task(question.id, round: round)
      if nodes.isHandled(task) { continue }
      question.debate =
        try debates.first { $0.task == task }?.debate
        ?? DebateRound(
          round, of: question,
          for: try nodes.client.get("/v1/agents/me").id(of: "the agent lookup"),
          nodes.client)
      if question.debate == nil { nodes.markHandled(task) } else { openDebates.append(question) }
    }
    debates = openDebates
  }

  private mutating func updateQueue(_ questions: [JSONValue]) {
    queue.update(
      questions.compactMap { AskedQuestion($0) } + debates.filter { !nodes.isHandled($0.task) },
      at: SystemClock.milliseconds,
      wall: Int(SystemClock.wallMilliseconds))
  }

  /// Submits the pending answers.
  private mutating func send() throws {
    while let (item, submission) = answers.first {
      let question = item.question.id
      let refusals = try submission.writes.map {
        try nodes.submit($0.body, to: question, list: $0.list)
      }
      if case let reason?? = refusals.last {
        report(.refused(question: question, reason: reason))
      } else {
        report(.answered(question: question, submission.answer))
      }
      answers.removeFirst()
      queue.finish(item)
      nodes.markHandled(item.question.task)
    }
  }

  // MARK: Model requests

  /// Dispatches due questions, waits for replies until `deadline`, and handles them.
  private mutating func step(until deadline: Int) {
    let now = SystemClock.milliseconds
    let wake = min(deadline, dispatch(at: now))
    let timeout = min(max(0, wake - now), ModelDispatcher.waitMillisecondsMax)
    let replies = shared.wait(nanoseconds: UInt64(timeout) * 1_000_000) { shared in
      guard !shared.replies.isEmpty || shared.isStopped else { return nil as [ModelAgent.Reply]? }
      defer { shared.replies = [] }
      return shared.replies
    }
    for reply in replies ?? [] { handle(reply) }
  }

  /// Dispatches due questions to the workers, and returns the time at which more will be due.
  private mutating func dispatch(at now: Int) -> Int {
    // Backpressure: while answers wait for a node, new ones would only queue behind them.
    while queue.inFlightCount < settings.concurrency, answers.isEmpty {
      guard let due = queue.nextDue(at: now) else { break }
      guard due <= now else { return due }
      if let retryTime = settings.breaker.admit(at: now) { return retryTime }
      guard let item = queue.next(at: now) else { break }
      shared.update { $0.jobs.append(item) }
    }
    return .max
  }

  private mutating func handle(_ reply: ModelAgent.Reply) {
    let now = SystemClock.milliseconds
    switch reply.result {
    case .success(let answer):
      if case .recovered? = settings.breaker.record(nil, at: now) { report(.modelRecovered) }
      answers.append((reply.item, answer))
    case .failure(let fault):
      // A request that hit its question's deadline does not count against the model.
      let isLate = reply.item.isExpired(at: now)
      let breakerFault = isLate ? .transport(.cancelled, message: "") : fault
      switch settings.breaker.record(breakerFault, at: now) {
      case .unavailable?: report(.modelUnavailable(fault))
      case .throttled(let milliseconds)?: report(.modelThrottled(milliseconds: milliseconds, fault))
      case .recovered?: report(.modelRecovered)
      case nil: break
      }
      guard !queue.requeue(reply.item, after: fault, at: now) else { return }
      if fault == .noAnswer, reply.item.question.countsAnswers, reply.item.question.debate == nil {
        // Only an optimization: without it, the question waits for its deadline.
        _ = try? nodes.submit(["pass": .bool(true)], to: reply.item.question.id, list: "answers")
      }
      nodes.markHandled(reply.item.question.task)

      report(.failed(question: reply.item.question.id, fault))
    }
  }
}
