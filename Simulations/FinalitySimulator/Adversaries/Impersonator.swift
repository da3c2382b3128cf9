internal import BFTCore
internal import Records

extension AdversaryState {
  /// Adds to each vote a forged copy from the next validator, and a certificate with one signature.
  func impersonate(_ message: FinalityMessage) -> [FinalityMessage] {
    guard case .vote(let vote) = message else { return [message] }
    let other = UInt16((Int(vote.signer) + 1) % nodeCount)
    let forged = Vote(signing: vote.statement, as: other, with: key)
    let undersigned = Certificate(
      statement: vote.statement, signers: [vote.signer], signatures: [vote.signature])
    return [.vote(forged), message, .certificate(undersigned)]
  }
}
