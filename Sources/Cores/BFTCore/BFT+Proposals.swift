internal import CoreKit
internal import Primitives
internal import Records
internal import Wire

/// Proposing blocks, and taking those of others.
extension BFT {
  /// The last view between two of which no nullification is here. What was found whole is not
  /// looked through again: after a long outage thousands of views lie between.
  mutating func gap(below end: UInt64, above parent: UInt64) -> UInt64? {
    var place = end
    while place > parent + 1 {
      place -= 1
      if place > nullifiedRun.numerator && place < nullifiedRun.below {
        place = max(nullifiedRun.numerator, parent) + 1
      } else if views[place]?.nullification == nil {
        return place
      }
    }
    if end > nullifiedRun.below { nullifiedRun = (parent, end) }
    return nil
  }

  /// The parent that certificates justify for a block of the current view: the last view that was
  /// not nullified, and the latest certificates in between.
  func justifiedParent() -> (certificate: Certificate?, view: UInt64, nullified: [Certificate])? {
    var nullified: [Certificate] = []
    var place = view - 1
    while place > finalized.view {
      let state = views[place]
      if let certificate = state?.finalization ?? state?.notarization {
        return (certificate, place, nullified.reversed())
      }
      guard let certificate = state?.nullification else { return nil }
      if nullified.count < Proposal.carriedMax { nullified.append(certificate) }
      place -= 1
    }
    guard finalized.view > 0 else { return (nil, 0, nullified.reversed()) }
    let state = views[finalized.view]
    let own = [finalizedCertificate, state?.finalization, state?.notarization]
      .compactMap(\.self).first { $0.statement.hash == finalized.hash }
    return own.map { ($0, finalized.view, nullified.reversed()) }
  }

  /// The latest view without a certificate that keeps a leader from knowing its parent.
  private var missingView: UInt64 {
    var place = view - 1
    while place > finalized.view, let state = views[place], !state.certificates.isEmpty {
      place -= 1
    }
    return place
  }

  /// Whether a notarized block waits for a descendant to become final by.
  package var hasUnfinalized: Bool {
    openViews.contains { views[$0]?.notarization != nil }
  }

  /// When a leader without work proposes nevertheless, because a notarized block has not become
  /// final by itself: not at once, or every block would call for the next.
  var descendantDueAt: Instant? {
    guard !hasWork, hasUnfinalized, canVoteNow, let own, leader(of: view) == own,
      guardian[view].notarize == nil, guardian[view].nullify == nil,
      !(views[view]?.isBodyWanted ?? false)
    else { return nil }
    return armedAt.map { $0 + assumedDelay }
  }

  private func isDescendantDue(at now: Moment) -> Bool {
    descendantDueAt.map { $0 <= now.instant } ?? false
  }

  /// Asks for a body when this node leads and there is something to agree on.
  mutating func askForBody(at now: Moment, into effects: inout BFTEffects) {
    guard canVoteNow, let own, leader(of: view) == own, hasWork || isDescendantDue(at: now),
      guardian[view].notarize == nil, guardian[view].nullify == nil,
      !(views[view]?.isBodyWanted ?? false)
    else { return }
    // What was looked for in vain is looked for again once something came, or after a while.
    if let lacked = parentLackedAt, now.instant < lacked + BFT.helpInterval { return }
    guard let parent = justifiedParent() else {
      parentLackedAt = now.instant
      return fetchCertificates(through: missingView, at: now, into: &effects)
    }
    let hash =
      parent.view == finalized.view ? finalized.hash : parent.certificate?.statement.hash
    guard let hash else {
      parentLackedAt = now.instant
      return
    }
    guard let chain = blocks.chain(to: hash) else {
      parentLackedAt = now.instant
      return fetchMissing(to: hash, at: now, into: &effects)
    }
    withView(view) { $0.isBodyWanted = true }
    let reference = chain.last?.header.reference ?? finalized
    effects.bodyWanted.append(BodyWanted(view: view, parent: reference, parentChain: chain))
  }

