internal import CoreKit
internal import Primitives
internal import Records

/// Block validation and voting.
extension BFT {
  /// Votes to notarize the current view's proposal if it is valid, or to nullify if it is invalid.
  mutating func voteOnProposal(at now: Moment, into effects: inout BFTEffects) {
    guard canVote, let state = views[view], let proposal = state.proposal,
      !state.leaderEquivocated, signingGuard[view].notarize == nil,
      signingGuard[view].nullify == nil
    else { return }
    switch validate(proposal, at: now, into: &effects) {
    case .valid: vote(.notarize, in: view, for: proposal.block.hash, into: &effects)
    case .invalid:
      vote(.nullify, in: view, for: .zero, into: &effects)
    case .missing: break
    }
  }

  private mutating func validate(
    _ proposal: Proposal, at now: Moment, into effects: inout BFTEffects
  ) -> BlockVerdict {
    let header = proposal.block.header
    guard proposal.isJustified else { return .invalid("not justified") }
    guard header.validatorSetHash == validators.hash else { return .invalid("other validators") }
    guard header.parentView >= finalized.view else { return .invalid("below the final block") }
    if header.parentView == finalized.view && header.parentHash != finalized.hash {
      return .invalid("conflicts with the final block")
    }
    let carriedCount = UInt64(proposal.nullifications.count)
    if header.view - header.parentView > carriedCount + 1,
      let missing = gap(below: header.view - carriedCount, above: header.parentView)
    {
      fetchCertificates(through: missing, at: now, into: &effects)
      return .missing
    }
    guard blocks.isLinked(header.parentHash) else {
      fetchMissing(to: header.parentHash, at: now, into: &effects)
      return .missing
    }
    // `nil` if the parent is the final block.
    let parent = blocks[header.parentHash]?.header
    if let parent, parent.view != header.parentView {
      return .invalid("another view of the parent")
    }
    guard header.height == (parent?.height ?? finalized.height) + 1 else {
      return .invalid("another height")
    }
    let previous = parent?.timestamp ?? finalizedTimestamp
    guard header.timestamp > previous else { return .invalid("a decreasing timestamp") }
    // Timestamps must increase even after a parent that is dated in the future.
    let latest = max(now.wallMilliseconds + BFTConfiguration.aheadMillisecondsMax, previous + 1)
    guard header.timestamp <= latest else {
      return .missing
    }
    if let verdict = validateExecution(proposal.block, after: parent) { return verdict }
    return validateBody(proposal.block, into: &effects)
  }

  /// Checks that a block's state root is for a final height and matches local execution. Returns
  /// `nil` if it passes.
  private func validateExecution(_ block: Block, after parent: BlockHeader?) -> BlockVerdict? {
    let header = block.header
    let previous = parent?.executedHeight ?? finalizedExecutedHeight
    guard header.executedHeight >= previous else { return .invalid("execution goes back") }
    if header.height - 1 - header.executedHeight > BFTConfiguration.executionLagMax
      || header.height > lastHeight, !block.body.isEmpty
    {
      return .invalid("content where there must be none")
    }
    guard header.executedHeight <= finalized.height,
      let last = executedRoots.last, last.height >= header.executedHeight
    else { return .missing }
    guard let localState = executedRoots.last(where: { $0.height == header.executedHeight }) else {
      // The height is no longer cached, so the parent must carry the same height and root.
      guard header.executedHeight == previous else { return .missing }
      let root = parent?.executedRoot ?? finalizedExecutedRoot
      return root.map { $0 == header.executedRoot } ?? true ? nil : .invalid("another outcome")
    }
    guard localState.root == header.executedRoot else { return .invalid("another outcome") }
    return nil
  }

  /// Stops voting if a quorum certifies a different state root: a single leader can be Byzantine,
  /// but a quorum cannot.
  mutating func checkStateRoot(height: UInt64, root: Digest, into effects: inout BFTEffects) {
    guard haltReason == nil, let localState = executedRoots.last(where: { $0.height == height }),
      localState.root != root
    else { return }
    haltReason = "execution of height \(height) differs"
    effects.notices.append(.diverged(height: height, own: localState.root, theirs: root))
  }

  /// Requests the application's verdict on the body of a linked block, once.
  mutating func validateBody(
    _ block: Block, into effects: inout BFTEffects
  ) -> BlockVerdict {
    if let verdict = blocks.verdict(on: block.hash) { return verdict }
    // The block may have been dropped for lack of capacity.
    guard blocks[block.hash] != nil, let chain = blocks.chain(to: block.header.parentHash) else {
      return .missing
    }
    blocks.setVerdict(block.hash, .missing)
    effects.validationRequests.append(ValidationRequest(block: block, parentChain: chain))
    return .missing
  }

  /// Records the application's verdict on a block body.
  mutating func recordVerdict(_ verdict: BlockVerdict, of hash: Digest) {
    guard let previous = blocks.verdict(on: hash), previous != .valid, let block = blocks[hash]
    else {
      return
    }
    blocks.setVerdict(hash, verdict)
    changedViews.append(block.header.view)
  }

  /// Revisits the notarized views that changed since the last call. Checks each block's state root,
  /// and votes to finalize it if it is available and valid and this node has not voted to nullify.
  mutating func processChangedViews(at now: Moment, into effects: inout BFTEffects) {
    guard !changedViews.isEmpty else { return }
    let numbers = changedViews.sorted()
    changedViews.removeAll(keepingCapacity: true)
    for number in numbers where number > finalized.view {
      guard let hash = views[number]?.notarization?.statement.hash else { continue }
      guard let block = blocks[hash], blocks.isLinked(hash) else {
        if mayFinalize(number) { scheduleFetch(at: now) }
        continue
      }
      checkStateRoot(
        height: block.header.executedHeight, root: block.header.executedRoot, into: &effects)
      guard mayFinalize(number), validateBody(block, into: &effects) == .valid else { continue }
      vote(.finalize, in: number, for: hash, into: &effects)
    }
  }

  /// Whether this node may still vote to finalize a notarized view.
  func mayFinalize(_ number: UInt64) -> Bool {
    canVote && signingGuard[number].finalize == nil && signingGuard[number].nullify == nil
      && !(views[number]?.leaderEquivocated ?? false)
  }
}
