internal import Primitives
internal import Records

/// Leaders that have not been heard for long: each of their views would cost its whole time-out,
/// and nobody has to wait for who will not speak. Only timing follows from this, so nodes may
/// differ.
extension BFT {
  /// Views after which a validator that was not heard counts as silent.
  static let silentViews: UInt64 = 10

  /// Takes note of a validator's vote.
  mutating func hear(_ vote: Vote) {
    let place = min(vote.statement.view, view)
    lastHeard[vote.signer] = max(lastHeard[vote.signer] ?? 0, place)
  }

  /// Whether the leader of the current view is silent while a quorum is not. A node that was cut
  /// off itself has heard nobody of late, and waits for everybody.
  var isLeaderSilent: Bool {
    let leader = leader(of: view)
    guard leader != own, isSilent(leader) else { return false }
    var speaking = own == nil ? 0 : 1
    for place in 0..<UInt16(validators.count) where place != own && !isSilent(place) {
      speaking += 1
    }
    return speaking >= validators.quorum
  }

  private func isSilent(_ validator: UInt16) -> Bool {
    view > (lastHeard[validator] ?? 0) + BFT.silentViews
  }
}
