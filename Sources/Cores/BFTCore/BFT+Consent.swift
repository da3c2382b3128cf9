package import Records

/// Consent votes for validator set changes, and the transactions that carry them into blocks.
extension BFT {
  /// This node's durable non-block statements that have not yet taken effect. They are resent to
  /// each peer that connects, and every second.
  var messagesToResend: [FinalityMessage] {
    var messages = breachMessages + unconfirmedHandovers
    if let vote = signingGuard.consent, let change = ownChange, isReleased(vote),
      consents.contains(where: { $0.added == change.added && $0.removed == change.removed })
    {
      messages.append(.consent(vote, added: change.added, removed: change.removed))
    }
    if let ownIndex, let vote = upgradeConsents.vote(of: ownIndex) {
      messages.append(.upgradeConsent(vote))
    }
    return messages
  }

  /// The validator transactions for the block after `chain`.
  func transactions(after chain: [Block]) -> [ValidatorTransaction] {
    var included: [ValidatorTransaction] = []
    for block in chain { included += block.body.transactions }
    var pending: [ValidatorTransaction] = []
    for proof in evidence {
      let origin = proof.first.statement.epoch
      let transaction = ValidatorTransaction.evidence(proof, epoch: origin)
      if epoch - origin <= 2, !included.contains(transaction) { pending.append(transaction) }
    }
    for consent in consents {
      let hash = Reconfiguration.hash(added: consent.added, removed: consent.removed)
      guard let certificate = consent.votes.certificate(for: hash, quorum: validators.quorum) else {
        continue
      }
      let transaction = ValidatorTransaction.reconfigure(
        Reconfiguration(added: consent.added, removed: consent.removed, consent: certificate))
      let isIncluded = included.contains {
        if case .reconfigure(let other) = $0 {
          return other.added == consent.added && other.removed == consent.removed
        }
        return false
      }
      if !isIncluded { pending.append(transaction) }
    }
    if let upgrade = upgradeTransaction(after: included) { pending.append(upgrade) }
    return pending
  }

  mutating func consent(
    added: [NodeID], removed: [NodeID], into effects: inout BFTEffects
  ) {
    guard canVote, !isEnding, let ownIndex else { return }
    let statement = Statement(
      kind: .reconfigure, chain: configuration.chain, epoch: epoch, view: 0,
      hash: Reconfiguration.hash(added: added, removed: removed))
    guard let vote = signingGuard.sign(statement, as: ownIndex, with: configuration.key) else {
      return
    }
    ownChange = (added, removed)
    hold(vote, change: (added, removed), into: &effects)
  }

  mutating func receiveConsent(_ vote: Vote, added: [NodeID], removed: [NodeID]) {
    guard vote.statement.epoch == epoch, !isEnding else { return }
    let existing = consents.firstIndex { $0.added == added && $0.removed == removed }
    if let existing, consents[existing].votes.vote(of: vote.signer) != nil { return }
    // A validator consents to one change at a time, which bounds the memory that it can consume.
    for index in consents.indices { consents[index].votes.remove(vote.signer) }
    if let existing {
      consents[existing].votes.insert(vote)
    } else {
      var consent = Consent(added: added, removed: removed)
      consent.votes.insert(vote)
      consents.append(consent)
    }
    consents.removeAll { $0.votes.votes.isEmpty }
  }
}

/// Reconfiguration status.
extension BFT {
  /// The last height of the epoch, as far as is known.
  package var epochLastHeight: UInt64 { lastHeight }

  /// Whether the validator set is stable: the last handover is certified, and no further change is
  /// final.
  package var areValidatorsSettled: Bool { unconfirmedEnd == nil && !isEnding }

  /// Changes that validators consent to in this epoch, until one is final.
  package var proposedChanges: [ProposedChange] {
    consents.map { consent in
      ProposedChange(
        added: consent.added, removed: consent.removed,
        supporters: consent.votes.votes.map { validators.members[Int($0.signer)] }.sorted())
    }
  }

  /// The reason why this node cannot consent to a change now; `nil` when it can.
  package var consentBlocker: String? {
    if let haltReason { return "this node has stopped voting: \(haltReason)" }
    if isQueryingPeers {
      return """
        this node lost its vote journal and is waiting for the other validators to report what it \
        may have signed
        """
    }
    if !isValidator { return "this node is not a validator, so its consent does not count" }
    if isEnding || isEpochOver {
      return "the validator set changes after block \(lastHeight): retry then"
    }
    return canVote ? nil : "this node will not sign before epoch \(signedEpoch)"
  }

  /// Whether a block after `chain` is needed even without application content: to carry a validator
  /// set or protocol version change that has a quorum, to reach the epoch end that such a change
  /// scheduled, or to pass the doubtful views of a node that lost its journal.
  package func isBlockNeeded(after chain: [Block]) -> Bool {
    guard (chain.last?.header.height ?? finalized.height) < lastHeight else { return false }
    if isEnding || chain.last?.header.view ?? finalized.view < recoveryView { return true }
    return !(consents.isEmpty && upgradeConsents.votes.isEmpty)
      && transactions(after: chain).contains { transaction in
        switch transaction {
        case .evidence, .fork: false
        case .reconfigure, .upgrade: true
        }
      }
  }
}
