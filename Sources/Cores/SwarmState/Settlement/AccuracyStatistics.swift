internal import AnswerCore
internal import Crypto
internal import DecisionCore
internal import Operations
internal import Primitives
internal import Records

enum ChoiceListKind: Sendable {}

/// The name of a list of choices to questions of one category.
typealias ChoiceListID = Identifier<ChoiceListKind>

extension ChoiceListID {
  /// The name of a list by its exact texts, which needs no answer format.
  init(spelled choices: [String], of topic: QuestionCategory) {
    self.init(
      truncating: Blake2b.hash([topic.rawValue] + choices.joined(separator: "\n").utf8, .choiceList)
    )
  }

  /// The name of a list by what its choices say, in their order; `nil` when such lists have no
  /// tables.
  init?(_ choices: [AnswerKey], of topic: QuestionCategory) {
    guard ConfusionTables.choices.contains(choices.count) else { return nil }
    var bytes = [topic.rawValue]
    bytes.reserveCapacity(1 + 16 * choices.count)
    for choice in choices { bytes += choice.bytes }
    self.init(truncating: Blake2b.hash(bytes, .choiceList))
  }
}

/// What the true answer of a question says about all answers to it.
struct Lesson: Equatable {
  let topic: QuestionCategory
  /// The list of choices whose tables it fills; `nil` when there are none for the question.
  let list: ChoiceListID?
  /// The place of the true answer in that list.
  let truth: UInt8
  /// Whether the question has a policy, so that errors count in `AccuracyStatistics.errors`, too.
  let keepsErrors: Bool
  /// The true answer, if it is a number that is estimated.
  let number: RoundedNumber?
}

/// What one answer has taught about its agent.
struct TaughtAnswer: Equatable {
  let lesson: Lesson
  let key: AnswerKey
  let isRight: Bool

  /// Adds what it shows of the agent's errors, or takes it back with −1 for `times`.
  func count(in errors: inout ErrorRecord, question: QuestionID, times: Int64) {
    guard lesson.keepsErrors else { return }
    if !isRight {
      errors.count(error: ErrorSketch.hash(question: question.high, answer: key.high), times: times)
    }
    guard let truth = lesson.number, let number = key.number else { return }
    errors.count(relativeError: isRight ? 0 : number.relativeError(from: truth), times: times)
  }
}

extension AnswerStanding {
  /// What an answer that stands so has taught, if it did.
  func taught(_ key: AnswerKey, under lesson: Lesson?) -> TaughtAnswer? {
    guard let lesson, contains(.resolved) else { return nil }
    return TaughtAnswer(lesson: lesson, key: key, isRight: contains(.correct))
  }
}

/// What declared truths have taught, for `DecisionCore` to decide by: of each agent in each topic a
/// record, and for lists of choices that recur what agents say when something else is true.
///
/// All of it are sums over answers, each of which can be taken back, so it is a function of the set
/// of operations. It shares what it holds with its copies, which readers keep.
struct AccuracyStatistics: Sendable {
  /// The record of an agent in a topic.
  struct TopicRecord {
    var record = AgentRecord()
    var rowDigest: Digest?
    var isDirty = false
  }

  /// The errors of an agent in a topic, of questions with a policy.
  struct TopicErrors {
    var record = ErrorRecord()
    var rowDigest: Digest?
    var isDirty = false
  }

  /// What one agent says to the questions with a list.
  struct ChoiceTable {
    /// How often it said each choice, row by row of what was true.
    var cells: [UInt32]
    var rowDigest: Digest?
    var isDirty = false
  }

  /// A list of choices of which a truth was declared.
  struct ChoiceList {
    let list: ChoiceListID
    let topic: QuestionCategory
    let choices: [AnswerKey]
    /// How often each choice was true.
    var truths: [UInt32]
    /// The sum of all tables.
    var common: [UInt32]
    var tables = ChunkedMap<UInt32, ChoiceTable>()
    var rowDigest: Digest?
    var isDirty = false

    init(_ list: ChoiceListID, of topic: QuestionCategory, keys: [AnswerKey]) {
      self.list = list
      self.topic = topic
      choices = keys
      truths = Array(repeating: 0, count: keys.count)
      common = Array(repeating: 0, count: keys.count * keys.count)
    }
  }

  /// By `place(of:in:)`.
  var records = ChunkedMap<UInt32, TopicRecord>()
  var errors = ChunkedMap<UInt32, TopicErrors>()
  var lists = ChunkedList<ChoiceList>()

  /// Where the record of an agent in a topic stands.
  static func place(of agent: UInt32, in topic: QuestionCategory) -> UInt32 {
    agent * 4 + UInt32(topic.rawValue - 1)
  }

  /// The record of an agent in a topic; an empty one when nothing is known of it.
  func record(of agent: UInt32, in topic: QuestionCategory) -> AgentRecord {
    let place = records.search(AccuracyStatistics.place(of: agent, in: topic))
    return place.isFound ? records[place].record : AgentRecord()
  }
}

/// Something that was taught and whose row is to be written.
enum ChangedLesson {
  case record(UInt32)
  case errors(UInt32)
  case list(UInt32)
  case table(list: UInt32, agent: UInt32)
}
