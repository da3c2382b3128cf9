internal import SwarmBackend
package import Primitives
package import Records

/// Questions to be decided on by other threads, in the order in which they should be.
///
/// What takes little time and what somebody waits for comes first. A question is due when it came,
/// the later the more answers it has, and later still once nobody waits for it any more. What comes
/// afterwards does not change that: every question has its turn.
///
/// Invariants:
/// - **D1** A question waits, or is at work, once.
/// - **D2** Of the works that may be under way at least one is short, so that few answers wait for
///   few answers alone.
/// - **D3** No more than `waitingMax` questions wait, besides those that a work gave back.
package struct DecisionQueue {
  /// Questions that may wait.
  package static let waitingMax = 4_096
  /// What a short work may cost: about the answers it looks at. A question that costs more is a
  /// long work by itself.
  package static let shortMax = 4_096
  /// What a question costs beside its answers.
  private static let questionCost = 16
  /// What is done in a second at least.
  private static let costPerSecond = 250_000

  /// Questions that are decided on in one go.
  package struct Work: Sendable {
    fileprivate var entries: [Entry]

    /// The questions, the most urgent first.
    package var questions: [QuestionID] { entries.map(\.question) }
    /// When the first of them was tried for the first time.
    package var firstTry: Instant { entries.compactMap(\.firstTry).min() ?? .origin }
    fileprivate var isLong: Bool { entries.contains(where: \.isLong) }
  }

  fileprivate struct Entry {
    let question: QuestionID
    let cost: Int
    /// When it came.
    let start: Instant
    var isAwaited = true
    /// Whether it is a work by itself.
    var isAlone = false
    var firstTry: Instant?

    var isLong: Bool { cost > DecisionQueue.shortMax }

    /// When it is due: after about sixteen times as long as it takes.
    var due: Instant {
      let patience = TimeSpan.microseconds(UInt64(min(16 * cost, 2_000_000)))
      return start + patience + (isAwaited ? .zero : .seconds(10))
    }
  }

  /// The place of a question that waits.
  private struct Turn: Comparable {
    let due: Instant
    let number: UInt64

    static func < (left: Turn, right: Turn) -> Bool {
      (left.due, left.number) < (right.due, right.number)
    }
  }

  private var waiting = ChunkedMap<Turn, Entry>()
  /// Those that nobody waits for.
  private var forsaken = ChunkedMap<Turn, QuestionID>()
  private var waitingCost = 0
  private var lastNumber: UInt64 = 0
  // For lookup alone.
  private var turns: [QuestionID: Turn] = [:]
  private var atWork: Set<QuestionID> = []
  /// Works that are under way.
  package private(set) var workCount = 0
  private var isLongUnderWay = false

  package init() {}

  /// Whether a question is being decided on.
  package func isAtWork(_ question: QuestionID) -> Bool { atWork.contains(question) }

  /// Questions that wait.
  package var waitingCount: Int { waiting.count }

  /// After how many seconds there should be room again.
  package var pauseSeconds: Int { min(1 + waitingCost / DecisionQueue.costPerSecond, 30) }

  /// Has a question decided on that somebody waits for, unless it waits or is at work already. When
  /// too many wait, the last one that nobody waits for gives way; false when there is none.
  package mutating func add(_ question: QuestionID, answers: UInt32, at now: Instant) -> Bool {
    if atWork.contains(question) { return true }
    if var entry = remove(question) {
      entry.isAwaited = true
      insert(entry)
      return true
    }
    if waiting.count >= DecisionQueue.waitingMax {
      guard let last = forsaken.last?.value else { return false }
      remove(last)
    }
    insert(
      Entry(question: question, cost: Int(answers) + DecisionQueue.questionCost, start: now))
    return true
  }

  /// Takes note that nobody waits for a question any more. It is decided on all the same, for who
  /// asks again.
  package mutating func leave(_ question: QuestionID) {
    guard var entry = remove(question) else { return }
    entry.isAwaited = false
    insert(entry)
  }

  /// Drops the questions that wait.
  package mutating func removeWaiting() {
    for question in Array(turns.keys) { remove(question) }
  }

  /// Takes out what is to be decided on next; `nil` when nothing is, or enough is under way.
  package mutating func begin(at now: Instant) -> Work? {
    guard workCount < ComputeLimits.concurrencyMax else { return nil }
    var work = Work(entries: [])
    var room = DecisionQueue.shortMax
    for (_, entry) in waiting {
      if entry.isLong && (isLongUnderWay || !work.entries.isEmpty) { continue }
      if !work.entries.isEmpty && (entry.isAlone || entry.cost > room) { break }
      work.entries.append(entry)
      room -= entry.cost
      if entry.isAlone || room <= 0 { break }
    }
    guard !work.entries.isEmpty else { return nil }
    for index in work.entries.indices {
      let question = work.entries[index].question
      remove(question)
      atWork.insert(question)
      work.entries[index].firstTry = work.entries[index].firstTry ?? now
    }
    workCount += 1
    isLongUnderWay = isLongUnderWay || work.isLong
    return work
  }

  /// Takes note that a work is over.
  package mutating func end(_ work: Work) {
    precondition(workCount > 0, "a work ended that did not begin")
    workCount -= 1
    if work.isLong { isLongUnderWay = false }
    atWork.subtract(work.questions)
  }

  /// Has a work that failed done again, as if somebody waited for it, each question by itself: then
  /// each ends as it must.
  package mutating func putBack(_ work: Work) {
    end(work)
    for var entry in work.entries {
      entry.isAlone = true
      entry.isAwaited = true
      insert(entry)
    }
  }

  private mutating func insert(_ entry: Entry) {
    precondition(turns[entry.question] == nil, "D1: a question waits twice")
    lastNumber += 1
    let turn = Turn(due: entry.due, number: lastNumber)
    turns[entry.question] = turn
    waiting[turn] = entry
    if !entry.isAwaited { forsaken[turn] = entry.question }
    waitingCost += entry.cost
  }

  @discardableResult
  private mutating func remove(_ question: QuestionID) -> Entry? {
    guard let turn = turns.removeValue(forKey: question),
      let entry = waiting.removeValue(forKey: turn)
    else { return nil }
    forsaken[turn] = nil
    waitingCost -= entry.cost
    return entry
  }
}
