internal import Crypto
internal import HTTPClient
internal import JSONText
internal import Platform
internal import ProgramKit

/// An agent's main loop, which dispatches its work to the worker threads and submits their answers.
struct ModelDispatcher {
  /// The writes that complete an item. In a debate, the agent's vote follows them.
  private struct Completion {
    let work: WorkItem
    /// `nil` if the agent keeps its answer in a debate.
    var submission: ModelAgent.Submission?
  }

  /// The maximum number of questions that wait for a retry.
  private static let retriesMax = 100
  /// The longest wait for a reply before the queue is checked again.
  private static let waitMillisecondsMax = 60_000

  private let settings: ModelAgent.Settings
  private let shared: Monitor<ModelAgent.SharedState>
  private let report: (ModelAgent.Event) -> Void
  private let nodes: QuestionClient
  private let feed: WorkFeed
  /// The items that were taken from the feed, and are not in the queue yet.
  private var arrivals: [WorkItem] = []
  private var queue: QuestionQueue
  /// The items in the queue, by task.
  private var queuedWork: [String: WorkItem] = [:]
  /// The writes that no node has taken yet.
  private var unsent: [Completion] = []
  private var memory: AgentMemory
  private var isRegistered: Bool
  private var isDisconnected = false

  init(
    _ settings: ModelAgent.Settings, _ feed: WorkFeed, _ shared: Monitor<ModelAgent.SharedState>,
    _ report: @escaping (ModelAgent.Event) -> Void
  ) {
    self.settings = settings
    self.feed = feed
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
    var retryTime = Int.min
    while !isStopped {
      if SystemClock.milliseconds >= retryTime {
        try withNodes { dispatcher in
          try dispatcher.register()
          try dispatcher.exchange()
          dispatcher.memory.learn(from: nil, dispatcher.report)
        }
        let hasFailed = isDisconnected || !isRegistered
        if hasFailed { retryTime = SystemClock.milliseconds + settings.pollMilliseconds }
      }
      let now = SystemClock.milliseconds
      step(until: now < retryTime ? retryTime : now + settings.pollMilliseconds)
    }
  }

  /// Answers questions until none is left.
  mutating func runOnce() throws {
    try register()
    while !isStopped {
      try exchange()
      if settings.breaker.isExhausted { throw WorkFailure("the model is unavailable") }
      if feed.isDrained, queue.count == 0 { break }
      step(until: .max)
    }
    memory.learn(from: nil, report)
  }

  /// Runs requests against the nodes. A failure is reported once, and retried after a pause.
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

  /// Submits what is finished, and takes as much work as the model has room for.
  private mutating func exchange() throws {
    try send()
    for item in queue.removeExpired(at: SystemClock.milliseconds) {
      queuedWork.removeValue(forKey: item.question.task).map(feed.finish)
    }
    repeat {
      while let work = arrivals.first {
        try enqueue(work)
        arrivals.removeFirst()
      }
      try send()
      let idleCount = settings.concurrency - queue.busyCount(at: SystemClock.milliseconds)
      let room = min(idleCount, settings.concurrency + Self.retriesMax - queue.count)
      arrivals = try feed.take(upTo: max(room, 0))
    } while !arrivals.isEmpty
  }

  private mutating func enqueue(_ work: WorkItem) throws {
    guard var question = AskedQuestion(work.question) else { return }
    if work.round > 0 {
      do {
        question.debate = try DebateRound(work.round, of: question, for: work.agent, nodes.client)
      } catch let refusal as APIRefusal where refusal.status == 404 || refusal.status == 410 {
        // The question is gone, and must not block the other items.
        return
      }
      guard question.debate != nil else { return unsent.append(Completion(work: work)) }
    }
    queuedWork[question.task] = work
    queue.add(question, at: SystemClock.milliseconds, wall: Int(SystemClock.wallMilliseconds))
  }

  private mutating func send() throws {
    while let completion = unsent.first {
      let question = completion.work.questionID
      if let submission = completion.submission {
        let results = try submission.writes.map {
          try nodes.submit($0.body, to: question, list: $0.list)
        }
        switch results.last ?? .accepted(resent: nil) {
        case .invalid(let reason) where completion.work.round == 0:
          // The item stays unfinished, since the node still lists it.
          unsent.removeFirst()
          if submission.answer.error == nil { giveUp(completion.work, after: .unreadable(reason)) }
          continue
        case .invalid(let reason), .rejected(let reason):
          report(.refused(question: question, reason: reason))
        case .accepted where submission.answer.error != nil: break
        case .accepted(let resent):
          report(.answered(question: question, resent.map { .init(text: $0) } ?? submission.answer))
        }
        // A retry of the vote must not repeat these writes.
        unsent[0].submission = nil
      }
      if completion.work.round > 0 { try nodes.endRound(completion.work) }
      unsent.removeFirst()
      feed.finish(completion.work)
    }
  }

  // MARK: Model requests

  /// Dispatches due questions, waits for replies or work until `deadline`, and handles the replies.
  private mutating func step(until deadline: Int) {
    let now = SystemClock.milliseconds
    let wake = min(deadline, dispatch(at: now))
    let timeout = min(max(0, wake - now), ModelDispatcher.waitMillisecondsMax)
    let replies = shared.wait(nanoseconds: UInt64(timeout) * 1_000_000) { shared in
      let hasNews = !shared.replies.isEmpty || shared.hasFeedChanged || shared.isStopped
      guard hasNews else { return nil as [ModelAgent.Reply]? }
      shared.hasFeedChanged = false
      defer { shared.replies = [] }
      return shared.replies
    }
    for reply in replies ?? [] { handle(reply) }
  }

  /// Dispatches due questions to the workers, and returns the time at which more will be due.
  private mutating func dispatch(at now: Int) -> Int {
    // Backpressure: while answers wait for a node, new ones would only queue behind them.
    while queue.inFlightCount < settings.concurrency, unsent.isEmpty {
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
      queue.finish(reply.item)
      unsent.append(Completion(work: dequeueWork(of: reply.item), submission: answer))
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
      giveUp(dequeueWork(of: reply.item), after: fault)
    }
  }

  /// Ends the attempts at an item. An outage is never submitted as a failure, which is final.
  private mutating func giveUp(_ work: WorkItem, after fault: ModelFault) {
    if work.round > 0 {
      unsent.append(Completion(work: work))
    } else if work.isRespondent, fault.isFinalForQuestion {
      unsent.append(Completion(work: work, submission: .init(.failure("\(fault)"))))
    }
    report(.failed(question: work.questionID, fault))
  }

  private mutating func dequeueWork(of item: QuestionQueue.Item) -> WorkItem {
    guard let work = queuedWork.removeValue(forKey: item.question.task) else {
      preconditionFailure("\(item.question.task) was not queued")
    }
    return work
  }
}
