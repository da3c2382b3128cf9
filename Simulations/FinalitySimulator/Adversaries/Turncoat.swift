internal import BFTCore
internal import Records

extension AdversaryState {
  /// Sends a proposal only to the victim, so that it gets no quorum. Later statuses and
  /// retransmissions carry a conflicting block of that view, so a victim that lost its vote votes
  /// twice.
  mutating func deceive(_ message: FinalityMessage, _ receiver: Int) -> [FinalityMessage] {
    switch message {
    case .proposal(let proposal):
      guard receiver == victim else { return [] }
      if let lastProposal, lastProposal.block.hash == proposal.block.hash {
        return [.proposal(twin(of: lastProposal))]
      }
      lastProposal = proposal
      return [message]
    case .status:
      guard receiver == victim, let lastProposal else { return [message] }
      return [message, .proposal(twin(of: lastProposal))]
    case .vote, .certificate, .certificateRequest, .blockRequest, .heightRequest, .block, .segment,
      .recoveryQuery, .recoveryReply, .consent, .handover, .handoverCertificate, .upgradeConsent,
      .wanted:
      return [message]
    }
  }
}
