internal import Records

/// Consent to a higher protocol version, which validators give automatically.
extension BFT {
  /// Whether this node can consent to a version and has not done so in this epoch.
  package func owesConsent(toVersion version: UInt16) -> Bool {
    guard canVote, !isEnding, let ownIndex else { return false }
    return upgradeConsents.vote(of: ownIndex)?.statement.protocolVersion.map { $0 < version }
      ?? true
  }

  /// Consents to a protocol version. The vote is not journaled: it cannot conflict with any other,
  /// and the node signs it again after a restart.
  mutating func consent(toVersion version: UInt16, into effects: inout BFTEffects) {
    guard owesConsent(toVersion: version), let ownIndex else { return }
    let statement = Statement(consentTo: version, chain: configuration.chain, epoch: epoch)
    guard let vote = signingGuard.sign(statement, as: ownIndex, with: configuration.key) else {
      return
    }
    receiveUpgradeConsent(vote)
    broadcast(.upgradeConsent(vote), into: &effects)
  }

  /// Records a validator's consent, keeping only its highest version.
  mutating func receiveUpgradeConsent(_ vote: Vote) {
    guard vote.statement.epoch == epoch, !isEnding, let version = vote.statement.protocolVersion
    else { return }
    if let previousVersion = upgradeConsents.vote(of: vote.signer)?.statement.protocolVersion {
      guard previousVersion < version else { return }
      upgradeConsents.remove(vote.signer)
    }
    upgradeConsents.insert(vote)
  }

  /// The transaction that carries a quorum's consent, unless a non-final block already has one.
  func upgradeTransaction(after included: [ValidatorTransaction]) -> ValidatorTransaction? {
    let isIncluded = included.contains {
      if case .upgrade = $0 { true } else { false }
    }
    guard !isIncluded else { return nil }
    for vote in upgradeConsents.votes {
      if let consent = upgradeConsents.certificate(
        for: vote.statement.hash, quorum: validators.quorum)
      {
        return .upgrade(consent)
      }
    }
    return nil
  }
}
