internal import CoreKit
internal import Crypto
internal import Primitives
internal import Records

/// Messages of peers, and the answers to them.
extension BFT {
  /// Wishes of a peer that are answered at once, and how soon another one is.
  static let answersMax: UInt64 = 32
  static let answerInterval = TimeSpan.milliseconds(20)

  mutating func connect(
    _ peer: PeerIndex, _ node: NodeID, at now: Moment, into effects: inout BFTEffects
  ) {
    if let index = peers.firstIndex(where: { $0.index == peer }) {
      peers[index].isConnected = true
      peers[index].view = 0
      peers[index].status = nil
      peers[index].helpedAt = nil
    } else {
      peers.append(PeerState(index: peer, node: node))
    }
    // Its vote for an earlier proposal would measure its absence, and lengthen every timeout.
    proposedAt = nil
    effects.sends.append((peer, .status(status)))
    if let lastEnding { effects.sends.append((peer, .ending(lastEnding))) }
    for message in repeatedMessages { effects.sends.append((peer, message)) }
    if let memoryQuery { effects.sends.append((peer, memoryQuery)) }
  }

  var status: FinalityStatus {
    FinalityStatus(
      epoch: epoch, view: view, finalizedView: finalized.view, finalizedHeight: finalized.height,
      finalizedHash: finalized.hash)
  }

  mutating func receive(
    _ message: Verified<FinalityMessage>, from peer: PeerIndex, at now: Moment,
    into effects: inout BFTEffects
  ) {
    guard breach == nil || message.value.isWish else { return }
    switch message.value {
    case .proposal(let proposal):
      see(peer, in: proposal.block.header.view, epoch: proposal.block.header.epoch)
      take(proposal, at: now, into: &effects)
    case .vote(let vote):

      see(peer, in: vote.statement.view, epoch: vote.statement.epoch)
      add(vote, at: now, into: &effects)
    case .certificate(let certificate):
      see(peer, in: certificate.statement.view + 1, epoch: certificate.statement.epoch)
      if isBeforeMemory(certificate.statement), mayAnswer(peer, at: now) {
        effects.comparisonsWanted.append(certificate)
      }
      add(certificate, at: now, into: &effects)
    case .status(let status): take(status, from: peer, at: now, into: &effects)
    case .certificateRequest(let wanted, let first, let last):
      guard wanted == epoch, mayAnswer(peer, at: now) else { return }
      for number in first...last {
        for certificate in views[number]?.certificates ?? [] {
          effects.sends.append((peer, .certificate(certificate)))
        }
      }
    case .blockRequest(let hash):
      guard mayAnswer(peer, at: now) else { return }
      let known = blocks[hash] ?? recent.last { $0.block.hash == hash }?.block
      if let known {
        effects.sends.append((peer, .block(known)))
      } else {
        effects.blocksWanted.append(BlocksWanted(hash, peer: peer))
      }
    case .heightRequest(let first, let count):
      guard mayAnswer(peer, costing: 4, at: now) else { return }
      sendHeights(from: first, Int(count), to: peer, into: &effects)
    case .block(let block): takeNamed(block, at: now, into: &effects)
    case .segment(let blocks, let certificate):
      take(blocks, certificate, from: peer, at: now, into: &effects)
    case .memoryQuery(let nonce, let wanted):
      guard mayAnswer(peer, at: now) else { return }
      tellMemory(nonce, of: wanted, to: peer, into: &effects)
    case .memoryReply(let nonce, let wanted, let highest):
      guard wanted == epoch else { return }
      takeMemory(highest, nonce: nonce, from: peer, at: now, into: &effects)
    case .consent(let vote, let added, let removed):
      takeConsent(vote, added: added, removed: removed)
    case .wanted: break  // The owner decides when there is work.
    case .rulesConsent(let vote): takeRulesConsent(vote)
    case .handover(let vote): takeHandover(vote, from: peer, into: &effects)
    case .ending(let certificate): takeEnding(certificate, into: &effects)
    }
  }

  /// Takes final blocks in order, and what finalizes the last one.
  private mutating func take(
    _ blocks: [Block], _ certificate: Certificate, from peer: PeerIndex, at now: Moment,
    into effects: inout BFTEffects
  ) {
    guard certificate.statement.epoch == epoch else { return }
    let height = finalized.height
    if isBeside(blocks) { return haltBeside(certificate) }
    for block in blocks { keep(block) }
    add(certificate, at: now, into: &effects)
    finalize(certificate, at: now, into: &effects)
    if finalized.height > height { fetchMore(from: peer, at: now, into: &effects) }
  }

