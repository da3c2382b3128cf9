internal import CoreKit
internal import Crypto
internal import Primitives
internal import Records

/// The end of an epoch, and the beginning of the next one.
extension BFT {
  /// Brings the end of the epoch near: no further change is consented to before it.
  mutating func endEpoch(afterChangeAt height: UInt64) {
    isEnding = true
    lastHeight = min(lastHeight, height + BFTConfiguration.reconfigurationDelay)
    consents = []
    rulesConsents = ViewState.Tally()
  }

  /// Begins the next epoch when the last block of this one is final and executed.
  mutating func beginEpoch(at now: Moment, into effects: inout BFTEffects) {
    guard isEpochOver, let next = nextValidators, next.height == finalized.height else { return }
    begin(
      EpochEnd(
        chain: configuration.chain, boundary: finalized, validators: validators, next: next.set))
    epoch += 1
    validators = next.set
    genesis = BlockReference(
      epoch: epoch, view: 0, height: finalized.height, hash: finalized.hash)
    finalized = genesis
    finalizedCertificate = nil
    evidence.removeAll { epoch - $0.first.statement.epoch > 2 }
    convicted.removeAll { epoch - $0.epoch > 2 }
    nextValidators = nil
    resetEpoch()
    if let ending = earlyHandovers.certificate { takeEnding(ending, into: &effects) }
    earlyHandovers = (ViewState.Tally(), nil)
    if !laterRecords.isEmpty { restore() }
    if let memoryQuery { broadcast(memoryQuery, into: &effects) }
    effects.notices.append(.epochBegan(epoch, validators))
    for index in peers.indices { peers[index].isAskedForFinal = false }
    fetchFinal(at: now, into: &effects)
  }

  /// Forgets what belongs to the epoch before.
  mutating func resetEpoch() {
    own = validators.index(of: NodeID(key: configuration.key.publicKey)).map { UInt16($0) }
    leaderOffset = BFT.leaderOffset(genesis.hash)
    lastHeight = genesis.height + configuration.epochLength
    isEnding = false
    view = 1
    views = SortedMap()
    openViews = []
    nullifiedRun = (0, 0)
    compacted = 0
    guardian = SigningGuard(after: guardian.handover)
    ownChange = nil
    blocks = BlockTree(above: finalized.hash)
    changedViews = []
    pendingFinalization = nil
    armedAt = nil
    retryAt = nil
    proposedAt = nil
    lastHeard = SortedMap()
    consents = []
    rulesConsents = ViewState.Tally()
    // The epoch may have ended before the journal was lost, and this node have voted in the next.
    if amnesia?.isInDoubt == true { amnesia = Amnesia() }
    peersRecoveryView = 0
    askedBlocks = []
    fetchAt = nil
    finalAskedAt = nil
    for index in peers.indices { peers[index].view = 0 }
  }

  /// Where the rotation of leaders begins: by the epoch's first parent, which nobody chooses alone.
  static func leaderOffset(_ hash: Digest) -> UInt64 {
    Blake2b.hash(hash.bytes, .seed).words.0 >> 8
  }
}
