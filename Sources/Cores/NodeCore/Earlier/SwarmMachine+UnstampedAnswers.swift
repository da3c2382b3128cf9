internal import GossipCore
internal import Operations
internal import Records
internal import SwarmState

extension SwarmMachine {
  /// Returns the stamp of this node's commitment, which releases before 0.10 did not store with a
  /// withheld answer.
  func ownCommitStamp(of answer: AnswerReveal) -> OperationStamp? {
    let stamp = tables.answer(answer.posting.question, answer.posting.agent)?.stamp
    return stamp.flatMap { gossip.head(of: $0.lane)?.node == node ? $0 : nil }
  }
}