  /// Whether a peer's wish is answered: a few at once, and then so many in a second.
  private mutating func mayAnswer(
    _ peer: PeerIndex, costing cost: UInt64 = 1, at now: Moment
  ) -> Bool {
    guard let index = peers.firstIndex(where: { $0.index == peer }) else { return false }
    let passed = now.instant.since(peers[index].answersAt).nanoseconds
    let earned = passed / BFT.answerInterval.nanoseconds
    if earned > 0 {
      peers[index].answers = min(peers[index].answers + min(earned, BFT.answersMax), BFT.answersMax)
      peers[index].answersAt = now.instant
    }
    guard peers[index].answers >= cost else { return false }
    peers[index].answers -= cost
    return true
  }

  private mutating func see(_ peer: PeerIndex, in place: UInt64, epoch: UInt64) {
    guard epoch == self.epoch, let index = peers.firstIndex(where: { $0.index == peer }),
      place > peers[index].view, place <= view + BFTConfiguration.viewsAhead
    else { return }
    peers[index].view = place
  }

  private mutating func take(
    _ status: FinalityStatus, from peer: PeerIndex, at now: Moment, into effects: inout BFTEffects
  ) {
    guard let index = peers.firstIndex(where: { $0.index == peer }) else { return }
    peers[index].status = status
    peers[index].isAskedForFinal = false
    fetchFinal(at: now, into: &effects)
    let isBehind =
      status.finalizedHeight < finalized.height
      || status.epoch == epoch && status.view < view
    // Who has another final block at this height must see what made this one final.
    let isElsewhere =
      status.epoch == epoch && status.finalizedHeight == finalized.height
      && status.finalizedHash != finalized.hash
    guard isBehind || isElsewhere else { return }
    if let helped = peers[index].helpedAt, now.instant < helped + BFT.helpInterval { return }
    peers[index].helpedAt = now.instant
    effects.sends.append((peer, .status(self.status)))
    for message in retryMessages { effects.sends.append((peer, message)) }
  }

  /// Own votes that are told again at once.
  static let repeatedVotesMax = 64

  /// Messages for a node that is behind, and for everybody when a view takes long: own votes, the
  /// highest certificates, and all of the view before.
  var retryMessages: [FinalityMessage] {
    var messages: [FinalityMessage] = []
    var told: [Statement] = []
    func tell(_ certificate: Certificate?) {
      guard let certificate, !told.contains(certificate.statement) else { return }
      told.append(certificate.statement)
      messages.append(.certificate(certificate))
    }
    let last = views[finalized.view]
    let open = openViews.reversed()
    tell(
      open.lazy.compactMap { views[$0]?.finalization }.first
        ?? (finalized.view > 0 ? finalizedCertificate : nil))
    tell(open.lazy.compactMap { views[$0]?.notarization }.first ?? last?.notarization)
    tell(views.entries.last { $0.value.nullification != nil }?.value.nullification)
    for certificate in views[view - 1]?.certificates ?? [] { tell(certificate) }
    if let own, let proposal = views[view]?.proposal, leader(of: view) == own,
      isReleased(proposal.leaderVote)
    {
      messages.append(.proposal(proposal))
    }
    let floor = finalized.view + 1
    let latest = view - min(view, BFTConfiguration.viewsBehind - 1)
    let votes = guardian.votes(from: max(floor, latest), finalizing: floor)
    for vote in votes.suffix(BFT.repeatedVotesMax) where isReleased(vote) {
      messages.append(.vote(vote))
    }
    return messages
  }

  /// Whether an own vote is durable (B1).
  func isReleased(_ vote: Vote) -> Bool {
    !held.contains { $0.vote.value == vote }
      && !stepsInFlight.contains { $0.votes.contains { $0.vote.value == vote } }
  }

  private func sendHeights(
    from first: UInt64, _ count: Int, to peer: PeerIndex, into effects: inout BFTEffects
  ) {
    if first == genesis.height + 1, let lastEnding {
      effects.sends.append((peer, .ending(lastEnding)))
    }
    guard first <= finalized.height else { return }
    guard let start = recent.firstIndex(where: { $0.block.header.height == first }) else {
      return effects.blocksWanted.append(BlocksWanted(first: first, count: count, peer: peer))
    }
    let header = recent[start].block.header
    // What begins an epoch goes behind the end of the one before, which of older epochs the disk
    // has. It has their last blocks, too: those are final by one that is none of the chain's.
    let isOld = header.epoch < epoch
    guard !(isOld && header.parentView == 0),
      let segment = FinalSegment(recent[start...], count: count)
    else {
      if isOld {
        effects.blocksWanted.append(BlocksWanted(first: first, count: count, peer: peer))
      }
      return
    }
    effects.sends.append((peer, .segment(segment.blocks, segment.certificate)))
  }

}
