internal import GossipCore
internal import LaneStorage
internal import NodeCore
internal import Primitives

extension SwarmHost: Measured {
  static let metrics: Metrics<SwarmHost> = [
    "swarmoracle_operations_written_total": Metric(
      "Operations written to this node's lane.", \.machine.operationsWritten),
    "swarmoracle_answers_hidden": Metric(
      "Commit-reveal answers that this node withholds until their questions close.",
      \.machine.answersKept),
    "swarmoracle_escrows_held": Metric(
      "Other nodes' commit-reveal answers for which this node holds a key share.",
      \.machine.escrowsHeld),
    "swarmoracle_escrows_total": Metric(
      "Other nodes' commit-reveal answers that this node recovered or had no space for.",
      by: "outcome", ("recovered", \.machine.escrowsRecovered),
      ("refused", \.machine.escrowsRefused)),
    "swarmoracle_answers_shown_total": Metric(
      "Commit-reveal answers revealed by this node.", \.machine.answersShown),
    "swarmoracle_answers_late_total": Metric(
      "Commit-reveal answers that this node revealed too late to count.",
      \.machine.answersLate),
    "swarmoracle_lanes_out_of_reach": Metric(
      "Lanes whose next bundles have been pruned by every peer that is ahead.",
      \.machine.gossip.lanesOutOfReach.count),
    "swarmoracle_repairs": Metric(
      "Repairs in the node's repair history, at most 64.", \.repairCount),
    "swarmoracle_bundles_pruned_total": Metric(
      "Final bundles pruned by this node.", \.machine.bundlesPruned),
    "swarmoracle_bundles_held": Metric(
      "Bundles stored on this node, in all lanes.", \.machine.gossip.bundlesHeld),
  ]

  // Books that cannot be read are told at the next start.
  private var repairCount: Int {
    (try? RepairLog(directory: storage.directory).history().count) ?? 0
  }
}

extension SwarmCounters: Measured {
  static let metrics: Metrics<SwarmCounters> = [
    "swarmoracle_bundles_refused_total": Metric(
      "Bundles rejected as forged or malformed.", \.bundlesRefused),
    "swarmoracle_pulls_served_total": Metric("Bundle ranges served to peers.", \.pullsServed),
    "swarmoracle_finality_frames_dropped_total": Metric(
      "BFT messages dropped because the verification queue was full.", \.finalityFramesDropped
    ),
    "swarmoracle_finality_unknown_epoch_total": Metric(
      "BFT messages for an epoch whose validators this node does not know.",
      \.finalityUnknownEpoch),
    "swarmoracle_finality_reads_dropped_total": Metric(
      "Peer requests for final blocks dropped because the queue was full.", \.finalityReadsDropped),
    "swarmoracle_finality_evidence_total": Metric(
      "Validators caught signing conflicting votes.", \.finalityEvidence),
  ]
}
