internal import JSONText
internal import Platform
package import ProgramKit

/// An agent that works on its caller's thread until it is stopped.
package protocol RunnableAgent: Sendable {
  /// Works until it is stopped, or with `isOnce` until what is open now is done.
  func run(isOnce: Bool) throws
  /// Ends the work from another thread.
  func stop()
}

/// An LLM agent: it answers open questions with what the model replies, and debates them.
///
/// ```
/// node ─ open questions ─► Agenda ─► threads that ask ─► ModelGate ─► the model's server
///   ▲                                       │
///   └────────────── answers ◄─ ReplyReader ◄┘
/// ```
///
/// One thread deals with the nodes, as many as `concurrency` wait for replies. A question whose
/// reply cannot be read is told of, and asked again when the agent is started anew. A server that
/// is gone is waited for, as long as the questions are open.
package final class ModelAgent: RunnableAgent {
  /// Who the agent is, and how it works.
  package struct Settings: Sendable {
    /// What it is called in messages.
    package var name: String
    /// Its place at the nodes.
    package var desk: QuestionClient.Settings
    /// What it registers itself with where its token is not known; `nil` when somebody else does.
    package var registration: AgentRegistration?
    /// The model, and how it is asked.
    package var model: ChatModel
    /// What it shares with all who ask the same model.
    package var gate: ModelGate
    /// Requests at a time.
    package var concurrency = 1
    /// Milliseconds between two looks for questions.
    package var pollMilliseconds = 1_000
    /// When a question is asked again that failed.
    package var retries = RetryPlan()
    /// Its long-term memory; `nil` for none.
    package var memory: MemorySettings?

    package init(name: String, desk: QuestionClient.Settings, model: ChatModel, gate: ModelGate) {
      self.name = name
      self.desk = desk
      self.model = model
      self.gate = gate
    }
  }

  /// What people are told.
  package enum Event: Sendable {
    /// The agent has registered itself, and got this identifier.
    case registered(id: String)
    /// An answer was accepted.
    case answered(question: String, ProgramAnswer)
    /// A contribution to a panel was accepted.
    case contributed(question: String, phase: String)
    /// A recall or an episode failed; the agent works without it.
    case memoryFailed(String)
    /// The node took no answer: there is one already, or the question has closed.
    case refused(question: String, reason: String)
    /// The question gets no answer from this agent.
    case failed(question: String, ModelFault)
    /// The model cannot be asked; the agent goes on trying.
    case modelGone(ModelFault)
    /// The model's server wants to be left alone for some time.
    case modelRests(milliseconds: Int, ModelFault)
    /// The model replies again.
    case modelBack
    /// No node can be reached; the agent goes on trying.
    case nodesGone(String)
    /// A node answers again.
    case nodesBack
  }

  /// A POST to one of a question's lists.
  struct Write: Sendable {
    let list: String
    let body: JSONValue
  }

  /// A model's answer, and the writes that submit it.
  package struct Move: Sendable {
    /// The answer.
    package let answer: ProgramAnswer
    let writes: [Write]
  }

  /// What passes between the thread at the nodes and those that ask.
  struct Board: Sendable {
    var jobs: [Agenda.Item] = []
    var replies: [Reply] = []
    var isOver = false
  }

  /// What came of one request.
  struct Reply: Sendable {
    let item: Agenda.Item
    let result: Result<Move, ModelFault>
  }

  private let settings: Settings
  private let board = Monitor(Board())
  private let report: @Sendable (Event) -> Void

  /// Makes an agent; `report` is told of all that happens.
  package init(_ settings: Settings, report: @escaping @Sendable (Event) -> Void) {
    precondition(settings.concurrency > 0, "an agent of \(settings.concurrency) requests")
    self.settings = settings
    self.report = report
  }

  /// Ends the work from another thread: what is under way is given up.
  package func stop() { board.update { $0.isOver = true } }

  /// Answers until it is stopped, or with `isOnce` what is open now. Works once.
  ///
  /// Ends with an error when the node refuses the agent; with `isOnce` also when no node can be
  /// reached, or the model does not come back.
  package func run(isOnce: Bool = false) throws {
    let threads = (0..<settings.concurrency).map { _ in WorkerThread { [self] in ask() } }
    defer {
      stop()
      for thread in threads { thread.join() }
    }
    var shift = ModelShift(settings, board, report)
    do {
      if isOnce { try shift.runOnce() } else { try shift.run() }
    } catch is Interruption {
      // Somebody has stopped it.
    }
  }

  /// Asks the model, question by question, on a thread of its own.
  private func ask() {
    let board = board
    let connection = settings.model.connection { board.read { $0.isOver } }
    let memory = AgentMemory(
      settings.memory, settings.desk.client(timeoutMilliseconds: 8_000) { board.read { $0.isOver } }
    )
    while true {
      let jobs = board.wait { board -> [Agenda.Item]? in
        if board.isOver { return [] }
        return board.jobs.isEmpty ? nil : [board.jobs.removeFirst()]
      }
      guard let item = jobs.first else { return }
      let result = Result { () throws(ModelFault) in
        try settings.model.ask(
          item.question, notes: memory.notes(on: item.question.text, report), over: connection,
          timeoutMilliseconds: timeout(for: item))
      }
      board.update { $0.replies.append(Reply(item: item, result: result)) }
    }
  }

  /// No reply is waited for when its question is over.
  private func timeout(for item: Agenda.Item) -> Int {
    let left = item.end.map { $0 - SystemClock.milliseconds } ?? .max
    // An unusable reply is followed by a second request.
    return max(1, min(left, 2 * settings.model.timeoutMilliseconds))
  }
}
