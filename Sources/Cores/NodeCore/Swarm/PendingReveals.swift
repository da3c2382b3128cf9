internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// An answer that nobody but its agent and this node knows.
struct KeptAnswer: Sendable {
  /// What everybody sees of it.
  let sealed: AnswerCommitment
  /// The operation that shows it.
  let operation: WithheldOperation
  /// When it is shown, unless its question takes no more answers earlier; in milliseconds since
  /// 1970.
  let opens: UInt64

  /// Until when the question takes answers, in milliseconds since 1970.
  let deadline: UInt64
  /// Whether this node sealed it. Else the operation follows from an escrow, and is due at once.
  var isOwn = true

  /// Keeps an answer to a question with a deadline.
  ///
  /// Only the final state knows when no block takes another answer: who sees what others say before
  /// could still follow them. Where there is none the clock tells.
  init(
    _ answer: AnswerReveal, _ operation: WithheldOperation, deadline milliseconds: UInt64,
    isByClock: Bool
  ) {
    sealed = answer.sealed
    self.operation = operation
    deadline = milliseconds
    opens =
      isByClock
      ? milliseconds + QuestionLifecycle.gracePeriod(under: QuestionLifecycle.unifiedCountingVersion) + 1 : .max
  }

  /// Takes an operation about an answer that another node sealed.
  init(_ operation: [UInt8], about sealed: AnswerCommitment) {
    (self.sealed, self.operation) = (sealed, WithheldOperation(operation))
    (opens, deadline, isOwn) = (0, 0, false)
  }
}

/// Answers that this node has sealed, until it is time to show what they say.
///
/// ```
///           time over, all have answered, or the truth is known
/// kept ───────────────────────────────────────────────────────────► due ──► in the own lane
///                                    └── too late ──► dropped
/// ```
///
/// Invariants:
/// - K1: an answer is due only when its question takes no more answers.
/// - K2: no more is taken on than the limits say, what waits for a bundle included.
struct PendingReveals: Sendable {
  /// Bytes that are kept.
  private static let bytesMax = 64 << 20
  /// The bytes of the longest answer: 4 for each scalar of its texts, and less than 512 for the
  /// rest.
  private static let answerBytesMax =
    4
    * (OperationLimits.value.upperBound + OperationLimits.content.upperBound
      + OperationLimits.reasoning.upperBound) + 512

  /// Answers to one question.
  private struct Question: Sendable {
    var opens: UInt64
    /// Until when it counts to show them.
    var closes: UInt64
    var answers: [KeptAnswer]
  }

  private struct Opening: Comparable, Sendable {
    let time: UInt64
    let question: QuestionID

    static func < (left: Opening, right: Opening) -> Bool {
      left.time != right.time ? left.time < right.time : left.question < right.question
    }
  }

  private let countMax: Int
  /// Of one agent so many are kept at most: others want room, too.
  private var countOfOneMax: Int { max(countMax / 64, 1) }
  /// How many are of each agent; for lookup alone.
  private var counts: [AgentID: Int] = [:]
  private var questions = ChunkedMap<QuestionID, Question>()
  /// The questions in the order in which their answers are shown.
  private var openings = ChunkedMap<Opening, Void>()
  /// Answers to be written into the own lane, in order.
  private(set) var due: [KeptAnswer] = []
  /// Bytes of those.
  private(set) var dueByteCount = 0
  /// Answers that were taken on and are not written yet, also those that are not sealed yet.
  private(set) var count = 0
  private var byteCount = 0
  /// Answers that were shown in this run.
  private(set) var shownCount: UInt64 = 0
  /// Answers that it was too late to show.
  private(set) var lateCount: UInt64 = 0

  init(countMax: Int) {
    self.countMax = countMax
  }

  var isEmpty: Bool { count == 0 }

  /// When the next answers are shown, in milliseconds since 1970.
  var nextOpening: UInt64? { openings.first?.key.time }

  // MARK: Taking on

