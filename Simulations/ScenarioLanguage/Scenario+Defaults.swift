internal import Records

/// A scenario's protocol version and finality, inferred from its other statements unless the file
/// sets them.
extension Scenario {
  /// The epoch length of `cluster up`.
  private static let standardEpochLength: UInt64 = 10_000
  /// The most validators that `cluster up` chooses.
  private static let standardValidatorsMax = 10

  mutating func resolveDefaults() throws(ScenarioError) {
    if statements.contains("protocol"), statements.contains("rules") {
      throw ScenarioError(0, "'protocol current' and 'rules' exclude each other")
    }
    guard !purges || memoriesPerSecond == 0 else {
      throw ScenarioError(0, "'retention … all' has memories of its own, and excludes 'memories'")
    }
    if !outdated.isEmpty, !["protocol", "rules"].contains(where: statements.contains) {
      protocolVersion = ProtocolVersion.floor
    }
    let implying = ["protocol", "finality", "questions", "history", "retention"]
    let isImplied =
      epochLength == nil
      && (clients.finalMillionths > 0 || implying.contains(where: statements.contains))
    if isImplied { epochLength = Self.standardEpochLength }
    if isImplied || statements.contains("protocol") || nodeCount > ValidatorSet.countMax {
      validatorsMax = Self.standardValidatorsMax
    }
  }
}
