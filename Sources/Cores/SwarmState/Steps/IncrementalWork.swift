internal import Operations
internal import Primitives

/// The unfinished part of the current operation. It is empty between operations, and may pause only
/// while readers have a snapshot of the state before it (I9).
struct IncrementalWork {
  /// A stack: the last update runs next.
  var updates: [DeferredUpdate] = []
  /// Agents whose score row is to be written after the updates.
  var dirtyScores: [UInt32] = []
  /// Statistics whose rows are to be written after the updates.
  var dirtyStatistics: [DirtyStatistic] = []
  /// The state that readers see meanwhile; `nil` unless the operation may pause.
  var readSnapshot: ReadSnapshot?
  /// Whether the caller lets a long operation pause.
  var isStepwise = false

  func mayPause(_ budget: Int) -> Bool { budget <= 0 && readSnapshot != nil }
}

/// A pending update to the state that derives from an operation's fact.
///
/// One resolution affects every answer to its question. To keep event loop iterations short,
/// updates run in steps, and each records where the next resumes.
enum DeferredUpdate {
  /// Loads the unloaded questions that an agent asked or resolved.
  case loadQuestions(of: UInt32)
  /// Reviews the questions that an agent asked or resolved, starting at `from`, if they depend on
  /// the changed capabilities.
  case questionsOfAgent(UInt32, Capabilities, from: UInt32)
  /// Reviews an agent's answers, starting at question `from`. `resident` counts the answers to
  /// evicted questions found in memory so far.
  case answersOfAgent(UInt32, from: UInt32, resident: UInt32)
  /// Reviews the answers to a question, starting at agent `from`.
  case answersToQuestion(UInt32, from: UInt32)
}

/// A fact as it was before the current operation replaced it; `nil` if it is new.
indirect enum ReplacedFact {
  case registration(UInt32, AgentEntry.Registration?)
  case posting(UInt32, QuestionEntry.Posting?)
  case resolution(UInt32, ResolutionEntry?)
  /// No fact is replaced: questions are expiring.
  case expiry
}

/// The previous values of everything that a stepwise operation has changed. Readers see them until
/// the operation completes.
struct ReadSnapshot {
  /// A question's answer count, effective resolution and answers.
  struct Question {
    let answersCounted: UInt32
    let effective: UInt32
    let version: Int
    /// The answers, shared copy-on-write with the tables; `nil` unless resident.
    var answers: ChunkedMap<UInt32, AnswerEntry>?
  }

  var fact: ReplacedFact
  let statistics: AccuracyStatistics
  let revisions: OutcomeRevisions
  /// Keyed by index. Unlike hash tables, sorted maps never pause to resize.
  var scores = ChunkedMap<UInt32, Score>()
  var questions = ChunkedMap<UInt32, Question>()

  init(_ fact: ReplacedFact, _ statistics: AccuracyStatistics, _ revisions: OutcomeRevisions) {
    self.fact = fact
    self.statistics = statistics
    self.revisions = revisions
  }

  mutating func preserve(_ score: Score, of agent: UInt32) {
    let position = scores.search(agent)
    if !position.isFound { scores.insert(agent, score, at: position) }
  }
}

/// The approximate costs of steps, in microseconds.
enum StepCost {
  static let operation = 8
  /// The bytes of text canonicalized per unit of cost.
  static let comparedBytes = 8
  static let review = 1
  static let scoreRow = 6
  static let sumsRow = 3
  static let loadQuestion = 50
}
