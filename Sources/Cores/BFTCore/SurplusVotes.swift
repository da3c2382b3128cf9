package import CoreKit
package import Records
internal import Primitives

/// Finalize votes beyond a quorum, which stay unverified unless something needs them.
///
/// A deferred vote is verified when its signer votes again in the view: the new vote is either
/// evidence of a conflict, or a retransmission because the view has not ended.
package struct SurplusVotes: Sendable {
  private typealias ReceivedVote = (vote: Vote, peer: PeerIndex)

  /// The finalize and nullify votes of one view, by signer.
  private struct View {
    let epoch: UInt64
    let number: UInt64
    var verified = SortedMap<UInt16, Statement>()
    var deferredVotes = SortedMap<UInt16, ReceivedVote>()
  }

  private static let viewsMax = 2 * Int(BFTConfiguration.viewsBehind)

  private var views: [View] = []

  package init() {}

  /// Counts a vote with a valid signature.
  package mutating func count(_ vote: Vote) {
    let statement = vote.statement
    guard statement.kind != .notarize else { return }
    if index(of: statement) == nil {
      if views.count == SurplusVotes.viewsMax { views.removeFirst() }
      views.append(View(epoch: statement.epoch, number: statement.view))
    }
    if let index = index(of: statement) { views[index].verified[vote.signer] = statement }
  }

  /// Returns the messages to verify on the arrival of `message`: usually just that one.
  package mutating func screen(
    _ message: FinalityMessage, from peer: PeerIndex, in epochs: EpochValidators
  ) -> [(message: FinalityMessage, peer: PeerIndex)] {
    guard case .vote(let vote) = message, let set = epochs[vote.statement.epoch],
      Int(vote.signer) < set.count
    else { return [(message, peer)] }
    return screen(vote, from: peer, quorum: set.quorum).map { (.vote($0.vote), $0.peer) }
  }

  private mutating func screen(_ vote: Vote, from peer: PeerIndex, quorum: Int) -> [ReceivedVote] {
    guard vote.statement.kind != .notarize, let index = index(of: vote.statement) else {
      return [(vote, peer)]
    }
    if let deferredVote = views[index].deferredVotes[vote.signer] {
      views[index].deferredVotes[vote.signer] = nil
      return [deferredVote, (vote, peer)]
    }
    guard vote.statement.kind == .finalize, views[index].verified[vote.signer] == nil,
      views[index].verified.entries.count(where: { $0.value == vote.statement }) >= quorum
    else { return [(vote, peer)] }
    views[index].deferredVotes[vote.signer] = (vote, peer)
    return []
  }

  private func index(of statement: Statement) -> Int? {
    views.lastIndex { $0.number == statement.view && $0.epoch == statement.epoch }
  }
}
