internal import Operations
internal import Primitives

/// By what it is seen that answers still amount to what they did: two readings of a question with
/// one version have one outcome, for the same reasons.
///
/// It counts changes of tables, so that it means nothing to other tables, nor to those of the next
/// start.
package struct OutcomeVersion: Hashable, Sendable {
  /// What was said, see `LiveTables.mark(of:)`.
  let mark: UInt64
  /// The number of the operation that last changed what the answers count for.
  let answers: Int
  let grounds: OutcomeGrounds
  /// The sum of the names of the agents whose answers the ledger refused.
  var refused: UInt64 = 0
}

/// How often something changed that outcomes follow from beside what is said to their question.
struct OutcomeGrounds: Hashable {
  /// What is known of agents, or what was asked.
  var records = 0
  /// Who may answer, and for which owner.
  var agents = 0
}

extension LiveTables {
  /// The version of what readers see, also while an operation is at work.
  func shownVersion(of question: UInt32) -> OutcomeVersion {
    var grounds = work.earlier?.grounds ?? grounds
    let terms = shownPosting(of: question)?.terms
    // Of all other questions the standings of answers say it.
    if terms?.requiresQuorum != true, terms?.rounds ?? 0 == 0 { grounds.agents = 0 }
    return OutcomeVersion(
      mark: questions[Int(question)].mark, answers: shownSums(of: question).changed,
      grounds: grounds)
  }
}
