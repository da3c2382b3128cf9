internal import CoreKit
internal import Primitives
internal import Records
internal import Wire

/// The recovery of a node that lost its vote journal (B8).
///
/// The node learns from its peers in which views it may have voted (the doubtful views), and
/// abstains in those. The peers finalize blocks, empty if necessary, until those views have passed.
/// It has recovered once it has executed such a block. docs/protocol/finality.md has the safety
/// argument.
extension BFT {
  /// The number of views above the highest reported certificate that may contain a lost vote.
  static let doubtfulViews: UInt64 = 2

  /// Whether this node lost its journal and has not recovered yet: until it has, no other validator
  /// may lose its own.
  package var isRecovering: Bool { journalRecovery != nil }
  /// Whether this node lost its journal and does not know yet in which views it may have voted.
  package var isQueryingPeers: Bool { journalRecovery?.phase == .querying }
  /// The last view in which this node may have voted before it lost its journal; `nil` unless it
  /// abstains.
  package var lastDoubtfulView: UInt64? {
    if case .abstaining(let last) = journalRecovery?.phase { last } else { nil }
  }
  /// The number of validators that have replied to the recovery query, and the number needed to
  /// include an honest signer of every certificate.
  package var recoveryReplies: (count: Int, needed: Int) {
    (journalRecovery?.replies.count ?? 0, 2 * validators.faultsTolerated + 1)
  }

  /// The view that finalization must reach for this node or a peer to recover.
  var recoveryView: UInt64 { max(lastDoubtfulView ?? 0, peersRecoveryView) }

  /// Whether this node may have cast votes that its journal has lost.
  var hasVotesInDoubt: Bool { journalRecovery?.isInDoubt ?? false }

  /// The query to send while lost votes are in doubt. It is repeated while the node abstains, since
  /// it also prompts peers to produce blocks.
  var recoveryQuery: FinalityMessage? {
    hasVotesInDoubt ? .recoveryQuery(nonce: nonce, epoch: epoch) : nil
  }

  // MARK: Helping a peer

  /// Sends the epoch's highest certificate to a peer that lost its journal, and keeps producing
  /// blocks until the peer's doubtful views have passed.
  mutating func handleRecoveryQuery(
    _ nonce: UInt64, of queriedEpoch: UInt64, to peer: PeerIndex, into effects: inout BFTEffects
  ) {
    // A reply cannot bound the votes of another epoch, nor of an epoch whose certificates this node
    // lost with its ledger.
    guard isValidator, queriedEpoch == epoch, epoch >= signedEpoch else { return }
    let latestCertificate = views.entries.reversed().lazy.compactMap { $0.value.certificates.last }
      .first
    let highest = [latestCertificate, finalizedCertificate].compactMap(\.self)
      .max { $0.statement.view < $1.statement.view }
    let highestView = highest?.statement.view ?? 0
    peersRecoveryView = max(peersRecoveryView, highestView + BFT.doubtfulViews)
    // The reply promises that this key has never voted above the view after the certificate.
    guard !isRecovering, max(view, signingGuard.abstainThrough) <= highestView + 1 else { return }
    effects.sends.append((peer, .recoveryReply(nonce: nonce, epoch: epoch, highest: highest)))
    if needsEveryValidator, signingGuard.abstainThrough <= highestView,
      signingGuard[highestView + 1].notarize == nil
    {
      // The inverted nonce also attests that this node cast no notarize vote in that view.
      effects.sends.append((peer, .recoveryReply(nonce: ~nonce, epoch: epoch, highest: highest)))
    }
  }

  // MARK: Recovering

