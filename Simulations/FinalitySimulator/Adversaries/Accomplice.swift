internal import BFTCore

extension AdversaryState {
  /// Hides certificates from a node that lost its journal, so that it abstains as briefly as
  /// possible. Also signs conflicting votes, so that a double vote by that node forks the chain.
  func understate(_ message: FinalityMessage) -> [FinalityMessage] {
    guard case .recoveryReply(let nonce, let epoch, _) = message else {
      return nullifyAll(message)
    }
    return [nonce, ~nonce].map { .recoveryReply(nonce: $0, epoch: epoch, highest: nil) }
  }
}
