internal import ExecutionCore
internal import Primitives
internal import SnapshotCore
internal import SwarmState

/// What became of joining by a snapshot before a node started; nothing for most starts.
struct SnapshotJoin: Sendable {
  /// The height of the snapshot that the node was made from.
  var height: UInt64?
  /// What was counted while it was fetched.
  var counters = SnapshotCounters()
}

extension SnapshotJoin: MetricSource {
  static let metrics: Metrics<SnapshotJoin> = [
    "swarmoracle_snapshot_joined_height": Metric(
      "Height of the snapshot that the node started from; 0 if it started from local data."
    ) { $0.height ?? 0 },
    "swarmoracle_snapshot_parts_fetched_total": Metric(
      "Valid snapshot parts fetched during startup.", \.counters.parts),
    "swarmoracle_snapshot_fetched_bytes_total": Metric(
      "Size of the snapshot parts fetched during startup.", \.counters.bytes),
    "swarmoracle_snapshot_parts_refused_total": Metric(
      "Snapshot parts fetched during startup that did not match their manifest.", \.counters.invalidParts
    ),
    "swarmoracle_snapshot_requests_failed_total": Metric(
      "Snapshot requests during startup that failed, timed out or found nothing.",
      \.counters.failures),
    "swarmoracle_snapshot_liars_total": Metric(
      "Peers banned during startup for sending invalid snapshot data.", \.counters.bannedPeers),
    "swarmoracle_snapshot_restarts_total": Metric(
      "Times the download switched to another snapshot during startup.", \.counters.restarts),
  ]
}

/// What the databases made of a snapshot hold, still in memory: the start that follows need not
/// read them. Each part is to be taken, not copied: it can be as large as the node.
struct SnapshotState {
  var ledger: Ledger?
  var tables: LiveTables?

  /// What a start without a snapshot is given.
  static var none: SnapshotState { SnapshotState() }
}
