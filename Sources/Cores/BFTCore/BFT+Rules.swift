internal import Records

/// Consent to higher rules, which validators give by themselves once every member knows them.
extension BFT {
  /// Whether this node is to consent to rules and has not done so in this epoch.
  package func owesConsent(toRules rules: UInt16) -> Bool {
    guard canVote, !isEnding, let own else { return false }
    return rulesConsents.vote(of: own)?.statement.protocolVersion.map { $0 < rules } ?? true
  }

  /// Consents to rules. The journal does not hold it: whatever else this key consents to, it does
  /// not contradict, and after a restart the node says it again.
  mutating func consent(toRules rules: UInt16, into effects: inout BFTEffects) {
    guard owesConsent(toRules: rules), let own else { return }
    let statement = Statement(consentTo: rules, chain: configuration.chain, epoch: epoch)
    guard let vote = guardian.sign(statement, as: own, with: configuration.key) else { return }
    takeRulesConsent(vote)
    broadcast(.rulesConsent(vote), into: &effects)
  }

  /// Takes a validator's consent; of several the one to the highest rules counts.
  mutating func takeRulesConsent(_ vote: Vote) {
    guard vote.statement.epoch == epoch, !isEnding, let rules = vote.statement.protocolVersion else { return }
    if let known = rulesConsents.vote(of: vote.signer)?.statement.protocolVersion {
      guard known < rules else { return }
      rulesConsents.remove(vote.signer)
    }
    rulesConsents.insert(vote)
  }

  /// What carries a quorum's consent, unless blocks that are not final yet do so already.
  func rulesTransaction(after said: [ValidatorTransaction]) -> ValidatorTransaction? {
    let isSaid = said.contains {
      if case .upgrade = $0 { true } else { false }
    }
    guard !isSaid else { return nil }
    for vote in rulesConsents.votes {
      if let consent = rulesConsents.certificate(
        for: vote.statement.hash, quorum: validators.quorum)
      {
        return .upgrade(consent)
      }
    }
    return nil
  }
}
