internal import Operations
internal import Primitives

/// The unfinished part of the current operation. It is empty between operations, and may pause only
/// while readers have an earlier view (I9).
struct IncrementalWork {
  /// The next step last.
  var updates: [DeferredUpdate] = []
  /// Agents whose score row is to be written after the updates.
  var dirtyScores: [UInt32] = []
  /// Statistics whose rows are to be written then.
  var changedLessons: [ChangedLesson] = []
  /// The state that readers see meanwhile; `nil` unless the operation may pause.
  var earlier: EarlierView?
  /// Whether the caller lets a long operation pause.
  var isStepwise = false

  func mayPause(_ effort: Int) -> Bool { effort <= 0 && earlier != nil }
}

/// What an operation leads to beyond its own fact, still to be done.
///
/// One resolution concerns every answer to its question. So that no turn of a node gets long, what
/// follows from an operation is done in steps, each of which names where the next one goes on.
enum DeferredUpdate {
  /// The unloaded questions that an agent asked or resolved are loaded.
  case loadQuestions(of: UInt32)
  /// The questions that it asked or resolved are reviewed, from this one on, as far as they depend
  /// on the capabilities that changed.
  case questionsOfAgent(UInt32, Capabilities, from: UInt32)
  /// Answers that an agent gave are reviewed, from those to this question on; so many of those to
  /// questions at rest were found in memory.
  case answersOfAgent(UInt32, from: UInt32, awake: UInt32)
  /// Answers to a question are reviewed, from that of this agent on.
  case answersToQuestion(UInt32, from: UInt32)
}

/// A fact as it was before the operation at work replaced it; `nil` when it is new.
indirect enum ReplacedFact {
  case registration(UInt32, AgentEntry.Registered?)
  case posting(UInt32, QuestionEntry.Posted?)
  case resolution(UInt32, ResolutionEntry?)
  /// None: questions expire.
  case expiry
}

/// What readers see while an operation is at work in steps: all that it has changed, as it was.
struct EarlierView {
  /// A question's sums and answers.
  struct Question {
    let answersCounted: UInt32
    let effective: UInt32
    let changed: Int
    /// The answers, which share what does not change with the tables; `nil` while they sleep.
    var answers: ChunkedMap<UInt32, AnswerEntry>?
  }

  var fact: ReplacedFact
  let lessons: AccuracyStatistics
  let grounds: OutcomeGrounds
  /// By index: sorted maps, which never stop to make room as hash tables do.
  var scores = ChunkedMap<UInt32, Score>()
  var questions = ChunkedMap<UInt32, Question>()

  init(_ fact: ReplacedFact, _ lessons: AccuracyStatistics, _ grounds: OutcomeGrounds) {
    self.fact = fact
    self.lessons = lessons
    self.grounds = grounds
  }

  mutating func keep(_ score: Score, of agent: UInt32) {
    let position = scores.search(agent)
    if !position.isFound { scores.insert(agent, score, at: position) }
  }
}

/// What steps cost, in about microseconds.
enum StepCost {
  static let operation = 8
  /// Bytes of text that are brought into their canonical form in one of these.
  static let comparedBytes = 8
  static let review = 1
  static let scoreRow = 6
  static let sumsRow = 3
  static let loadQuestion = 50
}
