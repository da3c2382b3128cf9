internal import CoreKit
internal import Primitives
internal import Records

/// Requests for blocks and certificates that this node lacks.
///
/// Final blocks are had in order of height, from one peer after another. Blocks that are not final
/// are asked for by name, the earliest first: who is far behind needs few of them, since most
/// become final before they are wanted.
extension BFT {
  /// The least time between two helps of a peer, and between two wishes for the same.
  static let helpInterval = TimeSpan.milliseconds(100)
  /// Blocks of which it is remembered that they were asked for.
  static let askedMax = 64
  /// Blocks that are asked for at once.
  private static let fetchedMax = 16

  // MARK: Final blocks

  /// Asks a peer that says to have more final blocks than this node for the next ones.
  ///
  /// Peers take turns, and each is asked once for each time that it says so: one that lies, or does
  /// not answer, keeps the others waiting for a moment and no longer.
  mutating func fetchFinal(at now: Moment, into effects: inout BFTEffects) {
    guard !isEpochOver, breach == nil else { return }
    if let asked = finalAskedAt, now.instant < asked + BFT.helpInterval { return }
    let order = peers.indices.map { (finalAskedOf + 1 + $0) % peers.count }
    guard
      let index = order.first(where: {
        peers[$0].isConnected && !peers[$0].isAskedForFinal
          && peers[$0].status?.finalizedHeight ?? 0 > finalized.height
      })
    else { return }
    finalAskedAt = now.instant
    finalAskedOf = index
    peers[index].isAskedForFinal = true
    effects.sends.append(
      (
        peers[index].index,
        .heightRequest(first: finalized.height + 1, count: FinalityMessage.segmentMax)
      ))
  }

  /// Asks for the blocks after those that a peer has just given.
  mutating func fetchMore(
    from peer: PeerIndex, at now: Moment, into effects: inout BFTEffects
  ) {
    if let index = peers.firstIndex(where: { $0.index == peer }) {
      peers[index].isAskedForFinal = false
    }
    finalAskedAt = nil
    fetchFinal(at: now, into: &effects)
  }

  // MARK: Blocks by name

  /// The block that keeps the chain to `hash` from being whole; `nil` when the chain is whole, or
  /// leads past the final block.
  func missingBlock(to hash: Digest) -> Digest? {
    var hash = hash
    while !blocks.isLinked(hash) {
      guard let block = blocks[hash] else { return hash }
      guard block.header.height > finalized.height + 1 else { return nil }
      hash = block.header.parentHash
    }
    return nil
  }

  /// Asks everybody for what a chain lacks that this node has to know now.
  mutating func fetchMissing(to hash: Digest, at now: Moment, into effects: inout BFTEffects) {
    // Asked at every event while it lasts: the way down is not gone each time.
    if let last = soughtAt, last.hash == hash, now.instant < last.at + BFT.helpInterval { return }
    soughtAt = (hash, now.instant)
    if let missing = missingBlock(to: hash) { fetch(missing, at: now, into: &effects) }
  }

  /// Has blocks asked for that do not come by themselves: most are on their way.
  mutating func fetchLater(at now: Moment) {
    if fetchAt == nil { fetchAt = now.instant + assumedDelay }
  }

  /// Asks for the blocks that certificates name and that are missing, as long as there are any.
  mutating func fetchBlocks(at now: Moment, into effects: inout BFTEffects) {
    let missing = missingBlocks
    fetchAt = missing.isEmpty ? nil : now.instant + BFT.helpInterval
    for hash in missing { fetch(hash, at: now, into: &effects) }
  }

  /// The blocks that keep certified ones from being linked, the earliest first.
  private var missingBlocks: [Digest] {
    var missing: [Digest] = []
    var passed = Set<Digest>()
    let notarized = openViews.lazy.filter { mayFinalize($0) }
      .compactMap { views[$0]?.notarization?.statement.hash }
    for start in [pendingFinalization?.statement.hash].compactMap(\.self) + notarized {
      var hash = start
      while !blocks.isLinked(hash), passed.insert(hash).inserted {
        guard let block = blocks[hash] else {
          missing.append(hash)
          break
        }
        guard block.header.height > finalized.height + 1 else { break }
        hash = block.header.parentHash
      }
      if missing.count == BFT.fetchedMax { break }
    }
    return missing
  }

  /// Asks everybody for a block; for one and the same at most once in a while.
  private mutating func fetch(_ hash: Digest, at now: Moment, into effects: inout BFTEffects) {
    if let last = askedBlocks.first(where: { $0.hash == hash }) {
      guard now.instant >= last.at + BFT.helpInterval else { return }
    }
    askedBlocks.removeAll { $0.hash == hash }
    if askedBlocks.count == BFT.askedMax { askedBlocks.removeFirst() }
    askedBlocks.append((hash, now.instant))
    broadcast(.blockRequest(hash: hash), into: &effects)
  }

  /// Takes a block that a certificate or another block here names: nobody signs blocks themselves.
  mutating func takeNamed(_ block: Block, at now: Moment, into effects: inout BFTEffects) {
    let state = views[block.header.view]
    let isCertified = [state?.notarization, state?.finalization, pendingFinalization]
      .contains { $0?.statement.hash == block.hash }
    // A node that abstains may have to vote for a block of which it has seen only a vote.
    let isVotedFor =
      lastDoubtfulView != nil && state?.notarizes.votes.first?.statement.hash == block.hash
    guard isCertified || isVotedFor || blocks.hasChild(of: block.hash) else { return }
    if let pending = pendingFinalization, isPassedBy(block) { return haltBeside(pending) }
    keep(block)
    // The next one down is had at once.
    if blocks[block.hash] != nil, !blocks.isLinked(block.hash) {
      fetchMissing(to: block.hash, at: now, into: &effects)
    }
  }

  // MARK: Certificates

  /// Asks everybody for the certificates of a view and of those before it.
  mutating func fetchCertificates(
    through last: UInt64, at now: Moment, into effects: inout BFTEffects
  ) {
    if let before = certificatesAskedAt, now.instant < before + BFT.helpInterval { return }
    let floor = max(finalized.view, 1)
    guard last >= floor else { return }
    certificatesAskedAt = now.instant
    let count = min(last - floor, FinalityMessage.certificatesMax - 1)
    broadcast(.certificateRequest(epoch: epoch, first: last - count, last: last), into: &effects)
  }
}
