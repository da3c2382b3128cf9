internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records

/// The index that means none.
let noIndex = UInt32.max

/// An agent, or a placeholder for one that operations name before it is registered.
struct AgentEntry {
  let agent: AgentID
  var registration: Registered?
  var answersCounted: UInt32 = 0
  var resolvedAnswers: UInt32 = 0
  var correct: UInt32 = 0
  /// The digest of the score's row; `nil` when it was never written.
  var scoreDigest: Digest?
  var isScoreDirty = false
  /// How many answers the agent gave, in memory or at rest.
  var answerCount: UInt32 = 0
  var atRest = EvictedTotals()
  /// Whether it has ever asked or resolved a question.
  var hasQuestions = false
  /// The next agent with the same token.
  var nextWithToken = noIndex

  struct Registered {
    let name: String
    let capabilities: Capabilities
    let tokenDigest: Digest
    let stamp: CompactStamp
    let rowDigest: Digest
  }

  func may(_ capability: Capabilities) -> Bool {
    registration?.capabilities.contains(capability) ?? false
  }

  var score: Score {
    Score(answersCounted: answersCounted, resolvedAnswers: resolvedAnswers, correct: correct)
  }
}

/// What an agent's answers to questions at rest come to, beyond its score.
struct EvictedTotals {
  var answers: UInt32 = 0
  var answersCounted: UInt32 = 0
  /// Whether the row is to be written.
  var areDirty = false
}

/// A question, or a placeholder for one that operations name before it is posted.
struct QuestionEntry {
  let question: QuestionID
  var posted: Posted?
  var tombstone: Tombstone?
  /// The answers by the index of their agent; none while they sleep.
  var answers = ChunkedMap<UInt32, AnswerEntry>()
  /// What was said in debates; nothing while the answers sleep.
  var words = ChunkedMap<WordPlace, WordEntry>()
  /// How many answers there are, in memory or not.
  var answerCount: UInt32 = 0
  var answersCounted: UInt32 = 0
  /// How many of the answers in memory are sealed.
  var sealedCount: UInt32 = 0
  /// The sum of the first words of the digests of the answers' rows and of what was said in
  /// debates, by which they are known again.
  var mark: UInt64 = 0
  var firstResolution = noIndex
  /// The resolution that closes the question.
  var effective = noIndex
  /// What the answers have taught since they were last reviewed.
  var lesson: Lesson?

  /// Whether the question has come to rest: a start reads its sums and not its answers.
  var isEvicted = false
  /// Whether the answers are in memory.
  var isAwake = true
  /// Whether the row of its sums is to be written.
  var areSumsDirty = false
  /// The number of the operation that last changed its answers or what they count for, or had them
  /// reviewed at rest.
  var changed = 0
  /// Where it stands among the restless.
  var restsAfter: UInt64?
  /// The time from which it counts as over because the ledger has settled it; not stored.
  var settledAt = UInt64.max
  /// The last batch that may have changed its rows; the maximum in a free slot.
  var batch: UInt64

  mutating func evict(to sums: QuestionSumsRow) {
    (isEvicted, isAwake) = (true, false)
    (answerCount, answersCounted, mark) = (sums.answers, sums.answersCounted, sums.mark)
  }

  var sums: EarlierView.Question {
    EarlierView.Question(
      answersCounted: answersCounted, effective: effective, changed: changed,
      answers: isAwake ? answers : nil)
  }

  struct Posted {
    let asker: UInt32
    let category: QuestionCategory
    let deadlineMilliseconds: UInt64
    let minimumAnswers: UInt32
    let choices: [String]
    let choiceKeys: [AnswerKey]
    let terms: QuestionTerms?
    /// The features of the text for lenient matching.
    let words: QuestionWords
    /// The indices of the agents who alone may answer; `nil` when everybody may.
    let delegates: Set<UInt32>?
    /// The list that the choices are, if it can have tables.
    let list: ChoiceListID?
    let stamp: CompactStamp
    let rowDigest: Digest

    init(
      asker: UInt32, category: QuestionCategory, deadlineMilliseconds: UInt64,
      minimumAnswers: UInt32, choices: [String], terms: QuestionTerms?,
      words: QuestionWords = QuestionWords(), delegates: [UInt32] = [], stamp: CompactStamp,
      rowDigest: Digest
    ) {
      self.asker = asker
      self.category = category
      self.deadlineMilliseconds = deadlineMilliseconds
      self.minimumAnswers = minimumAnswers
      self.choices = choices
      choiceKeys = choices.map { terms?.form.key(of: $0) ?? CanonicalAnswer.key(of: $0) }
      self.terms = terms
      self.words = words
      self.delegates = delegates.isEmpty ? nil : Set(delegates)
      list = terms == nil ? nil : ChoiceListID(choiceKeys, of: category)
      self.stamp = stamp
      self.rowDigest = rowDigest
    }

    /// Whether an agent is among those who may answer.
    func asks(_ agent: UInt32) -> Bool { delegates?.contains(agent) ?? true }

    func offers(_ key: AnswerKey) -> Bool {
      choiceKeys.isEmpty || choiceKeys.contains(key)
    }
  }
}

/// What an answer contributes to its agent's score.
struct AnswerStanding: OptionSet {
  let rawValue: UInt8

  static let counted = AnswerStanding(rawValue: 1)
  static let resolved = AnswerStanding(rawValue: 2)
  static let correct = AnswerStanding(rawValue: 4)

  var isCorrect: Bool? { contains(.resolved) ? contains(.correct) : nil }
}

/// An answer without its text; its question and agent say where it stands.
struct AnswerEntry {
  let key: AnswerKey
  let stamp: CompactStamp
  let rowDigest: Digest
  let confidenceMillionths: UInt32
  /// How it is written, see `AnswerSpelling`.
  let spelling: UInt16
  /// Whether nobody knows yet what it says: then `key` is its seal.
  let isSealed: Bool
  /// After how many milliseconds it was opened; 0 when it never was sealed.
  let openedAfter: UInt64
  /// Its words, if it answers a lenient question for text.
  let words: AnswerWords?
  var standing: AnswerStanding = []
}

/// A resolution by one resolver.
struct ResolutionEntry {
  let question: UInt32
  let resolver: UInt32
  var key: AnswerKey
  var value: String
  var aliases: [String] = []
  var stamp: CompactStamp
  var rowDigest: Digest
  var nextOfQuestion = noIndex
}

/// A node with its first role and its last addresses.
struct MemberEntry {
  var role: MemberRole
  var firstStamp: CompactStamp
  var transportAddress: String
  var apiAddress: String
  var lastStamp: CompactStamp
  var rowDigest: Digest
}
