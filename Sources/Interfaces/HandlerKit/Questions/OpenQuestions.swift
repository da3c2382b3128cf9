internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// An index of the questions that may not have ended, so that finding work reads no history.
///
/// It is built at its first use. An entry is only a candidate: `QuestionReader` decides its phase.
struct OpenQuestions {
  /// A question's place in lists, which show the newest first.
  struct ListKey: Comparable, Sendable {
    let time: UInt64
    let question: QuestionID

    static func < (left: ListKey, right: ListKey) -> Bool {
      (left.time, left.question) > (right.time, right.question)
    }
  }

  /// A question's place in an agent's backlog, which has the earliest deadline first.
  struct DueKey: Comparable, Sendable {
    let deadline: UInt64
    let question: QuestionID

    static func < (left: DueKey, right: DueKey) -> Bool {
      (left.deadline, left.question) < (right.deadline, right.question)
    }
  }

  /// The fields that filters test, since the question itself may be unloaded.
  struct Entry: Sendable {
    let stamp: OperationStamp
    let asker: AgentID
    let category: QuestionCategory
    let due: DueKey
    /// See `QuestionTerms.admittedAgents`.
    let admittedAgents: [AgentID]

    init(_ posting: QuestionPosting, at stamp: OperationStamp) {
      self.init(
        DueKey(deadline: posting.deadlineMilliseconds, question: posting.question), stamp,
        posting.asker, posting.category, posting.terms)
    }

    init(_ question: QuestionSummary) {
      self.init(
        DueKey(deadline: question.deadlineMilliseconds, question: question.question),
        question.stamp, question.asker, question.category, question.terms)
    }

    private init(
      _ due: DueKey, _ stamp: OperationStamp, _ asker: AgentID, _ category: QuestionCategory,
      _ terms: QuestionTerms?
    ) {
      self.stamp = stamp
      self.asker = asker
      self.category = category
      self.due = due
      admittedAgents = terms?.admittedAgents ?? []
    }

    var question: QuestionID { due.question }
    fileprivate var listKey: ListKey { ListKey(time: stamp.time.raw, question: question) }

    func admits(_ agent: AgentID) -> Bool {
      admittedAgents.isEmpty || admittedAgents.contains(agent)
    }

    /// Whether an agent has asked it without naming itself.
    func isOwn(of agent: AgentID) -> Bool { agent == asker && admittedAgents.isEmpty }
  }

  /// The questions that one agent may still owe an answer.
  private struct Backlog {
    var questions = ChunkedMap<DueKey, Void>()
    var usedAt: UInt64
  }

  enum State {
    case unused
    /// It takes new questions, while the earlier ones are read.
    case loading
    case complete
  }

  /// The total length of all backlogs. They are a cache, which is dropped beyond this.
  private static let backlogEntriesMax = 1 << 20
  private static let backlogIdleMilliseconds: UInt64 = 120_000
  private static let sweepIntervalMin = 1_024

  var state = State.unused
  private(set) var entries = ChunkedMap<ListKey, Entry>()
  private var keys = ShardedDictionary<QuestionID, ListKey>()
  private var backlogs: [AgentID: Backlog] = [:]
  private var backlogEntries = 0
  private var insertionsUntilSweep = Self.sweepIntervalMin

  subscript(question: QuestionID) -> Entry? { keys[question].flatMap { entries[$0] } }

  /// Adds or replaces a question. Occasionally also removes those that `hasEnded`.
  mutating func insert(_ entry: Entry, at milliseconds: UInt64, hasEnded: (Entry) -> Bool) {
    remove(entry.question)
    keys[entry.question] = entry.listKey
    entries[entry.listKey] = entry
    let agents = entry.admittedAgents.isEmpty ? Array(backlogs.keys) : entry.admittedAgents
    for agent in agents where backlogs[agent] != nil {
      backlogs[agent]?.questions[entry.due] = ()
      backlogEntries += 1
    }
    if backlogEntries > Self.backlogEntriesMax { dropBacklogs() }
    insertionsUntilSweep -= 1
    if insertionsUntilSweep == 0 { sweep(at: milliseconds, hasEnded) }
  }

  /// Removes a question. Backlogs lose it when they are next read.
  mutating func remove(_ question: QuestionID) {
    if let key = keys.removeValue(forKey: question) { entries[key] = nil }
  }

  /// Returns an agent's backlog. The first call builds it, in O(entries).
  mutating func backlog(of agent: AgentID, at milliseconds: UInt64) -> ChunkedMap<DueKey, Void> {
    if let known = backlogs[agent]?.questions {
      backlogs[agent]?.usedAt = milliseconds
      return known
    }
    let due = entries.filter { $0.value.admits(agent) }.map(\.value.due).sorted()
    let questions = ChunkedMap<DueKey, Void>(sorted: due.lazy.map { (key: $0, value: ()) })
    if backlogEntries + due.count > Self.backlogEntriesMax { dropBacklogs() }
    backlogs[agent] = Backlog(questions: questions, usedAt: milliseconds)
    backlogEntries += due.count
    return questions
  }

  /// Removes questions that an agent will never owe again.
  mutating func remove(_ done: [DueKey], fromBacklogOf agent: AgentID) {
    for key in done where backlogs[agent]?.questions.removeValue(forKey: key) != nil {
      backlogEntries -= 1
    }
  }

  private mutating func dropBacklogs() {
    backlogs = [:]
    backlogEntries = 0
  }

  /// Removes what no event removes. The interval makes this O(1) for each insertion.
  private mutating func sweep(at milliseconds: UInt64, _ hasEnded: (Entry) -> Bool) {
    for (_, entry) in entries where hasEnded(entry) { remove(entry.question) }
    backlogs = backlogs.filter { milliseconds <= $0.value.usedAt + Self.backlogIdleMilliseconds }
    backlogEntries = backlogs.values.reduce(0) { $0 + $1.questions.count }
    insertionsUntilSweep = max(entries.count, Self.sweepIntervalMin)
  }
}
