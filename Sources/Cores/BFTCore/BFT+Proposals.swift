internal import CoreKit
internal import Primitives
internal import Records
internal import Wire

/// Proposing blocks and receiving proposals.
extension BFT {
  /// Returns the highest view between `parent` and `end` that lacks a nullification. A complete
  /// range is cached, since after a long outage it can span thousands of views.
  mutating func gap(below end: UInt64, above parent: UInt64) -> UInt64? {
    var number = end
    while number > parent + 1 {
      number -= 1
      if number > nullifiedRun.above && number < nullifiedRun.below {
        number = max(nullifiedRun.above, parent) + 1
      } else if views[number]?.nullification == nil {
        return number
      }
    }
    if end > nullifiedRun.below { nullifiedRun = (parent, end) }
    return nil
  }

  /// The parent that certificates justify for a block of the current view: the last view that was
  /// not nullified, and the latest certificates in between.
  func justifiedParent() -> (certificate: Certificate?, view: UInt64, nullified: [Certificate])? {
    var nullified: [Certificate] = []
    var number = view - 1
    while number > finalized.view {
      let state = views[number]
      if let certificate = state?.finalization ?? state?.notarization {
        return (certificate, number, nullified.reversed())
      }
      guard let certificate = state?.nullification else { return nil }
      if nullified.count < Proposal.carriedMax { nullified.append(certificate) }
      number -= 1
    }
    guard finalized.view > 0 else { return (nil, 0, nullified.reversed()) }
    let state = views[finalized.view]
    let finalCertificate = [finalizedCertificate, state?.finalization, state?.notarization]
      .compactMap(\.self).first { $0.statement.hash == finalized.hash }
    return finalCertificate.map { ($0, finalized.view, nullified.reversed()) }
  }

  /// The latest view whose missing certificate prevents the leader from choosing a parent.
  private var missingView: UInt64 {
    var number = view - 1
    while number > finalized.view, let state = views[number], !state.certificates.isEmpty {
      number -= 1
    }
    return number
  }

  /// Whether a notarized block is not yet final and may need a descendant to finalize it.
  package var hasUnfinalized: Bool {
    openViews.contains { views[$0]?.notarization != nil }
  }

  /// The time at which an idle leader proposes a descendant of a notarized block that has not
  /// become final. Without the delay, every block would trigger another.
  var descendantDueAt: Instant? {
    guard !hasWork, hasUnfinalized, canVoteNow, let ownIndex, leader(of: view) == ownIndex,
      signingGuard[view].notarize == nil, signingGuard[view].nullify == nil,
      !(views[view]?.isBodyRequested ?? false)
    else { return nil }
    return armedAt.map { $0 + assumedDelay }
  }

  private func isDescendantDue(at now: Moment) -> Bool {
    descendantDueAt.map { $0 <= now.instant } ?? false
  }

  /// Requests a body if this node is the leader and there is work.
  mutating func requestBody(at now: Moment, into effects: inout BFTEffects) {
    guard canVoteNow, let ownIndex, leader(of: view) == ownIndex,
      hasWork || isDescendantDue(at: now),
      signingGuard[view].notarize == nil, signingGuard[view].nullify == nil,
      !(views[view]?.isBodyRequested ?? false)
    else { return }
    // After a failed parent lookup, retry only on new data or after a delay.
    if let missedAt = parentMissedAt, now.instant < missedAt + BFT.syncInterval { return }
    guard let parent = justifiedParent() else {
      parentMissedAt = now.instant
      return fetchCertificates(through: missingView, at: now, into: &effects)
    }
    let hash =
      parent.view == finalized.view ? finalized.hash : parent.certificate?.statement.hash
    guard let hash else {
      parentMissedAt = now.instant
      return
    }
    guard let chain = blocks.chain(to: hash) else {
      parentMissedAt = now.instant
      return fetchMissing(to: hash, at: now, into: &effects)
    }
    withView(view) { $0.isBodyRequested = true }
    let reference = chain.last?.header.reference ?? finalized
    effects.bodyRequests.append(BodyRequest(view: view, parent: reference, parentChain: chain))
  }

