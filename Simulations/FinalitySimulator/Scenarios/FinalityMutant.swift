/// A bug injected into the simulator's engine driver, to show that the observer detects it.
///
/// Production code is unchanged: the mutated node violates its contract with the engine, or signs
/// votes that the engine would not.
package enum FinalityMutant: String, CaseIterable, Sendable {
  /// A node votes to finalize a view that it voted to nullify.
  case finalizeAfterNullify
  /// A node votes for a block without checking the views it skips.
  case skipJustification
  /// A node's votes are reported durable before they are synced.
  case forgetJournal
  /// A restarted node knows that it voted, but does not count those votes.
  case ownVoteNotCounted
  /// A node ignores the notarization of a view that it voted to nullify.
  case ignoreNotarizationAfterNullify
  /// A node treats a majority as a quorum.
  case smallQuorum
  /// A node does not report conflicting votes.
  case skipEvidence
  /// A node votes for blocks of any validator.
  case skipLeaderCheck
  /// A restarted node forgets its votes in views that are not final.
  case pruneAboveFloor
  /// A node is unaware that it lost its journal.
  case naiveAmnesia
  /// A node that lost its journal helps to nullify the views in which it may have voted.
  case nullifyInDoubt
  /// A node does not report that more than f validators are Byzantine.
  case ignoreBreach
}

extension FinalityMutant {
  /// The scenarios that expose the bug fastest.
  package var scenarios: [String] {
    switch self {
    case .finalizeAfterNullify: ["lossy-links", "crashes-and-chaos", "late-calm", "hailstorm"]
    case .skipJustification: ["skipper"]
    case .forgetJournal: ["turncoat-leader", "crash-points"]
    case .ownVoteNotCounted: ["all-crash-after-nullify", "all-crash", "hailstorm"]
    case .ignoreNotarizationAfterNullify: ["lossy-links", "chaos", "late-calm", "silent-leader"]
    case .smallQuorum: ["half-partition", "happy-path"]
    case .skipEvidence: ["conflicter", "nuller"]
    case .skipLeaderCheck: ["usurper"]
    case .pruneAboveFloor: ["hailstorm", "all-crash", "crash-points"]
    case .naiveAmnesia: ["lost-journal", "lost-journal-and-twins"]
    case .nullifyInDoubt: ["late-votes"]
    case .ignoreBreach: ["two-chains"]
    }
  }

  /// The fewest validators that expose the bug. With four, a majority is a valid quorum.
  var validatorsMin: Int { self == .smallQuorum ? 5 : 4 }
}
