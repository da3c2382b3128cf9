/// A bug planted on purpose in what drives the engines here, to show that the observer finds it.
///
/// The product's code is not touched: a node with the bug breaks a promise that it owes its engine,
/// or signs with its key what the engine would not.
package enum FinalityMutant: String, CaseIterable, Sendable {
  /// A node votes to finalize a view that it voted to nullify.
  case finalizeAfterNullify
  /// A node votes for a block whatever views it skips.
  case skipJustification
  /// A node's votes are reported durable before its disk has them.
  case forgetJournal
  /// A node that starts knows that it has voted, and counts none of these votes.
  case ownVoteNotCounted
  /// A node does not move on with a notarization of a view that it voted to nullify.
  case ignoreNotarizationAfterNullify
  /// A node takes a majority for a quorum.
  case smallQuorum
  /// A node does not report contradicting votes.
  case skipEvidence
  /// A node votes for blocks of any validator.
  case skipLeaderCheck
  /// A node that starts has forgotten its votes of views that are not final.
  case pruneAboveFloor
  /// A node that lost its journal is not told so.
  case naiveAmnesia
  /// A node that lost its journal helps to nullify the views in which it may have voted.
  case nullifyInDoubt
  /// A node does not report that too many validators lie.
  case ignoreBreach
}

extension FinalityMutant {
  /// The scenarios in which the bug shows soonest.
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

  /// How many validators it takes to tell the bug from the rule: of four a majority is a quorum.
  var validatorsMin: Int { self == .smallQuorum ? 5 : 4 }
}
