internal import CoreKit
internal import Primitives
internal import Records

/// Judging blocks, and voting for them.
extension BFT {
  /// Votes for the current view's block when everything speaks for it.
  mutating func consider(at now: Moment, into effects: inout BFTEffects) {
    guard canVote, let state = views[view], let proposal = state.proposal,
      !state.leaderEquivocated, guardian[view].notarize == nil, guardian[view].nullify == nil
    else { return }
    switch judge(proposal, at: now, into: &effects) {
    case .valid: vote(.notarize, in: view, for: proposal.block.hash, into: &effects)
    case .invalid:
      vote(.nullify, in: view, for: .zero, into: &effects)
    case .missing: break
    }
  }

  private mutating func judge(
    _ proposal: Proposal, at now: Moment, into effects: inout BFTEffects
  ) -> BlockVerdict {
    let header = proposal.block.header
    guard proposal.isJustified else { return .invalid("not justified") }
    guard header.validatorSetHash == validators.hash else { return .invalid("other validators") }
    guard header.parentView >= finalized.view else { return .invalid("below the final block") }
    if header.parentView == finalized.view && header.parentHash != finalized.hash {
      return .invalid("beside the final block")
    }
    let carried = UInt64(proposal.nullifications.count)
    if header.view - header.parentView > carried + 1,
      let missing = gap(below: header.view - carried, above: header.parentView)
    {
      fetchCertificates(through: missing, at: now, into: &effects)
      return .missing
    }
    guard blocks.isLinked(header.parentHash) else {
      fetchMissing(to: header.parentHash, at: now, into: &effects)
      return .missing
    }
    // None when that is the final block.
    let parent = blocks[header.parentHash]?.header
    if let parent, parent.view != header.parentView {
      return .invalid("another view of the parent")
    }
    guard header.height == (parent?.height ?? finalized.height) + 1 else {
      return .invalid("another height")
    }
    let before = parent?.timestamp ?? finalizedTimestamp
    guard header.timestamp > before else { return .invalid("a time that goes back") }
    // What follows a block that was dated too late must be dated later still.
    let latest = max(now.wallMilliseconds + BFTConfiguration.aheadMillisecondsMax, before + 1)
    guard header.timestamp <= latest else {
      return .missing
    }
    if let verdict = judgeExecution(proposal.block, after: parent) { return verdict }
    return judgeBody(proposal.block, into: &effects)
  }

  /// What a block vouches for: only what is final, and what this node found, too.
  private func judgeExecution(_ block: Block, after parent: BlockHeader?) -> BlockVerdict? {
    let header = block.header
    let before = parent?.executedHeight ?? finalizedExecutedHeight
    guard header.executedHeight >= before else { return .invalid("execution goes back") }
    if header.height - 1 - header.executedHeight > BFTConfiguration.executionLagMax
      || header.height > lastHeight, !block.body.isEmpty
    {
      return .invalid("content where there must be none")
    }
    guard header.executedHeight <= finalized.height,
      let last = executed.last, last.height >= header.executedHeight
    else { return .missing }
    guard let known = executed.last(where: { $0.height == header.executedHeight }) else {
      // Older than what is remembered: an ancestor vouched for it, and for the same.
      guard header.executedHeight == before else { return .missing }
      let root = parent?.executedRoot ?? finalizedExecutedRoot
      return root.map { $0 == header.executedRoot } ?? true ? nil : .invalid("another outcome")
    }
    guard known.root == header.executedRoot else { return .invalid("another outcome") }
    return nil
  }

  /// Stands still when a quorum vouches for another outcome of execution: a leader alone may lie,
  /// a quorum may not.
  mutating func compareOutcome(height: UInt64, root: Digest, into effects: inout BFTEffects) {
    guard standstill == nil, let known = executed.last(where: { $0.height == height }),
      known.root != root
    else { return }
    standstill = "execution of height \(height) differs"
    effects.notices.append(.diverged(height: height, own: known.root, theirs: root))
  }

  /// Asks the application about the body of a block that is linked, once.
  mutating func judgeBody(
    _ block: Block, into effects: inout BFTEffects
  ) -> BlockVerdict {
    if let verdict = blocks.verdict(on: block.hash) { return verdict }
    // There may be no room for it.
    guard blocks[block.hash] != nil, let chain = blocks.chain(to: block.header.parentHash) else {
      return .missing
    }
    blocks.judge(block.hash, .missing)
    effects.checkWanted.append(CheckWanted(block: block, parentChain: chain))
    return .missing
  }

  /// Takes what the application says of a body.
  mutating func take(_ verdict: BlockVerdict, of hash: Digest) {
    guard let before = blocks.verdict(on: hash), before != .valid, let block = blocks[hash] else {
      return
    }
    blocks.judge(hash, verdict)
    changedViews.append(block.header.view)
  }

  /// Looks at the notarized views of which something has come since they were looked at last: each
  /// block is compared with what this node found, and voted to be final when it is held, valid and
  /// not given up.
  mutating func settleChangedViews(at now: Moment, into effects: inout BFTEffects) {
    guard !changedViews.isEmpty else { return }
    let places = changedViews.sorted()
    changedViews.removeAll(keepingCapacity: true)
    for place in places where place > finalized.view {
      guard let hash = views[place]?.notarization?.statement.hash else { continue }
      guard let block = blocks[hash], blocks.isLinked(hash) else {
        if mayFinalize(place) { fetchLater(at: now) }
        continue
      }
      compareOutcome(
        height: block.header.executedHeight, root: block.header.executedRoot, into: &effects)
      guard mayFinalize(place), judgeBody(block, into: &effects) == .valid else { continue }
      vote(.finalize, in: place, for: hash, into: &effects)
    }
  }

  /// Whether this node may still vote to finalize a notarized view.
  func mayFinalize(_ place: UInt64) -> Bool {
    canVote && guardian[place].finalize == nil && guardian[place].nullify == nil
      && !(views[place]?.leaderEquivocated ?? false)
  }
}
