internal import AnswerCore
internal import Crypto
internal import Operations
internal import PanelCore
internal import Primitives
package import Records
internal import SwarmState

/// One wording of an answer to an open question.
struct Spelling: Sendable {
  let key: AnswerKey
  let text: String
  /// The self-signing agents whose first answer it is.
  var count: Int64
}

/// The verdicts of a signed swarm. Absent agents count as dissent, since a node can omit anyone.
extension Ledger {
  /// The wordings of the answers to open questions without choices. Execution has no other access
  /// to texts.
  package static let spellingSchema = TableSchema(
    number: 153, name: "spelling",
    columns: [
      .init("question", .bytes), .init("digest", .bytes), .init("answer_key", .bytes),
      .init("text", .text), .init("count", .integer),
    ], keyColumnCount: 2, residency: .resident, lifetime: .state)

  mutating func recordSpelling(of posting: AnswerPosting, isFirst: Bool) {
    guard let question = tables.question(posting.question), question.choices.isEmpty,
      let key = isFirst ? tables.answerKey(posting.question, posting.agent) : posting.key,
      key.isVote
    else { return }
    let digest = SHA256.hash(key.bytes + posting.comparedText.utf8)
    var spelling =
      spellings[posting.question]?[digest]
      ?? Spelling(key: key, text: posting.comparedText, count: 0)
    if isFirst, signsForItself(posting.agent) { spelling.count += 1 }
    spellings[posting.question, default: ChunkedMap()][digest] = spelling
    let ids = [posting.question.bytes, digest.bytes, key.bytes].map(ColumnValue.bytes)
    put(Row(Ledger.spellingSchema, ids + [.text(spelling.text), .integer(spelling.count)]))
  }

  mutating func restoreSpelling(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.spellingSchema)
    guard case .text(let text) = columns.row[3] else { throw columns.badValue(3) }
    let question: QuestionID = try columns.identifier(0)
    let digest = try columns.digest(1)
    spellings[question, default: ChunkedMap()][digest] = try Spelling(
      key: columns.identifier(2), text: text, count: columns.count(4))
  }

  /// Writes the verdict of a question that has just ended.
  mutating func putVerdict(on index: Int, leader: AnswerKey?) {
    guard isSigned else { return }
    let question = questions[index].question
    let phase = questions[index].lifecycle.phase
    // The asker has signed the list of respondents, so no node can omit one.
    let respondents = tables.question(question)?.terms?.respondents ?? []
    let electorate = respondents.isEmpty ? summary.electorate : respondents.count
    var verdict = FinalVerdict(
      on: question.bytes, .question, phase: phase.name, electorate: electorate)
    var best: Spelling?
    let wordings = spellings.removeValue(forKey: question) ?? ChunkedMap()
    for (digest, spelling) in wordings {
      let bestCount = best?.count ?? -1
      if spelling.key == leader, spelling.count > bestCount { best = spelling }
      put(
        Row(removing: [.bytes(question.bytes), .bytes(digest.bytes)], from: Ledger.spellingSchema))
    }
    if let leader, let text = tables.choice(leader, of: question) ?? best?.text {
      verdict.answer = text
      verdict.supporters = questions[index].answers.count {
        $0.key == leader && signsForItself($0.agent)
      }
      verdict.isConclusive = phase == .consensus && verdict.hasMajority
    }
    put(verdict.row)
  }

  /// Writes the verdict of a consultation that has just ended.
  mutating func putVerdict(on consultation: Consultation) {
    guard isSigned else { return }
    let members = consultation.panel.members
    let procedure = consultation.request.procedure
    var verdict = FinalVerdict(
      on: consultation.request.id.bytes, .consultation,
      phase: consultation.winner == nil ? "failed" : "decided", electorate: members.count)
    if let winner = consultation.winner, !consultation.isBelowMinConfidence {
      // A vote first compares actions, so equal values alone could lose it.
      // order: `keys` is a struct.
      let action = consultation.keys(of: winner)?.action
      let supporters = consultation.drafts(before: 1).filter {
        // order: `keys` is a struct.
        $0.value == winner.value && consultation.keys(of: $0)?.action == action
          && signsForItself($0.member)
      }
      verdict.answer = winner.text.digest.hexadecimal
      verdict.supporters = supporters.count
      let isSingleVote = procedure.rule == .vote && procedure.rounds == 0
      let isVote = consultation.isAdaptive || isSingleVote
      // An adaptive result depends on track records, which a node can bias.
      let isComplete =
        !consultation.isAdaptive && members.allSatisfy(signsForItself)
        && consultation.steps.allSatisfy(\.missing.isEmpty)
      let wonByMajority = isVote && verdict.hasMajority && supporters.contains(winner)
      verdict.isConclusive = isComplete || wonByMajority
    }
    put(verdict.row)
  }
}
