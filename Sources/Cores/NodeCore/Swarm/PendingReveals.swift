internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// A committed answer that only its agent and this node know.
struct PendingReveal: Sendable {
  /// The public commitment.
  let commitment: AnswerCommitment
  /// The operation that reveals it.
  let operation: [UInt8]
  /// The position of the commitment in its write.
  var index = 0
  /// The key under which it is withheld on disk; `nil` if it is not.
  var storageDigest: Digest?
  /// The reveal time in Unix milliseconds, unless the question closes earlier.
  let revealAt: UInt64

  /// The question's deadline, in Unix milliseconds.
  let deadline: UInt64
  /// Whether this node committed it. Otherwise the operation derives from an escrow and is due at
  /// once.
  var isOwn = true

  /// Creates the pending reveal of an answer to a question with a deadline.
  ///
  /// Only the final state determines when blocks stop accepting answers; an agent that saw the
  /// answers earlier could still copy them. A swarm without finality uses the clock.
  init(
    _ answer: AnswerReveal, _ operation: [UInt8], deadline milliseconds: UInt64,
    usesClock: Bool
  ) {
    commitment = answer.commitment
    self.operation = operation
    deadline = milliseconds
    revealAt = usesClock ? milliseconds + QuestionLifecycle.gracePeriod + 1 : .max
  }

  /// Wraps an operation about an answer that another node committed.
  init(_ operation: [UInt8], about commitment: AnswerCommitment) {
    self.commitment = commitment
    self.operation = operation
    revealAt = 0
    deadline = 0
    isOwn = false
  }

  /// Returns the operation to store. It names the commitment, because the node may have begun a new
  /// lane by the time that it reads the operation back.
  mutating func withhold(committedAt stamp: OperationStamp) -> WithheldOperation {
    guard let answer = SwarmOperation.anyReveal(in: operation) else {
      preconditionFailure("a committed answer cannot be decoded")
    }
    let stored = WithheldOperation(answer.encoded(naming: stamp, signedLike: operation))
    storageDigest = stored.digest
    return stored
  }
}

/// The answers that this node has committed and not yet revealed.
///
/// ```
///          deadline, all have answered, or ground truth is known
/// pending ────────────────────────────────────────────────────────► due ──► in the local lane
///                                    └── too late ──► dropped
/// ```
///
/// Invariants:
/// - K1: an answer is due only when its question accepts no more answers.
/// - K2: the limits are never exceeded, counting the answers that wait for a bundle.
struct PendingReveals: Sendable {
  /// The limit on the total size of pending answers.
  private static let bytesMax = 64 << 20
  /// The bytes that are reserved for an answer: 4 for each scalar of its texts, and less than 512
  /// for the rest. Long reasoning can exceed them, by no more than the size of pending writes.
  private static let answerBytesMax =
    4
    * (OperationLimits.value.upperBound + OperationLimits.content.upperBound
      + OperationLimits.shortTextMax) + 512

  /// Answers to one question.
  private struct Question: Sendable {
    var revealAt: UInt64
    /// The last time at which a reveal counts.
    let expiresAt: UInt64
    var answers: [PendingReveal]
  }

  private struct ScheduledReveal: Comparable, Sendable {
    let time: UInt64
    let question: QuestionID

    static func < (left: ScheduledReveal, right: ScheduledReveal) -> Bool {
      left.time != right.time ? left.time < right.time : left.question < right.question
    }
  }

  private let countMax: Int
  /// The limit per agent, so that one agent cannot starve the others.
  private var countPerAgentMax: Int { max(countMax / 64, 1) }
  /// The count per agent. Never iterated.
  private var counts: [AgentID: Int] = [:]
  private var questions = ChunkedMap<QuestionID, Question>()
  /// The questions in order of reveal time.
  private var schedule = ChunkedMap<ScheduledReveal, Void>()
  /// Answers to write to the local lane, in order.
  private(set) var due: [PendingReveal] = []
  private(set) var dueByteCount = 0
  /// Answers accepted and not yet revealed, including those not yet committed.
  private(set) var count = 0
  private var byteCount = 0
  /// Answers revealed since startup.
  private(set) var revealedCount: UInt64 = 0
  /// Answers that missed their reveal window.
  private(set) var lateCount: UInt64 = 0

  init(countMax: Int) {
    self.countMax = countMax
  }

  var isEmpty: Bool { count == 0 }

  /// The time of the next reveal, in Unix milliseconds.
  var nextRevealTime: UInt64? { schedule.first?.key.time }

