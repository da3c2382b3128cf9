internal import AnswerCore
internal import CausalClocks
internal import ExecutionCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState
internal import Wire

/// Questions with deadlines of seconds, to which three agents answer at different nodes. Most are
/// answered at once and alike: whatever clocks do, these answers count and the question ends in
/// time.
struct QuestionBook {
  /// What a write was for.
  enum Step {
    case asked(QuestionID)
    case answered(QuestionID, by: Int)

    var question: QuestionID {
      switch self {
      case .asked(let question), .answered(let question, _): question
      }
    }
  }

  /// How a question is answered.
  enum Manner {
    /// At once, and all say the same.
    case agreed
    /// At once, and one says something else.
    case disputed
    /// All say the same, and the last one does in the last moment.
    case late
    /// At once, and all say the same; nobody sees it before the question ends.
    case hidden
  }

  static let answers = 3
  /// What a question may take longer than its deadline says, besides what clocks lose on the way.
  static let lateness = TimeSpan.milliseconds(1_500)
  /// How long before the deadline the last moment is.
  static let lastMoment: UInt64 = 40

  var count: UInt64 = 0
  /// Writes under way. Their numbers are none of the other clients'.
  var steps: [WriteID: Step] = [:]
  /// What was promised to those whose answers are hidden.
  var hidden = HiddenAnswers()
  /// Questions of which a crash took a part.
  var cutOff: Set<QuestionID> = []
  private var lastWrite: UInt64 = 1 << 40

  mutating func nextWrite(for step: Step) -> WriteID {
    lastWrite += 1
    steps[WriteID(lastWrite)] = step
    return WriteID(lastWrite)
  }

  static func agent(_ number: Int) -> AgentID { AgentID(high: 0xdead, low: UInt64(number + 1)) }

  /// Registers those who answer and who asks, which changes nothing from the second time on; asks.
  static func ask(
    _ question: QuestionID, under terms: QuestionTerms?, deadline milliseconds: UInt64
  ) -> [[UInt8]] {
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
      deadlineMilliseconds: milliseconds, minimumAnswers: UInt32(answers),
      choices: [])
    return (agents + [.ask(posting)]).map(\.encoded)
  }

  static func answer(
    _ question: QuestionID, in form: AnswerFormat?, _ value: String, by number: Int,
    stakeMillionths: UInt64 = 0
  ) -> AnswerPosting {
    AnswerPosting(
      question: question, agent: agent(number), form: form, value: value,
      content: "There may be some left.",
      reasoning: "The question has only just been asked.", confidenceMillionths: 900_000,
      stakeMillionths: stakeMillionths)
  }
}

extension World {
  /// Asks at one node after the other.
  func askPunctually() {
    guard let (period, span, _) = scenario.questions else { return }
    // A lead is lost at a tenth of the speed of time.
    let end = now + TimeSpan(nanoseconds: span.nanoseconds / 9 * 10) + QuestionBook.lateness
    guard end < .origin + scenario.duration else { return }
    queue.add(.askPunctually, at: now + period)
    questions.count += 1
    let index = Int(questions.count) % nodes.count
    guard let time = time(at: index) else { return }
    let question = QuestionID(high: 0xdead, low: questions.count)
    submit(
      QuestionBook.ask(question, under: terms, deadline: time + span.nanoseconds / 1_000_000),
      as: questions.nextWrite(for: .asked(question)), .final, within: .seconds(4), to: index)
    queue.add(
      .questionDue(question, latest: time + end.since(now).nanoseconds / 1_000_000), at: end)
  }

  /// What questions ask for, where the rules know forms from the start.
  private var form: AnswerFormat? {
    scenario.rules < AnswerFormat.rules ? nil : AnswerFormat(.boolean)
  }

  private var terms: QuestionTerms? {
    let policy = scenario.rules < QuestionPolicy.rules ? nil : QuestionPolicy()
    var terms = form.map { QuestionTerms($0, policy: policy) }
    if scenario.questions?.answers == .hidden { terms?.mode = .bft }
    return terms
  }

  /// What a node takes for the cluster's time, if it runs.
  func time(at index: Int) -> UInt64? {
    let moment = nodes[index].moment(at: now)
    return nodes[index].withMachine { $0.time.time(at: moment) }
  }

  /// How a question is answered, by its number.
  private func manner(of question: QuestionID) -> QuestionBook.Manner {
    switch scenario.questions?.answers {
    case .alike, nil: return .agreed
    case .hidden: return .hidden
    case .disputed: break
    }
    return switch question.low % 3 {
    case 0: .agreed
    case 1: .disputed
    // open set: the rest of a division
    default: .late
    }
  }