  mutating func handleRecoveryReply(
    _ highest: Certificate?, nonce replyNonce: UInt64, from peer: PeerIndex, at now: Moment,
    into effects: inout BFTEffects
  ) {
    guard var state = journalRecovery, state.isInDoubt, replyNonce == nonce || replyNonce == ~nonce,
      let node = peers.first(where: { $0.index == peer })?.node,
      let index = validators.index(of: node).map({ UInt16($0) }), index != ownIndex
    else { return }
    let highestView = highest?.statement.view ?? 0
    state.replies[index] = highestView
    if needsEveryValidator {
      // A finalize vote follows a notarization, which would have required this validator's vote.
      state.nullifiesAbove = min(
        state.nullifiesAbove, replyNonce == nonce ? highestView + 1 : highestView)
    }
    journalRecovery = state
    if isQueryingPeers, recoveryReplies.count >= recoveryReplies.needed {
      abstain(after: state.replies.entries.map(\.value).max() ?? 0, into: &effects)
    }
    if let highest { add(highest, at: now, into: &effects) }
  }

  /// Stops querying and starts abstaining; `highestView` is the highest view that a peer has a
  /// certificate for.
  private mutating func abstain(after highestView: UInt64, into effects: inout BFTEffects) {
    let last = highestView + BFT.doubtfulViews
    journalRecovery?.phase = .abstaining(through: last)
    signingGuard.abstain(through: last)
    changedViews = openViews
    records.append(JournalRecord.abstain(epoch: epoch, view: last).encoded)
    records.append(JournalRecord.peersHighest(epoch: epoch, view: highestView).encoded)
    effects.notices.append(.abstaining(view: last))
  }

  /// Ends abstention once a block at or after the last doubtful view is executed. Without that
  /// block, this node's disk would hold no certificate past those views, so replacing every disk in
  /// turn would lose them.
  mutating func resolveDoubt() {
    guard let last = lastDoubtfulView, finalized.view >= last, executedView >= last else { return }
    journalRecovery?.phase = .settled
  }

  /// Casts a vote in a doubtful view if it provably contradicts no lost vote. Without a Byzantine
  /// validator such a vote always exists, and the view cannot end without it.
  mutating func voteInDoubtfulView(at now: Moment, into effects: inout BFTEffects) {
    guard let journalRecovery, let last = lastDoubtfulView, view <= last, canVote,
      signingGuard[view].nullify == nil
    else { return }
    if view > journalRecovery.nullifiesAbove {
      return vote(.nullify, in: view, for: .zero, isProven: true, into: &effects)
    }
    // An honest leader signs one block, so any lost notarize vote was for that block.
    guard needsEveryValidator, signingGuard[view].notarize == nil,
      let hash = views[view]?.notarizes.votes.first?.statement.hash
    else { return }
    guard let block = blocks[hash], blocks.isLinked(hash) else {
      return fetchMissing(to: hash, at: now, into: &effects)
    }
    guard validateBody(block, into: &effects) == .valid else { return }
    vote(.notarize, in: view, for: hash, isProven: true, into: &effects)
  }

  // MARK: Operator override

  /// The reason that the operator cannot force this node to vote in its doubtful views now, if any.
  package var resumeBlocker: String? {
    if let haltReason { return "this node has stopped voting: \(haltReason)" }
    guard let ownIndex else { return "this node is not a validator" }
    guard validators.count > 1 else {
      return "this node is the only validator: restore the cluster from a backup"
    }
    // A validator that is down or ahead may hold a certificate that includes a lost vote.
    for (index, node) in validators.members.enumerated() where index != Int(ownIndex) {
      guard let peer = peers.first(where: { $0.node == node && $0.isConnected }) else {
        return "validator \(node.key.short) is unreachable: start it first"
      }
      guard peer.status?.epoch == epoch, peer.status?.view == view else {
        return "validator \(node.key.short) has not yet reported view \(view) of epoch \(epoch), "
          + "this node's current view: retry in a few seconds"
      }
    }
    return nil
  }

  /// Nullifies the doubtful views, on the operator's assertion that no lost vote will resurface.
  mutating func resumeVoting(into effects: inout BFTEffects) {
    guard hasVotesInDoubt, resumeBlocker == nil else { return }
    journalRecovery?.nullifiesAbove = view - 1
    if isQueryingPeers { abstain(after: view - 1, into: &effects) }
  }
}