  mutating func propose(
    _ content: BlockBody, after hash: Digest, in number: UInt64, at now: Moment,
    into effects: inout BFTEffects
  ) {
    guard number == view, canVoteNow, let ownIndex, leader(of: view) == ownIndex else { return }
    // Allow another body request, whether or not this body is used.
    withView(view) { $0.isBodyRequested = false }
    guard let parent = justifiedParent(), let chain = blocks.chain(to: hash) else { return }
    let parentHash =
      parent.view == finalized.view ? finalized.hash : parent.certificate?.statement.hash
    guard parentHash == hash else { return }
    let last = chain.last?.header
    let height = (last?.height ?? finalized.height) + 1
    let localState: (height: UInt64, root: Digest) =
      executedRoots.last { $0.height <= finalized.height } ?? (0, .zero)
    // While this node re-executes blocks, the parent may attest a greater height than it can.
    let parentState =
      last.map { (height: $0.executedHeight, root: $0.executedRoot) }
      ?? finalizedExecutedRoot.map { (height: finalizedExecutedHeight, root: $0) }
    let attested = parentState.map { $0.height > localState.height ? $0 : localState } ?? localState
    let mustBeEmpty =
      height > lastHeight || height - 1 - attested.height > BFTConfiguration.executionLagMax
    let body =
      mustBeEmpty
      ? BlockBody()
      : fittedBody(
        content, transactions(after: chain), alongside: parent.nullified + [parent.certificate])
    let header = BlockHeader(
      chain: configuration.chain, epoch: epoch, height: height, view: view,
      parentView: parent.view, parentHash: hash, proposer: ownIndex,
      timestamp: max(now.wallMilliseconds, (last?.timestamp ?? finalizedTimestamp) + 1),
      bodyRoot: body.root, bodyByteCount: UInt32(body.encoded.count),
      entryCount: UInt32(body.entryCount), executedHeight: attested.height,
      executedRoot: attested.root, validatorSetHash: validators.hash)
    let block = Block(header: header, body: body)
    insert(block)
    // The application may still be syncing the content, concurrently with the journal.
    if body.advances.isEmpty { blocks.setVerdict(block.hash, .valid) }
    _ = validateBody(block, into: &effects)
    guard
      let vote = signingGuard.sign(block.notarizeStatement, as: ownIndex, with: configuration.key)
    else { return }
    let proposal = Proposal(
      block: block, leaderSignature: vote.signature,
      parentCertificate: parent.view == 0 ? nil : parent.certificate,
      nullifications: parent.nullified)
    withView(view) { $0.proposal = proposal }
    hold(vote, proposal, into: &effects)
  }

  /// Adds validator transactions to a body, up to their limit. Returns an empty body if the result
  /// would not fit in a message with the certificates.
  private func fittedBody(
    _ content: BlockBody, _ extra: [ValidatorTransaction], alongside certificates: [Certificate?]
  ) -> BlockBody {
    let capacity = BlockLimits.transactionsMax - content.transactions.count
    let body = BlockBody(
      advances: content.advances,
      transactions: content.transactions + extra.prefix(max(capacity, 0)))
    let justification = certificates.compactMap(\.self).reduce(0) { $0 + $1.encoded.count }
    let byteCount = body.encoded.count + justification + FinalityMessage.headBytesMax
    let fits =
      byteCount <= FinalityMessage.bytesMax && body.encoded.count <= BlockLimits.bodyBytesMax
    return fits ? body : BlockBody()
  }

  /// Handles a verified proposal. Its certificates count even if its block is dropped.
  mutating func receive(_ proposal: Proposal, at now: Moment, into effects: inout BFTEffects) {
    let header = proposal.block.header
    guard header.epoch == epoch, header.view > finalized.view,
      header.proposer == leader(of: header.view)
    else { return }
    for certificate in proposal.nullifications { add(certificate, at: now, into: &effects) }
    if let certificate = proposal.parentCertificate { add(certificate, at: now, into: &effects) }
    // A proposal's certificates advance this node to its view, so none further ahead needs
    // buffering.
    guard header.epoch == epoch, header.view > finalized.view,
      header.view <= view + BFTConfiguration.viewsAhead
    else { return }
    // Store one block per view; a second is fetched by hash if it gets certified.
    if views[header.view]?.proposal == nil { store(proposal.block) }
    withView(header.view) { state in
      state.isActive = true
      if state.proposal == nil { state.proposal = proposal }
    }
    add(proposal.leaderVote, at: now, into: &effects)
  }

  /// The maximum number of blocks stored above the final one.
  package static let blocksMax = 1_024

  mutating func store(_ block: Block) {
    guard block.header.epoch == epoch, block.header.height > finalized.height,
      blocks.count < BFT.blocksMax
    else { return }
    insert(block)
  }

  private mutating func insert(_ block: Block) {
    changedViews += blocks.insert(block)
    parentMissedAt = nil
    if let pending = pendingFinalization, conflictsWithFinal(pending.statement.hash) {
      haltOnConflict(pending)
    }
  }
}
