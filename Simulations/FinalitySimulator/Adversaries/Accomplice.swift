internal import BFTCore

extension AdversaryState {
  /// No certificate for a node that lost its journal, so that it abstains as briefly as possible;
  /// and both votes that exclude each other, so that a double vote of that node forks the chain.
  func understate(_ message: FinalityMessage) -> [FinalityMessage] {
    guard case .recoveryReply(let nonce, let epoch, _) = message else {
      return nullEverything(message)
    }
    return [nonce, ~nonce].map { .recoveryReply(nonce: $0, epoch: epoch, highest: nil) }
  }
}
