package import CoreKit
internal import Crypto
internal import Primitives
internal import Records
internal import Wire

/// The start of an engine from its journal and the executed chain.
extension BFT {
  /// Makes the engine from what was stored; fails when a journal record is not one.
  package init(_ configuration: BFTConfiguration, recovery: BFTRecovery, at now: Moment) throws {
    self.configuration = configuration
    epoch = recovery.epoch
    validators = recovery.validators ?? configuration.genesis
    let start =
      recovery.genesis
      ?? BlockReference(epoch: recovery.epoch, view: 0, height: 0, hash: configuration.chain.digest)
    genesis = start
    own = validators.index(of: NodeID(key: configuration.key.publicKey)).map { UInt16($0) }
    leaderOffset = BFT.leaderOffset(start.hash)
    lastHeight = start.height + configuration.epochLength
    finalized = recovery.tip?.header.reference ?? start
    blocks = BlockTree(above: finalized.hash)
    finalizedCertificate = recovery.certificate
    finalizedTimestamp =
      recovery.tip?.header.timestamp ?? recovery.recent.last?.block.header.timestamp
      ?? recovery.startTimestamp
    finalizedExecutedHeight = recovery.tip?.header.executedHeight ?? start.height
    finalizedExecutedRoot = recovery.tip?.header.executedRoot
    recent = recovery.recent
    executed = recovery.earlierRoots + [recovery.executed]
    statusAt = now.instant
    nonce = now.instant.nanoseconds ^ configuration.key.publicKey.words.0
    if recovery.isAmnesiac { amnesia = Amnesia() }
    if start.height > 0 && recovery.tip == nil { finalizedExecutedHeight = 0 }
    for final in recovery.recent where final.block.header.epoch == epoch {
      for case .evidence(let found, let origin) in final.block.body.transactions
      where !isConvicted(found.first.signer, in: origin) {
        convicted.append((found.first.signer, origin))
      }
    }
    if let height = recovery.changeHeight { endEpoch(afterChangeAt: height) }
    if let ended = recovery.earlierSets.last, ended.epoch + 1 == epoch, start.height > 0 {
      let boundary = BlockReference(
        epoch: ended.epoch, view: 0, height: start.height, hash: start.hash)
      begin(
        EpochEnd(
          chain: configuration.chain, boundary: boundary, validators: ended.set, next: validators),
        confirmedBy: recovery.ending)
    }
    note(unconfirmed: recovery.unconfirmed)
    laterRecords = try recovery.journal.map { (bytes) throws in try JournalRecord(decoding: bytes) }
    restoreLasting()
    restore()
  }

  /// Takes what the journal holds that counts in every epoch.
  private mutating func restoreLasting() {
    for record in laterRecords {
      signedEpoch = max(signedEpoch, record.reachedEpoch)
      if case .vote(let vote, _) = record, vote.statement.kind == .handover {
        guardian.restore(vote)
        keepOwnHandover(vote)
      }
      if case .breach(let found) = record {
        breach = found
        standstill = found.reason
      }
    }
    laterRecords.removeAll {
      if case .breach = $0 { return true }
      return false
    }
  }

  /// Counts own votes of the epoch again, as if they had just come: every tally would else be one
  /// short for ever after a crash of everybody.
  mutating func restore() {
    var last = finalized.view
    let records = laterRecords
    laterRecords.removeAll { $0.epoch <= epoch }
    for record in records where record.epoch == epoch {
      switch record {
      case .vote(let vote, _) where vote.statement.kind == .handover: break
      case .consent(let vote, let added, let removed):
        guardian.restore(vote)
        ownChange = (added, removed)
        takeConsent(vote, added: added, removed: removed)
      case .vote(let vote, let block):
        if let block { keep(block) }
        guardian.restore(vote)
        last = max(last, vote.statement.view - 1)
      case .certificate(let certificate):
        last = max(last, certificate.statement.view)
        if let rival = rival(of: certificate) { halt(by: [rival, certificate]) }
        withView(certificate.statement.view) { _ = $0.insert(certificate) }
      case .abstain(_, let view): guardian.abstain(through: view)
      case .remembered(_, let view):
        amnesia = Amnesia(phase: .abstaining(through: view + BFT.doubtfulViews))
      case .breach: break
      }
    }
    // A vote without a doubtful view in its epoch was given after the doubt had been settled.
    if isAmnesiac, !guardian.isEmpty { amnesia?.phase = .settled }
    view = last + 1
    // With the first event: what follows from them is for the owner, too.
    uncounted = guardian.votes(above: 0)
    for entry in views.entries {
      for certificate in entry.value.certificates { noteOpen(certificate) }
      if let certificate = entry.value.finalization {
        pendingFinalization = certificate.statement.view > finalized.view ? certificate : nil
      }
    }
    // Whoever restarts may be one of many, and the view they were in has to end.
    let hasVoted = !guardian.isEmpty
    withView(view) { $0.isActive = $0.isActive || hasVoted }
  }
}
