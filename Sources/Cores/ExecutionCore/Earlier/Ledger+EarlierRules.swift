internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// The rules that earlier protocol versions lack. A block is executed under the version of its
/// epoch, so none of these numbers may change.
extension Ledger {
  /// The protocol version of an epoch before the first row of `versionSchema`.
  static let unstatedVersion = ProtocolVersion.initial

  /// Whether a block ends a limited number of questions.
  var boundsClosing: Bool { protocolVersion >= 2 }
  /// Whether the ledger counts the same answers as the live tables, and uses their scores.
  var countsAsLiveTables: Bool { protocolVersion >= 3 }
  /// Whether the version has a row of `activationSchema`. No earlier one added operations.
  var recordsActivation: Bool { protocolVersion >= 4 }

  /// Whether decisions and refused answers are stored.
  var storesDecisions: Bool { protocolVersion >= 7 }
  /// Whether the rows are kept by which a question expires.
  var tracksExpiry: Bool { protocolVersion >= Self.expiryVersion }
  /// Whether the validator set of an unsigned swarm may shrink to one.
  var allowsSoleValidator: Bool { protocolVersion >= 7 }

  /// Whether deadlines wait for the watermark, and windows for a stall.
  var usesWatermark: Bool { protocolVersion >= 8 }
  /// Whether grades and activity are counted for each agent.
  var keepsAgentHistory: Bool { protocolVersion >= Self.agentHistoryVersion }
  /// Whether rows can be purged and erased.
  var supportsPurging: Bool { protocolVersion >= Self.purgeVersion }
  /// Whether truths add to a panel's track record.
  var calibratesPanels: Bool { protocolVersion >= 8 }
  /// Whether a change of validators retires the one-time key that authorized it.
  var retiresAuthorizations: Bool { protocolVersion >= 8 }

  /// Whether a debate round can end with its last vote.
  var endsRoundsEarly: Bool { protocolVersion >= 9 }
  /// Whether agents that are gone lose their seats, and are not waited for.
  var dismissesGoneAgents: Bool { protocolVersion >= 9 }
  /// Whether displaced asks are listed.
  var listsDisplacedAsks: Bool { protocolVersion >= Self.displacedAskVersion }
  /// Whether a verdict is that of a `Majority`.
  var decidesByMajority: Bool { protocolVersion >= 9 }
  /// Whether panels have a `PanelComparison`, and requests a `RequestKind`.
  var classifiesRequests: Bool { protocolVersion >= 9 }

  /// Whether truths of no `RequestKind` vouch for typed questions alone.
  var confinesUnclassifiedTruths: Bool { protocolVersion >= 10 }
  /// Whether results and ground truths are stored as typed values.
  var storesResults: Bool { protocolVersion >= 10 }

  static let agentHistoryVersion: UInt16 = 8
  static let displacedAskVersion: UInt16 = 9
  private static let expiryVersion: UInt16 = 7
  private static let purgeVersion: UInt16 = 8

  /// Whether a proposal to purge or erase that has this stamp counts.
  func acceptsPurge(at stamp: OperationStamp) -> Bool {
    activeVersions.isActive(Self.purgeVersion, at: stamp.time)
  }

  /// Records the last block that tracked no expiry, if the next block is the first that does.
  mutating func recordStartOfExpiry() {
    let previousVersion = activations.last?.version ?? 0
    if tracksExpiry, previousVersion < Self.expiryVersion {
      record(.legacy, [], [height, timestamp, 0])
    }
  }

  /// Counts the supporters of a verdict by their keys alone, as before `decidesByMajority`.
  func countSupporters(
    of leader: AnswerKey, on state: QuestionState, in verdict: inout FinalVerdict
  ) {
    verdict.supporters = state.answers.count { $0.key == leader && signsForItself($0.agent) }
    verdict.isConclusive = state.lifecycle.phase == .consensus && verdict.hasMajority
  }
}

extension ValidatorRotation {
  /// Whether a sole validator may add a whole set in one epoch.
  static func allowsBulkJoin(under version: UInt16) -> Bool { version >= 8 }
}
