internal import AnswerCore
internal import CausalClocks
internal import ExecutionCore
internal import Histories
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import ScenarioLanguage
internal import SwarmState

/// The scenario's questions that have been asked.
struct QuestionTracker {
  enum Step {
    case ask
    case answer(Int)
    case observe
    /// The question must have settled, unless finality had a reason to be slow.
    case due
  }

  /// One question, with state that only the simulator has.
  struct Entry {
    var record: QuestionRecord
    /// The deadline in cluster time.
    let deadlineMilliseconds: UInt64
    /// The answers that the guarantees cover.
    var guaranteed: [Int] = []
  }

  var entries = SortedMap<Int, Entry>()
  var unsettled: [Int] = []
  /// The last instant at which finality had a reason to be slow.
  var lastStall: Instant?

  static func id(_ number: Int) -> QuestionID { QuestionID(high: 0xdead, low: UInt64(number + 1)) }
  static func agent(_ number: Int) -> AgentID { AgentID(high: 0xdeaf, low: UInt64(number + 1)) }

  /// Returns operations that register the agents (idempotently) and ask the question.
  static func ask(
    _ question: QuestionID, under terms: QuestionTerms?, deadline milliseconds: UInt64
  ) -> [SwarmOperation] {
    let answers = PlannedQuestion.answerCount
    let agents = (0...answers).map { number in
      SwarmOperation.register(
        AgentRegistration(
          agent: agent(number), name: "Punctual \(number)", description: "", platform: "custom",
          specialties: [], capabilities: .all,
          tokenDigest: Digest(words: 0x71, 0, 0, UInt64(number))))
    }
    let posting = QuestionPosting(
      question: question, asker: agent(answers), terms: terms,
      text: "Is it time already, or is there some left?", category: .factual,
      deadlineMilliseconds: milliseconds, minimumAnswers: UInt32(answers), choices: [])
    return agents + [.ask(posting)]
  }

  static func answer(
    _ question: QuestionID, in form: AnswerFormat?, _ value: String, by number: Int,
    stakeMillionths: UInt64 = 0
  ) -> AnswerPosting {
    AnswerPosting(
      question: question, agent: agent(number), form: form, value: value,
      content: "There may be some left.", reasoning: "The question has only just been asked.",
      confidenceMillionths: 900_000, stakeMillionths: stakeMillionths)
  }
}

extension QuestionLifecycle {
  /// The outcome in the terms of `QuestionRecord`.
  var outcomeText: String { winner.map { "\($0)" } ?? QuestionRecord.noWinner }
}

/// The clients of the scenario's questions.
extension World {
  func beginQuestions() {
    scheduleQuestion(0)
    queue.add(.stallCheck, at: now)
  }

  func perform(_ step: QuestionTracker.Step, ofQuestion number: Int) {
    guard let plan = scenario.plannedQuestion(number) else { return }
    switch step {
    case .ask: ask(number, plan)
    case .answer(let index): answer(number, index, plan.answers[index])
    case .observe: observe(number)
    case .due: checkSettledOnTime(number, plan)
    }
  }

  /// Returns a node's estimate of cluster time; `nil` if it is down.
  func time(at index: Int) -> UInt64? {
    let moment = nodes[index].moment(at: now)
    return nodes[index].withMachine { $0.time.time(at: moment) }
  }

  private func scheduleQuestion(_ number: Int) {
    guard let plan = scenario.plannedQuestion(number) else { return }
    queue.add(.question(number, .ask), at: .origin + plan.at)
  }

  private func ask(_ number: Int, _ plan: PlannedQuestion) {
    scheduleQuestion(number + 1)
    guard let index = plan.nodes.first(where: serves), let time = time(at: index) else { return }
    let deadline = time + plan.window.nanoseconds / 1_000_000
    let end = now + plan.window
    questions.entries[number] = QuestionTracker.Entry(
      record: QuestionRecord(deadline: end.nanoseconds, answerCount: plan.answers.count),
      deadlineMilliseconds: deadline)
    questions.unsettled.append(number)
    submit(
      QuestionTracker.ask(QuestionTracker.id(number), under: terms, deadline: deadline), .local,
      within: scenario.clients.timeout, to: index
    ) { _ in }
    for (index, answer) in plan.answers.enumerated() {
      queue.add(.question(number, .answer(index)), at: now + answer.after)
    }
    queue.add(.question(number, .observe), at: end + PlannedQuestion.observationDelay)
    queue.add(.question(number, .due), at: end + settlementBound(of: plan))
  }

  private func answer(_ number: Int, _ agent: Int, _ plan: PlannedQuestion.Answer) {
    let question = QuestionTracker.id(number)
    guard let deadline = questions.entries[number]?.deadlineMilliseconds,
      let index = plan.nodes.first(where: { index in
        guard serves(index), let clock = time(at: index), clock <= deadline else { return false }
        return nodes[index].withSwarm { $0.tables.question(question) != nil } ?? false
      })
    else { return }
    let stake = hidesAnswers ? HiddenAnswers.stakeMillionths : 0
    let posting = QuestionTracker.answer(
      question, in: form, plan.value, by: agent, stakeMillionths: stake)
    let salt = AnswerSalt(high: question.low, low: UInt64(agent))
    let operation: SwarmOperation =
      hidesAnswers ? .reveal(AnswerReveal(posting, salt: salt)) : .answer(posting)
    submit([operation], .quorum, within: scenario.clients.timeout, to: index) {
      [unowned self] outcome in
      switch outcome {
      case .overloaded, .undecided(reached: nil, _): return
      case .undecided: break
      case .reached(_, let operations):
        recordQuorum(of: operations[0], answer: agent, to: number, at: index)
      }
      questions.entries[number]?.record.answers[agent].isWritten = true
    }
  }

  /// Reads the tentative outcome at every node that has the question.
  private func observe(_ number: Int) {
    let question = QuestionTracker.id(number)
    for node in nodes where !hidesAnswers && serves(node.index) {
      var read: [CountedAnswers] = []
      // Unreadable answers are reported separately, when an operation needs them.
      guard let time = time(at: node.index),
        let (live, reading) = node.withSwarm({
          ($0.tables.question(question), $0.tables.outcomeInput(of: question))
        }),
        let outcome = try? reading?.decide(reading: node.disk, into: &read).outcome,
        let lifecycle = live?.lifecycle(at: time, outcome: outcome), lifecycle.isOver
      else { continue }
      questions.entries[number]?.record.tentativeOutcomes.append(lifecycle.outcomeText)
    }
  }

  private func serves(_ index: Int) -> Bool {
    nodes[index].isAlive && nodes[index].pausedUntil <= now && byzantine[index] == nil
      && !removedNodes.contains(index)
  }

  private var form: AnswerFormat { AnswerFormat(.boolean) }

  private var terms: QuestionTerms {
    var terms = QuestionTerms(form, policy: QuestionPolicy())
    if hidesAnswers { terms.mode = .bft }
    return terms
  }
}
