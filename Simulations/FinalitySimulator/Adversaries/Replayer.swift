internal import BFTCore
internal import Primitives

extension AdversaryState {
  /// Returns the message and a random earlier one.
  mutating func replay(
    _ message: FinalityMessage, from history: [FinalityMessage]
  ) -> [FinalityMessage] {
    guard !history.isEmpty else { return [message] }
    return [message, history[random.next(below: history.count)]]
  }
}
