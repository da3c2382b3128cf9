internal import ExecutionCore
internal import Primitives
internal import SnapshotCore
internal import SwarmState

/// The result of joining from a snapshot before startup; empty for most starts.
struct SnapshotJoin: Sendable {
  /// The height of the installed snapshot.
  var height: UInt64?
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
      "Snapshot parts fetched during startup that did not match their manifest.",
      \.counters.invalidParts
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

/// The in-memory content of databases built from a snapshot, which saves startup from reading them.
/// Move the fields out instead of copying them: each can be as large as the node's state.
struct SnapshotState {
  var ledger: Ledger?
  var tables: LiveTables?

  /// The value for a startup without a snapshot.
  static var none: SnapshotState { SnapshotState() }
}
