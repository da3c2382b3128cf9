internal import CoreKit
internal import Primitives
internal import Records

/// Requests for blocks and certificates that this node lacks.
///
/// Final blocks are fetched in height order, from peers in round-robin. Other blocks are fetched by
/// hash, earliest first: a lagging node needs few of them, since most become final before it needs
/// them.
extension BFT {
  /// The minimum interval between catch-up responses to a peer, and between identical requests.
  static let syncInterval = TimeSpan.milliseconds(100)
  /// The maximum number of block requests tracked for rate limiting.
  static let trackedRequestsMax = 64
  /// The maximum number of blocks requested at once.
  private static let fetchBatchMax = 16

  // MARK: Final blocks

  /// Requests the next final blocks from a peer that reports a greater final height.
  ///
  /// Peers are tried in round-robin, once per status report, so a Byzantine or unresponsive peer
  /// causes only a short delay.
  mutating func fetchFinal(at now: Moment, into effects: inout BFTEffects) {
    guard !isEpochOver, breach == nil else { return }
    if let requestedAt = finalRequestedAt, now.instant < requestedAt + BFT.syncInterval { return }
    let order = peers.indices.map { (finalRequestCursor + 1 + $0) % peers.count }
    guard
      let index = order.first(where: {
        peers[$0].isConnected && !peers[$0].hasPendingFetch
          && (peers[$0].status?.finalizedHeight ?? 0) > finalized.height
      })
    else { return }
    finalRequestedAt = now.instant
    finalRequestCursor = index
    peers[index].hasPendingFetch = true
    effects.sends.append(
      (
        peers[index].index,
        .heightRequest(first: finalized.height + 1, count: FinalityMessage.segmentMax)
      ))
  }

  /// Whether most other validators report a final height at least `blocks` above this node's, while
  /// it could accept their blocks.
  package func trailsMajority(by blocks: UInt64) -> Bool {
    let ahead = peers.count {
      $0.isConnected && validators.index(of: $0.node) != nil
        && ($0.status?.finalizedHeight ?? 0) >= finalized.height + blocks
    }
    return !isEpochOver && breach == nil && ahead > (validators.count - (isValidator ? 1 : 0)) / 2
  }

  /// Whether most validators, this node included, have reported no final height above this node's.
  package var isLevelWithMajority: Bool {
    let level = peers.count { peer in
      guard peer.isConnected, let status = peer.status else { return false }
      return validators.index(of: peer.node) != nil && status.finalizedHeight <= finalized.height
    }
    return level + (isValidator ? 1 : 0) > validators.count / 2
  }

  /// Requests the blocks after those just received from `peer`.
  mutating func fetchMore(
    from peer: PeerIndex, at now: Moment, into effects: inout BFTEffects
  ) {
    if let index = peers.firstIndex(where: { $0.index == peer }) {
      peers[index].hasPendingFetch = false
    }
    finalRequestedAt = nil
    fetchFinal(at: now, into: &effects)
  }

  // MARK: Blocks by hash

  /// The highest missing block on the chain to `hash`; `nil` if the chain is complete or bypasses
  /// the final block.
  func missingBlock(to hash: Digest) -> Digest? {
    var hash = hash
    while !blocks.isLinked(hash) {
      guard let block = blocks[hash] else { return hash }
      guard block.header.height > finalized.height + 1 else { return nil }
      hash = block.header.parentHash
    }
    return nil
  }

  /// Immediately requests from all peers the block missing from the chain to `hash`.
  mutating func fetchMissing(to hash: Digest, at now: Moment, into effects: inout BFTEffects) {
    // Called on every event while the block is missing, so rate-limit the walk down the chain.
    if let last = lastChainWalk, last.hash == hash, now.instant < last.at + BFT.syncInterval {
      return
    }
    lastChainWalk = (hash, now.instant)
    if let missing = missingBlock(to: hash) { fetch(missing, at: now, into: &effects) }
  }

  /// Schedules a delayed fetch, since most missing blocks are already in flight.
  mutating func scheduleFetch(at now: Moment) {
    if fetchAt == nil { fetchAt = now.instant + assumedDelay }
  }

  /// Requests the missing blocks that certificates refer to, and retries until none is missing.
  mutating func fetchBlocks(at now: Moment, into effects: inout BFTEffects) {
    let missing = missingBlocks
    fetchAt = missing.isEmpty ? nil : now.instant + BFT.syncInterval
    for hash in missing { fetch(hash, at: now, into: &effects) }
  }

  /// The blocks that keep certified ones from being linked, the earliest first.
  private var missingBlocks: [Digest] {
    var missing: [Digest] = []
    var visited = Set<Digest>()
    let notarized = openViews.lazy.filter { mayFinalize($0) }
      .compactMap { views[$0]?.notarization?.statement.hash }
    for start in [pendingFinalization?.statement.hash].compactMap(\.self) + notarized {
      var hash = start
      while !blocks.isLinked(hash), visited.insert(hash).inserted {
        guard let block = blocks[hash] else {
          missing.append(hash)
          break
        }
        guard block.header.height > finalized.height + 1 else { break }
        hash = block.header.parentHash
      }
      if missing.count == BFT.fetchBatchMax { break }
    }
    return missing
  }

  /// Requests a block from all peers, at most once per `syncInterval` for each hash.
  private mutating func fetch(_ hash: Digest, at now: Moment, into effects: inout BFTEffects) {
    if let last = requestedBlocks.first(where: { $0.hash == hash }) {
      guard now.instant >= last.at + BFT.syncInterval else { return }
    }
    requestedBlocks.removeAll { $0.hash == hash }
    if requestedBlocks.count == BFT.trackedRequestsMax { requestedBlocks.removeFirst() }
    requestedBlocks.append((hash, now.instant))
    broadcast(.blockRequest(hash: hash), into: &effects)
  }

  /// Accepts a block only if a certificate or a known block refers to it, since blocks are
  /// unsigned.
  mutating func receiveReferencedBlock(
    _ block: Block, at now: Moment, into effects: inout BFTEffects
  ) {
    let state = views[block.header.view]
    let isCertified = [state?.notarization, state?.finalization, pendingFinalization]
      .contains { $0?.statement.hash == block.hash }
    // A node that abstains may have to vote for a block of which it has seen only a vote.
    let isVotedFor =
      lastDoubtfulView != nil && state?.notarizes.votes.first?.statement.hash == block.hash
    guard isCertified || isVotedFor || blocks.hasChild(of: block.hash) else { return }
    if let pending = pendingFinalization, provesConflict(block) { return haltOnConflict(pending) }
    store(block)
    // Fetch the next missing ancestor immediately.
    if blocks[block.hash] != nil, !blocks.isLinked(block.hash) {
      fetchMissing(to: block.hash, at: now, into: &effects)
    }
  }

  // MARK: Certificates

  /// Requests from all peers the certificates of the views up to `last`.
  mutating func fetchCertificates(
    through last: UInt64, at now: Moment, into effects: inout BFTEffects
  ) {
    if let previous = certificatesRequestedAt, now.instant < previous + BFT.syncInterval { return }
    let floor = max(finalized.view, 1)
    guard last >= floor else { return }
    certificatesRequestedAt = now.instant
    let count = min(last - floor, FinalityMessage.certificatesMax - 1)
    broadcast(.certificateRequest(epoch: epoch, first: last - count, last: last), into: &effects)
  }
}