  mutating func propose(
    _ wanted: BlockBody, after hash: Digest, in place: UInt64, at now: Moment,
    into effects: inout BFTEffects
  ) {
    guard place == view, canVoteNow, let own, leader(of: view) == own else { return }
    // Whatever becomes of this body, another may be asked for.
    withView(view) { $0.isBodyWanted = false }
    guard let parent = justifiedParent(), let chain = blocks.chain(to: hash) else { return }
    let parentHash =
      parent.view == finalized.view ? finalized.hash : parent.certificate?.statement.hash
    guard parentHash == hash else { return }
    let last = chain.last?.header
    let height = (last?.height ?? finalized.height) + 1
    let known: (height: UInt64, root: Digest) =
      executed.last { $0.height <= finalized.height } ?? (0, .zero)
    // While this node executes again what it held already, its parent vouches for more than it can.
    let before =
      last.map { (height: $0.executedHeight, root: $0.executedRoot) }
      ?? finalizedExecutedRoot.map { (height: finalizedExecutedHeight, root: $0) }
    let vouched = before.map { $0.height > known.height ? $0 : known } ?? known
    let mustBeEmpty =
      height > lastHeight || height - 1 - vouched.height > BFTConfiguration.executionLagMax
    let body =
      mustBeEmpty
      ? BlockBody()
      : fitting(
        wanted, transactions(after: chain), beside: parent.nullified + [parent.certificate])
    let header = BlockHeader(
      chain: configuration.chain, epoch: epoch, height: height, view: view,
      parentView: parent.view, parentHash: hash, proposer: own,
      timestamp: max(now.wallMilliseconds, (last?.timestamp ?? finalizedTimestamp) + 1),
      bodyRoot: body.root, bodyByteCount: UInt32(body.encoded.count),
      entryCount: UInt32(body.entryCount), executedHeight: vouched.height,
      executedRoot: vouched.root, validatorSetHash: validators.hash)
    let block = Block(header: header, body: body)
    insert(block)
    blocks.judge(block.hash, .valid)
    guard let vote = guardian.sign(block.notarizeStatement, as: own, with: configuration.key)
    else { return }
    let proposal = Proposal(
      block: block, leaderSignature: vote.signature,
      parentCertificate: parent.view == 0 ? nil : parent.certificate,
      nullifications: parent.nullified)
    withView(view) { $0.proposal = proposal }
    hold(vote, proposal, into: &effects)
  }

  /// The body with what validators say, as much as a message holds beside the certificates.
  private func fitting(
    _ wanted: BlockBody, _ said: [ValidatorTransaction], beside certificates: [Certificate?]
  ) -> BlockBody {
    let room = BlockLimits.transactionsMax - wanted.transactions.count
    let body = BlockBody(
      advances: wanted.advances, transactions: wanted.transactions + said.prefix(max(room, 0)))
    let justification = certificates.compactMap(\.self).reduce(0) { $0 + $1.encoded.count }
    let byteCount = body.encoded.count + justification + FinalityMessage.headBytesMax
    let fits =
      byteCount <= FinalityMessage.bytesMax && body.encoded.count <= BlockLimits.bodyBytesMax
    return fits ? body : BlockBody()
  }

  /// Takes a proposal that the verifier has checked: its certificates count whatever becomes of it.
  mutating func take(_ proposal: Proposal, at now: Moment, into effects: inout BFTEffects) {
    let header = proposal.block.header
    guard header.epoch == epoch, header.view > finalized.view,
      header.proposer == leader(of: header.view)
    else { return }
    for certificate in proposal.nullifications { add(certificate, at: now, into: &effects) }
    if let certificate = proposal.parentCertificate { add(certificate, at: now, into: &effects) }
    // What justifies a block leads to its view, so that none further ahead is to be remembered.
    guard header.epoch == epoch, header.view > finalized.view,
      header.view <= view + BFTConfiguration.viewsAhead
    else { return }
    // One block per view: another is asked for by name once a quorum stands behind it.
    if views[header.view]?.proposal == nil { keep(proposal.block) }
    withView(header.view) { state in
      state.isActive = true
      if state.proposal == nil { state.proposal = proposal }
    }
    add(proposal.leaderVote, at: now, into: &effects)
  }

  /// Blocks that are kept above the final one.
  package static let blocksMax = 1_024

  mutating func keep(_ block: Block) {
    guard block.header.epoch == epoch, block.header.height > finalized.height,
      blocks.count < BFT.blocksMax
    else { return }
    insert(block)
  }

  private mutating func insert(_ block: Block) {
    changedViews += blocks.insert(block)
    parentLackedAt = nil
    if let pending = pendingFinalization, isBeside(pending.statement.hash) { haltBeside(pending) }
  }
}
