internal import ControlCore
internal import SwarmState
internal import GossipCore
package import LaneStorage
internal import NodeCore
package import Primitives
package import ServiceKit
internal import VoteStorage

extension SwarmHost: MetricSource {
  package static let metrics: Metrics<SwarmHost> = [
    "swarmoracle_operations_written_total": Metric(
      "Operations written to this node's lane.", \.machine.operationsWritten),
    "swarmoracle_questions_loaded": Metric(
      "Questions that the live tables hold in memory.", \.machine.tables.loadedQuestionCount),
    "swarmoracle_questions_expired": Metric(
      "Questions that retention has removed.", \.machine.tables.tombstoneCount),
    "swarmoracle_expiry_paused": Metric(
      "1 while this node proposes no expiry, after a start or a clock jump."
    ) { $0.retention.isPaused ? 1 : 0 },
    "swarmoracle_answers_hidden": Metric(
      "Commit-reveal answers that this node withholds until their questions close.",
      \.machine.answersPendingReveal),
    "swarmoracle_bundle_envelopes_verified_total": Metric(
      "Agents' envelopes that were verified in bundles."
    ) { $0.machine.envelopesVerified + ($0.setup.envelopes?.verifiedCount ?? 0) },
    "swarmoracle_forgeries_total": Metric(
      "Operations of a signed swarm that were not authentic. Only a faulty node writes any.",
      \.machine.forgeries),
    "swarmoracle_escrows_held": Metric(
      "Other nodes' commit-reveal answers for which this node holds a key share.",
      \.machine.escrowsHeld),
    "swarmoracle_escrows_total": Metric(
      "Other nodes' commit-reveal answers that this node recovered or had no space for.",
      by: "outcome", ("recovered", \.machine.escrowsRecovered),
      ("refused", \.machine.escrowsRefused)),
    "swarmoracle_answers_shown_total": Metric(
      "Commit-reveal answers revealed by this node.", \.machine.answersRevealed),
    "swarmoracle_answers_late_total": Metric(
      "Commit-reveal answers that this node revealed too late to count.",
      \.machine.answersLate),
    "swarmoracle_lanes_out_of_reach": Metric(
      "Lanes whose next bundles have been pruned by every peer that is ahead.",
      \.machine.gossip.lanesNeedingSnapshot.count),
    "swarmoracle_repairs": Metric(
      "Repairs in the node's repair history, at most 64.", \.repairCount),
    "swarmoracle_bundles_pruned_total": Metric(
      "Final bundles pruned by this node.", \.machine.bundlesPruned),
    "swarmoracle_bundles_held": Metric(
      "Bundles stored on this node, in all lanes.", \.machine.gossip.storedBundleCount),
    "swarmoracle_queue_messages": Metric(
      "Messages from other swarms in the inbox.", by: "state",
      ("open", { UInt64($0.queueStatus.openCount) }),
      ("dead", { UInt64($0.queueStatus.deadCount) })),
    "swarmoracle_queue_age_seconds": Metric(
      "Age of the oldest open inbox message, apart from repeating syncs.",
      \.queueStatus.ageSeconds),
  ]

  private var queueStatus: InboxStatus {
    let number = node.swarmRecord?.number ?? 0
    let now = node.wallMilliseconds
    return node.withMachine { $0.control.state.inbox(of: number, at: now) }
  }

  // An unreadable repair log is reported at the next startup.
  private var repairCount: Int {
    (try? setup.repairLog.history().count) ?? 0
  }

  /// The rounds and findings of the scrubber since the swarm was opened.
  package var scrubStatistics: ScrubStatistics? { stores?.storage.scrubStatistics }
  /// The size of the lanes and rows on the disk.
  package var storageBytes: UInt64 { stores?.storage.fileBytes ?? 0 }
  /// Whether a snapshot is being written.
  package var isWritingSnapshot: Bool { stores?.snapshots.isWriting ?? false }

  /// Adds the swarm's metrics; those of its stores only while it is open.
  package func writeSwarmMetrics(into text: inout MetricsText) {
    text.write(self)
    text.write(counters)
    text.write(machine.gossip.counters)
    guard let stores else { return }
    text.write(stores.storage.statistics)
    text.write(stores.storage.scrubStatistics)
    if let plane = machine.finality { text.write(plane) }
    text.family(
      "swarmoracle_finality_delay_seconds", .histogram,
      "Time from a block's proposal to its finalization on this node.")
    text.histogram(finality.delays)
    text.write(stores.journal.statistics)
    text.write(stores.snapshots)
    text.write(stores.worker)
    text.write(stores.join)
    if let backup { text.write(backup) }
    if let memories {
      text.write(memories.counters)
      text.write(memories.embeddingCounters)
    }
    text.write(memoryStore.statistics)
  }
}

extension SwarmCounters: MetricSource {
  static let metrics: Metrics<SwarmCounters> = [
    "swarmoracle_bundles_refused_total": Metric(
      "Bundles rejected as forged or malformed.", \.bundlesRefused),
    "swarmoracle_pulls_served_total": Metric("Bundle ranges served to peers.", \.pullsServed),
    "swarmoracle_position_requests_total": Metric(
      "Requests to voters with which reads caught up.", \.positionRequests),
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
