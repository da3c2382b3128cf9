package import Records

/// Consent to changes of the validators, and the transactions that carry it into blocks.
extension BFT {
  /// Own statements beside blocks that are durable and have not led to what they are for: they are
  /// told to each peer that connects, and every second.
  var repeatedMessages: [FinalityMessage] {
    var messages = breachMessages + unconfirmedHandovers
    if let said = guardian.consent, let change = ownChange, isReleased(said),
      consents.contains(where: { $0.added == change.added && $0.removed == change.removed })
    {
      messages.append(.consent(said, added: change.added, removed: change.removed))
    }
    if let own, let said = rulesConsents.vote(of: own) { messages.append(.rulesConsent(said)) }
    return messages
  }

  /// The transactions of validators for the next block after `chain`.
  func transactions(after chain: [Block]) -> [ValidatorTransaction] {
    var said: [ValidatorTransaction] = []
    for block in chain { said += block.body.transactions }
    var wanted: [ValidatorTransaction] = []
    for found in evidence {
      let origin = found.first.statement.epoch
      let transaction = ValidatorTransaction.evidence(found, epoch: origin)
      if epoch - origin <= 2, !said.contains(transaction) { wanted.append(transaction) }
    }
    for consent in consents {
      let hash = Reconfiguration.hash(added: consent.added, removed: consent.removed)
      guard let certificate = consent.votes.certificate(for: hash, quorum: validators.quorum) else {
        continue
      }
      let transaction = ValidatorTransaction.reconfigure(
        Reconfiguration(added: consent.added, removed: consent.removed, consent: certificate))
      let isSaid = said.contains {
        if case .reconfigure(let other) = $0 {
          return other.added == consent.added && other.removed == consent.removed
        }
        return false
      }
      if !isSaid { wanted.append(transaction) }
    }
    if let rules = rulesTransaction(after: said) { wanted.append(rules) }
    return wanted
  }

  mutating func consent(
    added: [NodeID], removed: [NodeID], into effects: inout BFTEffects
  ) {
    guard canVote, !isEnding, let own else { return }
    let statement = Statement(
      kind: .reconfigure, chain: configuration.chain, epoch: epoch, view: 0,
      hash: Reconfiguration.hash(added: added, removed: removed))
    guard let vote = guardian.sign(statement, as: own, with: configuration.key) else { return }
    ownChange = (added, removed)
    hold(vote, change: (added, removed), into: &effects)
  }

  mutating func takeConsent(_ vote: Vote, added: [NodeID], removed: [NodeID]) {
    guard vote.statement.epoch == epoch, !isEnding else { return }
    let place = consents.firstIndex { $0.added == added && $0.removed == removed }
    if let place, consents[place].votes.vote(of: vote.signer) != nil { return }
    // A validator consents to one change at a time, so that none can take all the room.
    for index in consents.indices { consents[index].votes.remove(vote.signer) }
    if let place {
      consents[place].votes.insert(vote)
    } else {
      var consent = Consent(added: added, removed: removed)
      consent.votes.insert(vote)
      consents.append(consent)
    }
    consents.removeAll { $0.votes.votes.isEmpty }
  }
}

/// The state of a change of the validators.
extension BFT {
  /// The last height of the epoch, as far as is known.
  package var epochLastHeight: UInt64 { lastHeight }

  /// Whether the validators are settled: the last handover is certified, and no change is final.
  package var areValidatorsSettled: Bool { unconfirmed == nil && !isEnding }

  /// Changes that validators consent to in this epoch, until one is final.
  package var proposedChanges: [ProposedChange] {
    consents.map { consent in
      ProposedChange(
        added: consent.added, removed: consent.removed,
        consenting: consent.votes.votes.map { validators.members[Int($0.signer)] }.sorted())
    }
  }

  /// The reason why this node cannot consent to a change now; `nil` when it can.
  package var consentHindrance: String? {
    if let standstill { return "this node has stopped voting: \(standstill)" }
    if isAmnesiac {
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

  /// Whether a block after `chain` is wanted though the application has nothing to say: to carry a
  /// change of validators or rules with a quorum's consent, to reach the end that it has brought
  /// near, or to leave the doubtful views of a node that lost its journal.
  package func isBlockWanted(after chain: [Block]) -> Bool {
    guard (chain.last?.header.height ?? finalized.height) < lastHeight else { return false }
    if isEnding || chain.last?.header.view ?? finalized.view < recoveryView { return true }
    return !(consents.isEmpty && rulesConsents.votes.isEmpty)
      && transactions(after: chain).contains { transaction in
        switch transaction {
        case .evidence, .fork: false
        case .reconfigure, .upgrade: true
        }
      }
  }
}
