internal import JSONText
internal import Platform
package import ProgramKit

/// An agent that works on its caller's thread until it is stopped.
package protocol RunnableAgent: Sendable {
  /// Runs until stopped or, with `isOnce`, until the currently open work is done.
  func run(isOnce: Bool) throws
  /// Stops the agent from another thread.
  func stop()
}

/// An LLM agent: it answers open questions with the model's replies, and debates them.
///
/// ```
/// node ─ questions ─► QuestionQueue ─► worker threads ─► ModelBreaker ─► the model's server
///   ▲                                       │
///   └────────────── answers ◄─ ReplyReader ◄┘
/// ```
///
/// One thread writes to the nodes, a `WorkFeed` waits for work, and `concurrency` worker threads
/// wait for the model. A reply that is not a valid answer is requested once more, with the error.
/// After that, a respondent submits a failure, and any other agent retries the question when it
/// restarts. An unavailable server is retried for as long as the questions are open.
package final class ModelAgent: RunnableAgent {
  /// The agent's identity and configuration.
  package struct Settings: Sendable {
    /// The agent's name in messages.
    package var name: String
    /// The settings for connecting to the nodes.
    package var nodes: QuestionClient.Settings
    /// The registration to submit if the cluster does not know the token; `nil` if the agent is
    /// registered externally.
    package var registration: AgentRegistration?
    package var model: ChatModel
    /// The circuit breaker shared by all agents that use the same model.
    package var breaker: ModelBreaker
    /// The maximum number of concurrent model requests.
    package var concurrency = 1
    /// The pause after an error, and the interval of what must be polled.
    package var pollMilliseconds = 1_000
    /// The retry policy for failed questions.
    package var retries = ModelRetryPolicy()
    /// The long-term memory settings; `nil` disables memory.
    package var memory: MemorySettings?

    package init(
      name: String, nodes: QuestionClient.Settings, model: ChatModel, breaker: ModelBreaker
    ) {
      self.name = name
      self.nodes = nodes
      self.model = model
      self.breaker = breaker
    }
  }

  /// An event to report to the user.
  package enum Event: Sendable {
    /// The agent registered itself and was assigned this id.
    case registered(id: String)
    /// An answer was accepted.
    case answered(question: String, ProgramAnswer)
    /// A contribution to a panel was accepted.
    case contributed(question: String, phase: String)
    /// A recall or an episode failed; the agent works without it.
    case memoryFailed(String)
    /// The node rejected the answer: one already exists, or the question has closed.
    case refused(question: String, reason: String)
    /// The question gets no answer from this agent.
    case failed(question: String, ModelFault)
    /// The model is unavailable; the agent keeps retrying.
    case modelUnavailable(ModelFault)
    /// The model's server requested a delay with `Retry-After`.
    case modelThrottled(milliseconds: Int, ModelFault)
    /// The model is available again.
    case modelRecovered
    /// No node is reachable; the agent keeps retrying.
    case nodesUnreachable(String)
    /// A node is reachable again.
    case nodesRecovered
  }

  /// A POST to one of a question's lists.
  struct Write: Sendable {
    let list: String
    let body: JSONValue
  }

  /// A model's answer, and the writes that submit it.
  package struct Submission: Sendable {
    package let answer: ProgramAnswer
    let writes: [Write]
  }

  /// The state shared by the dispatcher thread and the workers.
  struct SharedState: Sendable {
    var jobs: [QuestionQueue.Item] = []
    var replies: [Reply] = []
    /// Whether the feed of work has news.
    var hasFeedChanged = false
    var isStopped = false
  }

  /// The result of one model request.
  struct Reply: Sendable {
    let item: QuestionQueue.Item
    let result: Result<Submission, ModelFault>
  }

  private let settings: Settings
  private let shared = Monitor(SharedState())
  private let report: @Sendable (Event) -> Void

  /// `report` receives every event.
  package init(_ settings: Settings, report: @escaping @Sendable (Event) -> Void) {
    precondition(settings.concurrency > 0, "an agent of \(settings.concurrency) requests")
    self.settings = settings
    self.report = report
  }

  /// Stops the agent from another thread, cancelling requests in flight.
  package func stop() { shared.update { $0.isStopped = true } }

  /// Answers questions until stopped or, with `isOnce`, only those currently open. Call it at most
  /// once.
  ///
  /// Throws if the node rejects the agent; with `isOnce`, also if no node is reachable or the model
  /// does not recover.
  package func run(isOnce: Bool = false) throws {
    let threads = (0..<settings.concurrency).map { _ in WorkerThread { [self] in runWorker() } }
    defer {
      stop()
      for thread in threads { thread.join() }
    }
    let feed = WorkFeed(settings.nodes, pollMilliseconds: settings.pollMilliseconds, isOnce: isOnce)
    { [shared] in shared.update { $0.hasFeedChanged = true } }
    defer { feed.stop() }
    var dispatcher = ModelDispatcher(settings, feed, shared, report)
    do {
      if isOnce { try dispatcher.runOnce() } else { try dispatcher.run() }
    } catch is Interruption {
      // The agent was stopped.
    }
  }

  /// Runs a worker thread's loop, which sends one question at a time to the model.
  private func runWorker() {
    let shared = shared
    let connection = settings.model.connection { shared.read { $0.isStopped } }
    let memory = AgentMemory(
      settings.memory,
      settings.nodes.client(timeoutMilliseconds: 8_000) { shared.read { $0.isStopped } }
    )
    while true {
      let jobs = shared.wait { shared -> [QuestionQueue.Item]? in
        if shared.isStopped { return [] }
        return shared.jobs.isEmpty ? nil : [shared.jobs.removeFirst()]
      }
      guard let item = jobs.first else { return }
      let result = Result { () throws(ModelFault) in
        try settings.model.ask(
          item.question, notes: memory.notes(on: item.question.text, report), over: connection,
          timeoutMilliseconds: timeout(for: item))
      }
      shared.update { $0.replies.append(Reply(item: item, result: result)) }
    }
  }

  /// Returns the request timeout, capped at the question's deadline.
  private func timeout(for item: QuestionQueue.Item) -> Int {
    let remaining = item.deadline.map { $0 - SystemClock.milliseconds } ?? .max
    // An unusable reply is followed by a second request.
    return max(1, min(remaining, 2 * settings.model.timeoutMilliseconds))
  }
}

extension ModelAgent.Submission {
  /// Creates the submission of a first answer.
  init(_ answer: ProgramAnswer) {
    self.init(answer: answer, writes: [ModelAgent.Write(list: "answers", body: answer.body)])
  }
}
