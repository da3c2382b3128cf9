internal import BFTCore
internal import Records

extension AdversaryState {
  /// Replaces the proposal with a conflicting one for odd-numbered receivers.
  func equivocate(_ message: FinalityMessage, _ receiver: Int) -> [FinalityMessage] {
    guard case .proposal(let proposal) = message, receiver % 2 == 1 else { return [message] }
    return [.proposal(twin(of: proposal))]
  }

  /// Returns a proposal of a different block in the same view.
  func twin(of proposal: Proposal) -> Proposal {
    var header = proposal.block.header
    header.timestamp += 1
    let block = Block(header: header, body: proposal.block.body)
    let vote = sign(.notarize, like: proposal.leaderVote, hash: block.hash)
    return Proposal(
      block: block, leaderSignature: vote.signature,
      parentCertificate: proposal.parentCertificate, nullifications: proposal.nullifications)
  }
}
