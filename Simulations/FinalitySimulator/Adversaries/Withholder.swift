internal import BFTCore
internal import Records

extension AdversaryState {
  /// Drops finalize votes, and sends certificates only to the first node.
  func withhold(_ message: FinalityMessage, _ receiver: Int) -> [FinalityMessage] {
    switch message {
    case .vote(let vote): vote.statement.kind == .finalize ? [] : [message]
    case .certificate: receiver == 0 ? [message] : []
    case .recoveryReply, .segment: []
    case .proposal, .status, .certificateRequest, .blockRequest, .heightRequest, .block,
      .recoveryQuery, .consent, .handover, .handoverCertificate, .upgradeConsent, .wanted:
      [message]
    }
  }

  /// Sends proposals to every node but the last.
  func excludeLastNode(_ message: FinalityMessage, _ receiver: Int) -> [FinalityMessage] {
    guard case .proposal = message, receiver == nodeCount - 1 else { return [message] }
    return []
  }
}
