package import Journal
package import Primitives

/// The statistics of control storage since it was opened, and the size of its files.
package struct ControlStorageStatistics: Hashable, Sendable {
  package internal(set) var queue = GroupStatistics()
  package internal(set) var syncs = SyncStatistics()
  package internal(set) var logBytes = 0
  package internal(set) var segments = 0
  package internal(set) var snapshotBytes = 0
}

extension ControlStorageStatistics: MetricSource {
  package static let metrics: Metrics<ControlStorageStatistics> = [
    "swarmoracle_control_storage_queued_steps": Metric(
      "Raft storage steps queued for the disk.", \.queue.queuedSteps),
    "swarmoracle_control_storage_queued_bytes": Metric(
      "Size of the queued Raft storage steps.", \.queue.queuedBytes),
    "swarmoracle_control_storage_refusals_total": Metric(
      "Raft storage steps rejected by a full queue. They are retried.", \.queue.refusals),
    "swarmoracle_control_storage_groups_total": Metric(
      "Group commits of Raft storage.", \.queue.groups),
    "swarmoracle_control_storage_steps_total": Metric(
      "Raft storage steps made durable.", \.queue.steps),
    "swarmoracle_control_storage_syncs_total": Metric("Disk syncs of Raft storage.", \.syncs.count),
    "swarmoracle_control_storage_sync_nanoseconds_total": Metric(
      "Total time spent in disk syncs of Raft storage.", \.syncs.nanoseconds),
    "swarmoracle_control_storage_sync_longest_nanoseconds": Metric(
      "Duration of the longest disk sync of Raft storage.", \.syncs.longestNanoseconds),
    "swarmoracle_control_storage_log_bytes": Metric(
      "Size of the Raft log on disk.", \.logBytes),
    "swarmoracle_control_storage_segments": Metric("Segment files of the Raft log.", \.segments),
    "swarmoracle_control_storage_snapshot_bytes": Metric(
      "Size of the stored Raft snapshot.", \.snapshotBytes),
  ]
}
