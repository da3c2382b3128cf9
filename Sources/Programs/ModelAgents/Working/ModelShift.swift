internal import Crypto
internal import HTTPClient
internal import JSONText
internal import Platform
internal import ProgramKit

/// An agent's thread at the nodes: looks for questions, hands them to those who ask, sends answers.
struct ModelShift {
  /// Questions that are looked for; one look brings a page more at most.
  private static let questionsWanted = 100
  /// After this time without a reply the agenda is looked at anyway.
  private static let pauseMillisecondsMax = 60_000

  private let settings: ModelAgent.Settings
  private let board: Monitor<ModelAgent.Board>
  private let report: (ModelAgent.Event) -> Void
  private let desk: QuestionClient
  private var agenda: Agenda
  /// Answers that no node has taken yet.
  private var answers: [(item: Agenda.Item, move: ModelAgent.Move)] = []
  private var memory: AgentMemory
  /// The debate rounds that were read and wait for the model.
  private var debates: [AskedQuestion] = []
  private var isEnrolled: Bool
  private var isCutOff = false

  init(
    _ settings: ModelAgent.Settings, _ board: Monitor<ModelAgent.Board>,
    _ report: @escaping (ModelAgent.Event) -> Void
  ) {
    self.settings = settings
    self.board = board
    self.report = report
    desk = QuestionClient(settings.desk) { board.read { $0.isOver } }
    memory = AgentMemory(settings.memory, desk.client)
    agenda = Agenda(settings.retries, seed: Entropy.seed())
    isEnrolled = settings.registration == nil
  }

  private var isOver: Bool { board.read { $0.isOver } }

  // MARK: The work

  /// Answers until the board says that it is over.
  mutating func run() throws {
    while !isOver {
      let nextLook = SystemClock.milliseconds + settings.pollMilliseconds
      try atNodes { shift in
        try shift.enrol()
        try shift.send()
        try shift.look()
      }
      while !isOver, SystemClock.milliseconds < nextLook {
        turn(until: nextLook)
        if !answers.isEmpty, !isCutOff { try atNodes { try $0.send() } }
      }
    }
  }

  /// Answers what is open now.
  mutating func runOnce() throws {
    try enrol()
    try lookForDebates()
    try desk.forEachPage { page in
      list(page)
      while !isOver, agenda.askedCount > 0 || agenda.nextDue(at: SystemClock.milliseconds) != nil {
        turn(until: .max)
        try send()
        if settings.gate.isHopeless { throw WorkFailure("the model is unavailable") }
      }
      return !isOver
    }
    memory.learn(from: nil, report)
  }

  /// Does something at the nodes. What goes wrong there is told once, and tried again.
  private mutating func atNodes(_ body: (inout ModelShift) throws -> Void) throws {
    do {
      try body(&self)
      if isCutOff { report(.nodesBack) }
      isCutOff = false
    } catch let interruption as Interruption {
      throw interruption
    } catch let refusal as APIRefusal where refusal.status == 401 && settings.registration != nil {
      // The cluster has been made anew: so is the agent.
      isEnrolled = false
    } catch let refusal as APIRefusal where refusal.status == 401 || refusal.status == 403 {
      throw refusal
    } catch {
      if !isCutOff { report(.nodesGone("\(error)")) }
      isCutOff = true
    }
  }

  private mutating func enrol() throws {
    guard !isEnrolled, let registration = settings.registration else { return }
    let (id, isNew) = try desk.register(registration)
    if isNew { report(.registered(id: id)) }
    isEnrolled = true
  }

  private mutating func look() throws {
    var found: [JSONValue] = []
    try desk.forEachPage { page in
      found += page
      return found.count < ModelShift.questionsWanted
    }
    try lookForDebates()
    list(found)
    memory.learn(from: nil, report)
  }

  private mutating func lookForDebates() throws {
    var found: [AskedQuestion] = []
    for json in try desk.debates() {
      guard var question = AskedQuestion(json), let round = json["round"]?.integer else { continue }
      let task = AskedQuestion.task(question.id, round: round)
      if desk.isHandled(task) { continue }
      question.debate =
        try debates.first { $0.task == task }?.debate
        ?? DebateRound(
          round, of: question, for: try desk.client.get("/v1/agents/me").id(of: "the agent lookup"),
          desk.client)
      if question.debate == nil { desk.markHandled(task) } else { found.append(question) }
    }
    debates = found
  }

  private mutating func list(_ questions: [JSONValue]) {
    agenda.list(
      questions.compactMap { AskedQuestion($0) } + debates.filter { !desk.isHandled($0.task) },
      at: SystemClock.milliseconds,
      wall: Int(SystemClock.wallMilliseconds))
  }

  /// Sends the answers there are.
  private mutating func send() throws {
    while let (item, move) = answers.first {
      let question = item.question.id
      let refusals = try move.writes.map { try desk.submit($0.body, to: question, list: $0.list) }
      if case let reason?? = refusals.last {
        report(.refused(question: question, reason: reason))
      } else {
        report(.answered(question: question, move.answer))
      }
      answers.removeFirst()
      agenda.settle(item)
      desk.markHandled(item.question.task)
    }
  }

  // MARK: The model

  /// Has asked what can be asked, waits for a reply until `moment`, and takes in what came.
  private mutating func turn(until moment: Int) {
    let now = SystemClock.milliseconds
    let wake = min(moment, begin(at: now))
    let pause = min(max(0, wake - now), ModelShift.pauseMillisecondsMax)
    let replies = board.wait(nanoseconds: UInt64(pause) * 1_000_000) { board in
      guard !board.replies.isEmpty || board.isOver else { return nil as [ModelAgent.Reply]? }
      defer { board.replies = [] }
      return board.replies
    }
    for reply in replies ?? [] { take(reply) }
  }

  /// Hands questions to those who ask; returns when there will be more to hand out.
  private mutating func begin(at now: Int) -> Int {
    // As long as answers wait for a node, further ones would only wait with them.
    while agenda.askedCount < settings.concurrency, answers.isEmpty {
      guard let due = agenda.nextDue(at: now) else { break }
      guard due <= now else { return due }
      if let later = settings.gate.admit(at: now) { return later }
      guard let item = agenda.next(at: now) else { break }
      board.update { $0.jobs.append(item) }
    }
    return .max
  }

  private mutating func take(_ reply: ModelAgent.Reply) {
    let now = SystemClock.milliseconds
    switch reply.result {
    case .success(let answer):
      if case .opened? = settings.gate.note(nil, at: now) { report(.modelBack) }
      answers.append((reply.item, answer))
    case .failure(let fault):
      // A request that ended with its question says nothing of the model.
      let isLate = reply.item.end.map { $0 <= now } ?? false
      let noted = isLate ? .unreached(.cancelled, message: "") : fault
      switch settings.gate.note(noted, at: now) {
      case .closed?: report(.modelGone(fault))
      case .resting(let milliseconds)?: report(.modelRests(milliseconds: milliseconds, fault))
      case .opened?: report(.modelBack)
      case nil: break
      }
      guard !agenda.putBack(reply.item, after: fault, at: now) else { return }
      desk.markHandled(reply.item.question.task)
      report(.failed(question: reply.item.question.id, fault))
    }
  }
}
