internal import GossipCore
internal import NodeCore
internal import Primitives
internal import SQLiteStorage

extension SwarmHost: Measured {
  static let metrics: Metrics<SwarmHost> = [
    "swarmoracle_operations_written_total": Metric(
      "Operations written to the own lane.", \.machine.operationsWritten),
    "swarmoracle_answers_hidden": Metric(
      "Answers that this node keeps to itself until their questions end.", \.machine.answersKept),
    "swarmoracle_escrows_held": Metric(
      "Hidden answers of other nodes of whose key this one holds a share.", \.machine.escrowsHeld),
    "swarmoracle_escrows_total": Metric(
      "Hidden answers of other nodes that this one opened for them, or had no room for.",
      by: "outcome", ("recovered", \.machine.escrowsRecovered),
      ("refused", \.machine.escrowsRefused)),
    "swarmoracle_answers_shown_total": Metric(
      "Hidden answers that this node has shown since it started.", \.machine.answersShown),
    "swarmoracle_answers_late_total": Metric(
      "Hidden answers that this node came too late to show: they do not count.",
      \.machine.answersLate),
    "swarmoracle_lanes_out_of_reach": Metric(
      "Lanes of which all peers that are ahead have deleted what comes next here.",
      \.machine.gossip.lanesOutOfReach.count),
    "swarmoracle_repairs": Metric("Repairs that the node's books name, at most 64.", \.repairCount),
    "swarmoracle_bundles_pruned_total": Metric(
      "Final bundles that this node has deleted since it started.", \.machine.bundlesPruned),
    "swarmoracle_bundles_held": Metric(
      "Bundles that this node holds, of all lanes.", \.machine.gossip.bundlesHeld),
  ]

  // Books that cannot be read are told at the next start.
  private var repairCount: Int {
    (try? RepairBooks(directory: storage.directory).history().count) ?? 0
  }
}

extension SwarmCounters: Measured {
  static let metrics: Metrics<SwarmCounters> = [
    "swarmoracle_bundles_refused_total": Metric(
      "Frames refused as forged or undecodable bundles.", \.bundlesRefused),
    "swarmoracle_pulls_served_total": Metric("Ranges served to peers.", \.pullsServed),
    "swarmoracle_finality_frames_dropped_total": Metric(
      "Messages of agreement that came while too many waited to be judged.", \.finalityFramesDropped
    ),
    "swarmoracle_finality_unknown_epoch_total": Metric(
      "Messages of agreement of an epoch whose validators are not known here.",
      \.finalityUnknownEpoch),
    "swarmoracle_finality_reads_dropped_total": Metric(
      "Wishes of peers for final blocks that came while too many waited.", \.finalityReadsDropped),
    "swarmoracle_finality_evidence_total": Metric(
      "Validators found to have signed votes that contradict each other.", \.finalityEvidence),
  ]
}
