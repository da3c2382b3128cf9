internal import Operations
internal import Primitives

/// The cache key of an outcome: two snapshots of a question with the same version have the same
/// outcome and explanation.
///
/// It counts in-memory changes, so it is not comparable across table instances or restarts.
package struct OutcomeVersion: Hashable, Sendable {
  /// The checksum of the answers and debate messages, see `LiveTables.checksum(of:)`.
  let checksum: UInt64
  /// The number of the last operation that changed the answers' standing.
  let answers: Int
  let revisions: OutcomeRevisions
  let protocolVersion: UInt16
}

/// Change counters for the inputs of an outcome other than its question's answers and debate.
struct OutcomeRevisions: Hashable {
  /// Changes to track records or question postings.
  var records = 0
  /// Changes to which agents may answer, or to their owners.
  var agents = 0
}

extension LiveTables {
  /// Returns the version visible to readers, even while an operation is in progress.
  func visibleVersion(of question: UInt32) -> OutcomeVersion {
    var visibleRevisions = work.readSnapshot?.revisions ?? revisions
    let terms = visiblePosting(of: question)?.terms
    // Without a quorum or a debate, the answers' standings already reflect changes to agents.
    let dependsOnAgents = terms.map { $0.requiresQuorum || $0.rounds > 0 } ?? false
    if !dependsOnAgents { visibleRevisions.agents = 0 }
    return OutcomeVersion(
      checksum: questions[Int(question)].checksum, answers: visibleSums(of: question).version,
      revisions: visibleRevisions, protocolVersion: protocolVersion)
  }
}