  /// Has everybody answer once a question is final; nothing may be refused.
  func follow(_ outcome: WriteOutcome, of write: WriteID, at index: Int) {
    guard let step = questions.steps.removeValue(forKey: write) else { return }
    guard case .reached = outcome else {
      // Where validators die, nothing is final for a while.
      if manner(of: step.question) == .hidden { return }
      report(.deadlinesHold, index, "a question or an answer is \(outcome.traceText)")
      return
    }
    switch step {
    case .answered(let question, let number):
      guard manner(of: question) == .hidden else {
        return checkAnswer(question, by: number, at: index)
      }
      // Blocks that came late may have ended the question first.
      let tables = nodes[index].chain?.ledger.tables
      if tables?.answer(question, QuestionBook.agent(number)) != nil {
        questions.hidden.promise(question, by: nodes[index])
      }
    case .asked(let question):
      for number in 0..<QuestionBook.answers {
        let isLast = number == QuestionBook.answers - 1
        var moment = now
        if isLast, manner(of: question) == .late, let time = time(at: index),
          let deadline = nodes[index].withSwarm({ $0.tables.question(question) })??
            .deadlineMilliseconds, deadline > time + QuestionBook.lastMoment
        {
          moment = now + .milliseconds(deadline - time - QuestionBook.lastMoment)
        }
        queue.add(.answerPunctually(question, by: number, near: index), at: moment)
      }
    }
  }

  /// Gives an answer at a node that runs, each at another one.
  func answerPunctually(_ question: QuestionID, by number: Int, near index: Int) {
    if manner(of: question) == .hidden { return answerHidden(question, by: number, near: index) }
    let alive = nodes.indices.filter { nodes[$0].isAlive }
    let isOther = manner(of: question) == .disputed && number == 0
    let answer = QuestionBook.answer(question, in: form, isOther ? "no" : "yes", by: number)
    submit(
      [SwarmOperation.answer(answer).encoded],
      as: questions.nextWrite(for: .answered(question, by: number)), .final, within: .seconds(4),
      to: alive[(index + number) % alive.count])
  }

  /// The same, hidden; agents ask nodes that know the question.
  private func answerHidden(_ question: QuestionID, by number: Int, near index: Int) {
    let knowing = nodes.indices.filter { place in
      nodes[place].withSwarm { $0.tables.question(question) != nil } == true
    }
    guard !knowing.isEmpty else { return }
    let answer = AnswerReveal(
      QuestionBook.answer(
        question, in: form, "yes", by: number, stakeMillionths: HiddenAnswers.stakeMillionths),
      salt: AnswerSalt(high: question.low, low: UInt64(number)))
    submit(
      [SwarmOperation.open(answer).encoded],
      as: questions.nextWrite(for: .answered(question, by: number)), .final, within: .seconds(4),
      to: knowing[(index + number) % knowing.count])
  }

  /// Checks that an answer that was given in time and became final before the question ended counts
  /// in the final state, too.
  private func checkAnswer(_ question: QuestionID, by number: Int, at index: Int) {
    let agent = QuestionBook.agent(number)
    // While the question takes answers those that it has are in memory.
    let isInTime = nodes[index].withSwarm { $0.tables.answer(question, agent)?.isCounted == true }
    guard isInTime == true, let ledger = nodes[index].chain?.ledger,
      ledger.question(question)?.phase == .open,
      ledger.tables.answer(question, agent)?.isCounted != true
    else { return }
    report(.deadlinesHold, index, "answer \(number) to question \(question.low) was rejected")
  }

  /// Checks that all answers counted, and that the question ended; unless the time jumped ahead,
  /// and ended it before anybody could answer.
  func checkPunctuality(_ question: QuestionID, latest: UInt64) {
    let times = nodes.indices.compactMap { time(at: $0) }
    guard !questions.cutOff.contains(question), times.allSatisfy({ $0 <= latest + 500 }) else {
      return
    }
    // The others come to the same, and may be behind: a lost message costs them seconds.
    let ledgers = nodes.filter(\.isAlive).compactMap { node in
      node.chain.map { (index: node.index, ledger: $0.ledger) }
    }
    guard let first = ledgers.max(by: { $0.ledger.height < $1.ledger.height }) else { return }
    let phase = first.ledger.question(question)?.phase
    let isRight =
      switch manner(of: question) {
      case .agreed: phase == .consensus
      case .disputed: phase == .closed || phase == .debating
      case .late: phase != nil && phase != .open
      // Validators may be down: `findHiddenAnswersLost` wants all questions to be over in the end.
      case .hidden: true
      }
    guard !isRight else { return }
    report(
      .deadlinesHold, first.index,
      "question \(question.low) is \(phase.map { "\($0)" } ?? "unknown") after its deadline")
  }
}
