internal import BFTCore
internal import Crypto
internal import Primitives
internal import Records
internal import Wire

/// Planted bugs: a node with a bug starts a sound engine from something else, does not tell it all,
/// does not report all, or signs what the engine would not.
extension FinalityWorld {
  /// The bug of a node; liars have none.
  func mutant(at host: Int) -> FinalityMutant? { hosts[host].isHonest ? setup.mutant : nil }

  /// Changes what a node's engine starts from.
  func distort(
    _ configuration: inout BFTConfiguration, _ recovery: inout BFTRecovery, at host: Int
  ) {
    switch mutant(at: host) {
    case .smallQuorum:
      // The engine knows only so many validators that a majority of all is a quorum of theirs.
      let majority = genesis.count / 2 + 1
      let known = ValidatorSet(Array(genesis.members.prefix(majority + (majority - 1) / 2)))
      configuration.genesis = known ?? genesis
    case .naiveAmnesia: recovery.isAmnesiac = false
    case .pruneAboveFloor:
      recovery.journal.removeAll { ownVote(in: $0) != nil }
    case .ownVoteNotCounted:
      recovery.journal = recovery.journal.map { record in
        guard let said = ownVote(in: record)?.statement else { return record }
        return JournalRecord.abstain(epoch: said.epoch, view: said.view).encoded
      }
    default: break
    }
  }

  private func ownVote(in record: [UInt8]) -> Vote? {
    // What another engine than the product's has written is left alone.
    guard case .vote(let vote, _)? = try? JournalRecord(decoding: record) else { return nil }
    return vote
  }

  /// Whether a node's engine is told of a message.
  func hears(_ message: FinalityMessage, at host: Int) -> Bool {
    guard mutant(at: host) == .ignoreNotarizationAfterNullify, let view = hosts[host].view else {
      return true
    }
    let said: [Statement?] =
      switch message {
      case .vote(let vote): [vote.statement]
      case .certificate(let certificate): [certificate.statement]
      case .proposal(let proposal):
        [proposal.leaderVote.statement, proposal.parentCertificate?.statement]
      default: []
      }
    return !said.compactMap(\.self).contains {
      $0.kind == .notarize && $0.view >= view && hasNullified($0, host)
    }
  }

  /// Whether a node reports what its engine noticed.
  func reports(_ notice: BFTNotice, at host: Int) -> Bool {
    switch (mutant(at: host), notice) {
    case (.skipEvidence, .evidence), (.ignoreBreach, .halted): false
    default: true
    }
  }

  /// Has a node answer a message with a vote that its engine refuses to give.
  mutating func misvote(on message: FinalityMessage, from sender: Int, at host: Int) {
    guard let mutant = mutant(at: host), hosts[host].isRunning else { return }
    let statement: Statement
    switch (mutant, message) {
    case (.finalizeAfterNullify, .certificate(let certificate)):
      let said = certificate.statement
      guard said.kind == .notarize, hasNullified(said, host) else { return }
      statement = Statement(
        kind: .finalize, chain: chain, epoch: said.epoch, view: said.view, hash: said.hash)
    case (.skipJustification, .proposal(let proposal)):
      let header = proposal.block.header
      let carried = UInt64(proposal.nullifications.count)
      guard header.view > header.parentView + carried + 1 else { return }
      statement = proposal.leaderVote.statement
    case (.skipLeaderCheck, .proposal(let proposal)):
      statement = proposal.leaderVote.statement
      let leader = hosts[host].engines[0].leader(of: statement.view)
      guard proposal.leaderVote.signer != leader else { return }
    case (.nullifyInDoubt, .vote(let vote)):
      statement = vote.statement
      guard statement.kind == .nullify, statement.epoch == hosts[host].knownEpoch,
        statement.view <= hosts[host].engines[0].lastDoubtfulView ?? 0
      else { return }
    default: return
    }
    let validators = observer.validators(ofEpoch: statement.epoch)
    guard let place = validators?.index(of: hosts[host].node) else { return }
    let vote = Vote(signing: statement, as: UInt16(place), with: hosts[host].key)
    transmit(.vote(vote), from: host, to: sender)
  }

  /// Whether a node was heard to nullify the view of a statement.
  private func hasNullified(_ statement: Statement, _ host: Int) -> Bool {
    let place = FinalityObserver.ViewKey(epoch: statement.epoch, view: statement.view)
    let signer = FinalityObserver.SignerKey(signer: hosts[host].node, place: place)
    return observer.signed[signer]?.isNullified ?? false
  }
}