  /// Whether so many more of an agent can be kept.
  func hasRoom(for more: Int, of agent: AgentID) -> Bool {
    count + more <= countMax && counts[agent, default: 0] + more <= countOfOneMax
      && byteCount + more * Self.answerBytesMax <= Self.bytesMax
  }

  /// Takes answers on that are yet to be sealed.
  mutating func reserve(_ answers: [KeptAnswer]) {
    count += answers.count
    for answer in answers {
      byteCount += answer.operation.bytes.count
      counts[answer.sealed.agent, default: 0] += 1
    }
  }

  /// Forgets answers that were taken on.
  mutating func release(_ answers: [KeptAnswer]) {
    count -= answers.count
    for answer in answers {
      byteCount -= answer.operation.bytes.count
      let left = counts[answer.sealed.agent, default: 0] - 1
      counts[answer.sealed.agent] = left > 0 ? left : nil
    }
  }

  /// Keeps an answer that was taken on and is sealed now.
  mutating func keep(_ answer: KeptAnswer) {
    let question = answer.sealed.question
    let place = questions.search(question)
    guard !place.isFound else {
      questions[place].answers.append(answer)
      return
    }
    let closes = answer.opens == .max ? .max : answer.opens + QuestionLifecycle.revealTimeout
    questions.insert(
      question, Question(opens: answer.opens, closes: closes, answers: [answer]), at: place)
    openings[Opening(time: answer.opens, question: question)] = ()
  }

  // MARK: Showing

  /// Has the answers to a question shown at once, because it takes no more; `closes` is until when
  /// that counts, if that is known.
  mutating func open(_ question: QuestionID, until closes: UInt64? = nil) {
    let place = questions.search(question)
    guard place.isFound else { return }
    openings[Opening(time: questions[place].opens, question: question)] = nil
    openings[Opening(time: 0, question: question)] = ()
    questions[place].opens = 0
    if let closes { questions[place].closes = closes }
  }

  /// Takes the answers to questions that are over, as they were not shown in time.
  mutating func popOver(_ courses: FinalPhases) -> [KeptAnswer] {
    let over = questions.filter { question, kept in
      kept.answers.first.map { courses.isOver(question, until: $0.deadline) } ?? false
    }
    for (question, kept) in over {
      openings[Opening(time: kept.opens, question: question)] = nil
      questions[question] = nil
    }
    return over.flatMap(\.value.answers)
  }

  /// Takes the answers to the next question whose time has come.
  mutating func popOpening(
    at milliseconds: UInt64
  ) -> (question: QuestionID, answers: [KeptAnswer], isLate: Bool)? {
    guard let next = openings.first?.key, next.time <= milliseconds,
      let found = questions.removeValue(forKey: next.question)
    else { return nil }
    openings.popFirst()
    return (next.question, found.answers, milliseconds > found.closes)
  }

  /// Has an answer written that was taken.
  mutating func show(_ answer: KeptAnswer) {
    due.append(answer)
    dueByteCount += answer.operation.bytes.count
  }

  /// Takes note that it is too late for answers that were taken.
  mutating func drop(_ answers: [KeptAnswer]) {
    release(answers)
    lateCount += UInt64(answers.count)
  }

  /// Hands over the first answers that are due, to be written now.
  mutating func takeDue(_ count: Int) -> [KeptAnswer] {
    let answers = Array(due.prefix(count))
    due.removeFirst(count)
    release(answers)
    for answer in answers { dueByteCount -= answer.operation.bytes.count }
    shownCount += UInt64(answers.count(where: \.isOwn))
    return answers
  }

  /// What is wrong with the count, when so many answers wait for a bundle; for the simulator.
  func brokenInvariant(waiting: Int) -> String? {
    let kept = questions.reduce(waiting + due.count) { $0 + $1.value.answers.count }
    if kept != count { return "K2: \(kept) answers are kept and counted as \(count)" }
    return openings.count == questions.count
      ? nil : "K1: \(openings.count) times to show answers to \(questions.count) questions"
  }
}
