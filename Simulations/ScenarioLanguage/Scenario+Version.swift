internal import AnswerCore
internal import Operations
internal import Records

/// A scenario's protocol version and finality, inferred from the workload unless the file sets
/// them.
extension Scenario {
  /// Whether whole nodes start at a protocol version whose deadlines wait for acknowledged answers.
  package var doDeadlinesWait: Bool { outdated.isEmpty || protocolVersion >= Tick.protocolVersion }

  /// Whether whole nodes start at the latest protocol version.
  package var startsAtLatestVersion: Bool {
    outdated.isEmpty || protocolVersion == ProtocolVersion.latest
  }

  /// The epoch length of `cluster up`.
  private static let standardEpochLength: UInt64 = 10_000
  /// The most validators that `cluster up` chooses.
  private static let standardValidatorsMax = 10

  /// A warning for a file that simulates an older version without testing upgrades.
  package var versionNotice: String? {
    guard outdated.isEmpty, protocolVersion < ProtocolVersion.latest || epochLength == nil else {
      return nil
    }
    let finality = epochLength == nil ? " without finality" : ""
    return "\(name) starts at protocol version \(protocolVersion)\(finality); "
      + "'protocol current' selects version \(ProtocolVersion.latest) with finality"
  }

  mutating func resolveVersion() throws(ScenarioError) {
    if statements.contains("protocol"), statements.contains("rules") {
      throw ScenarioError(0, "'protocol current' and 'rules' exclude each other")
    }
    guard !purges || memoriesPerSecond == 0 else {
      throw ScenarioError(0, "'retention … all' has memories of its own, and excludes 'memories'")
    }
    let features: [(name: String, rules: UInt16, isUsed: Bool)] = [
      ("protocol current", ProtocolVersion.latest, statements.contains("protocol")),
      ("hidden", AnswerFormat.protocolVersion, questions?.answers == .hidden),
      ("memories", MemoryOperation.protocolVersion, memoriesPerSecond > 0),
      ("retention", RetentionOperation.protocolVersion, retentionSeconds != nil),
      ("retention all", RetentionOperation.purgeVersion, purges),
    ]
    for feature in features where feature.isUsed && protocolVersion < feature.rules {
      guard !statements.contains("rules") else {
        throw ScenarioError(0, "'\(feature.name)' requires 'rules \(feature.rules)' or later")
      }
      protocolVersion = ProtocolVersion.latest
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
