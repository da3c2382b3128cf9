internal import AnswerCore
internal import Crypto
internal import DecisionCore
internal import Operations
internal import Primitives
package import Records
internal import SwarmState
internal import Wire

/// Who answers new questions of one category that have delegates.
struct DelegateTerm: Sendable {
  /// The block with which it began.
  let height: UInt64
  /// The time of that block.
  let timestamp: UInt64
  /// The delegates in ascending order, each with the terms in a row that it serves.
  let delegates: [(agent: AgentID, terms: UInt8)]
  /// The delegates of the term before: questions that name them may be on their way.
  let before: [AgentID]

  var agents: [AgentID] { delegates.map(\.agent) }
}

/// Terms of delegates, see `DelegateDraw`: the first one of a category begins as soon as enough
/// agents have a record, each other one with a block some time after the last.
extension Ledger {
  /// Delegates of the present term in each category; `terms` says for each of them how many terms
  /// in a row it serves, in one byte, and `before` who they were in the term before.
  package static let delegateSchema = TableSchema(
    number: 48, name: "delegates",
    columns: [
      .init("category", .integer), .init("height", .integer), .init("time", .integer),
      .init("agents", .bytes), .init("terms", .bytes), .init("before", .bytes),
    ], keyColumnCount: 1)

  /// How many answers to verified questions of the category a delegate has given.
  private static let answersMin: UInt32 = 50
  /// How many heights a term lasts at least.
  private static let heightsMin: UInt64 = 100
  /// How long it lasts at least, in milliseconds: blocks can follow one another in no time, and
  /// what is asked meanwhile becomes final before the next but one begins.
  private static let timeMin: UInt64 = 60_000

  /// The lag of the watermark, in milliseconds, from which no term ends: a backlog may hold
  /// questions that name the previous delegates.
  private static let backlogMax: UInt64 = 10_000

  /// The time that the watermark must exceed for the due terms to end; `nil` if none is due.
  var termWatermark: UInt64? {
    delegateTerms.entries.contains { isDue($0.value) } ? timestamp - Ledger.backlogMax : nil
  }

  /// Begins new terms where they are due.
  mutating func renewDelegates() {
    guard let needed = termWatermark, needed < watermark else { return }
    for category in QuestionCategory.allCases {
      if let term = delegateTerms[category.rawValue], isDue(term) { appoint(in: category) }
    }
  }

  private func isDue(_ term: DelegateTerm) -> Bool {
    height >= term.height + Ledger.heightsMin && timestamp >= term.timestamp + Ledger.timeMin
  }

  /// Begins the first term of a category if a question that was verified has made enough agents
  /// experienced: one of its own must have become so.
  mutating func appointFirst(after state: QuestionState) {
    guard let category = tables.question(state.question)?.category,
      delegateTerms[category.rawValue] == nil
    else { return }
    let hasNew = state.answers.contains {
      tables.record(of: $0.agent, in: category).answers == Ledger.answersMin
    }
    if hasNew { appoint(in: category) }
  }

  /// Whether a question names those who answer for all at present or did in the term before.
  func namesDelegates(_ terms: QuestionTerms, in category: QuestionCategory) -> Bool {
    guard terms.mode == .dpor else { return true }
    guard let term = delegateTerms[category.rawValue] else { return terms.delegates.isEmpty }
    return terms.delegates == term.agents || terms.delegates == term.before
  }

  private mutating func appoint(in category: QuestionCategory) {
    let known = tables.experienced(in: category, answers: Ledger.answersMin)
    let last = delegateTerms[category.rawValue]
    // For lookup alone.
    var served: [AgentID: UInt8] = [:]
    for delegate in last?.delegates ?? [] { served[delegate.agent] = delegate.terms }
    let seats = DelegateDraw.draw(
      from: known.map { agent in
        DelegateDraw.Candidate(
          score: AccuracyBound.millionths(
            correct: agent.record.correctAnswers, resolved: agent.record.answers),
          owner: agent.owner, terms: served[agent.agent] ?? 0)
      }, seed: seed(for: category))
    guard !seats.isEmpty else { return }
    let term = DelegateTerm(
      height: height, timestamp: timestamp,
      delegates: seats.map { (known[$0.candidate].agent, $0.terms) }, before: last?.agents ?? [])
    delegateTerms[category.rawValue] = term
    summary.appoint(term.agents, in: category)
    put(
      Row(
        Ledger.delegateSchema,
        [
          .integer(Int64(category.rawValue)), .integer(Int64(bitPattern: height)),
          .integer(Int64(bitPattern: timestamp)), .bytes(term.agents.flatMap(\.bytes)),
          .bytes(term.delegates.map(\.terms)), .bytes(term.before.flatMap(\.bytes)),
        ]))
  }

  /// The tree over rows is that of the last block until this one ends.
  private func seed(for category: QuestionCategory) -> UInt64 {
    var writer = WireWriter()
    writer.write(rowsRoot)
    writer.write(height)
    writer.write(category.rawValue)
    return Blake2b.hash(writer.bytes, .delegateDraw).words.0
  }

  mutating func restoreDelegates(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.delegateSchema)
    guard let raw = UInt8(exactly: try columns.count(0)),
      let category = QuestionCategory(rawValue: raw)
    else { throw columns.bad(0) }
    guard delegateTerms[raw] == nil else { throw columns.repeated }
    let agents = try columns.agents(3)
    let terms = try columns.bytes(4)
    guard DelegateDraw.seatCounts.contains(agents.count) else { throw columns.bad(3) }
    guard terms.count == agents.count else { throw columns.bad(4) }
    delegateTerms[raw] = DelegateTerm(
      height: UInt64(try columns.count(1)), timestamp: UInt64(try columns.count(2)),
      delegates: zip(agents, terms).map { ($0, $1) }, before: try columns.agents(5))
    summary.appoint(agents, in: category)
  }
}

extension FinalColumns {
  /// Names of agents, one behind the other.
  fileprivate func agents(_ column: Int) throws(RestoreError) -> [AgentID] {
    let bytes = try bytes(column)
    guard bytes.count.isMultiple(of: 16) else { throw bad(column) }
    return stride(from: 0, to: bytes.count, by: 16).compactMap { AgentID(bytes[$0..<$0 + 16]) }
  }
}