  /// The answers whose questions are still open.
  var scheduled: [PendingReveal] { questions.flatMap(\.value.answers) }

  /// Returns references to the `scheduled` answers.
  func answers(of home: NodeID) -> [HiddenAnswer] {
    scheduled.map {
      HiddenAnswer(question: $0.commitment.question, agent: $0.commitment.agent, home: home)
    }
  }

  // MARK: Admission

  /// Whether `more` additional answers of an agent fit the limits.
  func hasCapacity(for more: Int, of agent: AgentID) -> Bool {
    count + more <= countMax && counts[agent, default: 0] + more <= countPerAgentMax
      && byteCount + more * Self.answerBytesMax <= Self.bytesMax
  }

  /// Reserves capacity for answers that are about to be committed.
  mutating func reserve(_ answers: [PendingReveal]) {
    count += answers.count
    for answer in answers {
      byteCount += answer.operation.count
      counts[answer.commitment.agent, default: 0] += 1
    }
  }

  /// Releases the capacity reserved for answers.
  mutating func release(_ answers: [PendingReveal]) {
    count -= answers.count
    for answer in answers {
      byteCount -= answer.operation.count
      let left = counts[answer.commitment.agent, default: 0] - 1
      counts[answer.commitment.agent] = left > 0 ? left : nil
    }
  }

  /// Adds a reserved answer once it is committed.
  mutating func add(_ answer: PendingReveal) {
    let question = answer.commitment.question
    let slot = questions.search(question)
    guard !slot.isFound else {
      questions[slot].answers.append(answer)
      return
    }
    let expiresAt =
      answer.revealAt == .max ? .max : answer.revealAt + QuestionLifecycle.revealTimeout
    questions.insert(
      question, Question(revealAt: answer.revealAt, expiresAt: expiresAt, answers: [answer]),
      at: slot)
    schedule[ScheduledReveal(time: answer.revealAt, question: question)] = ()
  }

  // MARK: Revealing

  /// Schedules the immediate reveal of the answers to a closed question.
  mutating func revealNow(_ question: QuestionID) {
    let slot = questions.search(question)
    guard slot.isFound else { return }
    schedule[ScheduledReveal(time: questions[slot].revealAt, question: question)] = nil
    schedule[ScheduledReveal(time: 0, question: question)] = ()
    questions[slot].revealAt = 0
  }

  /// Removes and returns the answers whose questions ended before they were revealed.
  mutating func popEnded(_ phases: FinalPhases) -> [PendingReveal] {
    let ended = questions.filter { question, entry in
      entry.answers.first.map { phases.isOver(question, until: $0.deadline) } ?? false
    }
    for (question, entry) in ended {
      schedule[ScheduledReveal(time: entry.revealAt, question: question)] = nil
      questions[question] = nil
    }
    return ended.flatMap(\.value.answers)
  }

  /// Removes and returns the answers to the next question whose reveal time has come.
  mutating func popScheduled(
    at milliseconds: UInt64
  ) -> (question: QuestionID, answers: [PendingReveal], isLate: Bool)? {
    guard let next = schedule.first?.key, next.time <= milliseconds,
      let entry = questions.removeValue(forKey: next.question)
    else { return nil }
    schedule.popFirst()
    return (next.question, entry.answers, milliseconds > entry.expiresAt)
  }

  /// Queues a popped answer for writing.
  mutating func enqueueReveal(_ answer: PendingReveal) {
    due.append(answer)
    dueByteCount += answer.operation.count
  }

  /// Drops popped answers that missed their reveal window.
  mutating func drop(_ answers: [PendingReveal]) {
    release(answers)
    lateCount += UInt64(answers.count)
  }

  /// Removes and returns the first `count` due answers, for writing.
  mutating func takeDue(_ count: Int) -> [PendingReveal] {
    let answers = Array(due.prefix(count))
    due.removeFirst(count)
    release(answers)
    for answer in answers { dueByteCount -= answer.operation.count }
    revealedCount += UInt64(answers.count(where: \.isOwn))
    return answers
  }

  /// Checks the counts, given the number of answers that wait for a bundle; for the simulator.
  func brokenInvariant(waiting: Int) -> String? {
    let actual = questions.reduce(waiting + due.count) { $0 + $1.value.answers.count }
    if actual != count { return "K2: \(actual) answers are kept and counted as \(count)" }
    return schedule.count == questions.count
      ? nil : "K1: \(schedule.count) times to show answers to \(questions.count) questions"
  }
}
