internal import ControlCore
package import Primitives
internal import RaftCore

extension ControlPlane: MetricSource {
  package static let metrics: Metrics<ControlPlane> = [
    "swarmoracle_is_leader": Metric("Whether this node is the Raft leader: 1 or 0.") {
      $0.raft.isLeader ? 1 : 0
    },
    "swarmoracle_leader_known": Metric("Whether this node knows the Raft leader: 1 or 0.") {
      $0.leaderNode == nil ? 0 : 1
    },
    "swarmoracle_control_term": Metric("Current Raft term.", \.raft.term),
    "swarmoracle_control_commit_index": Metric(
      "Index of the last committed Raft log entry.", \.raft.commit),
    "swarmoracle_control_applied_index": Metric(
      "Index of the last applied Raft log entry.", \.raft.applied),
    "swarmoracle_control_revision": Metric(
      "Current revision of the control plane.", \.state.revision),
  ]
}

/// The control plane's counters since startup, for metrics.
package struct ControlPlaneCounters: Hashable, Sendable {
  package var submitted: UInt64 = 0
  package var resent: UInt64 = 0
  package var forwarded: UInt64 = 0
  package var forwardsRefused: UInt64 = 0
  package var unknown: UInt64 = 0
  package var unavailable: UInt64 = 0
  package var overloaded: UInt64 = 0
  package var applied: UInt64 = 0
  package var malformed: UInt64 = 0
  /// Messages addressed to another incarnation of this node, or received before the handshake.
  package var misdirected: UInt64 = 0
  package var leasesExpired: UInt64 = 0
  package var reconfigurations: UInt64 = 0
  package var diskHandovers: UInt64 = 0
  package var sessionsReopened: UInt64 = 0

  package init() {}
}

extension ControlPlaneCounters: MetricSource {
  package static let metrics: Metrics<ControlPlaneCounters> = [
    "swarmoracle_control_entries_applied_total": Metric(
      "Raft log entries applied.", \.applied),
    "swarmoracle_control_entries_malformed_total": Metric(
      "Committed Raft log entries that are not valid commands.", \.malformed),
    "swarmoracle_control_reconfigurations_total": Metric(
      "Raft configuration changes started by this node as leader.", \.reconfigurations),
    "swarmoracle_control_leases_expired_total": Metric(
      "Leases expired by this node as leader.", \.leasesExpired),
    "swarmoracle_control_disk_handovers_total": Metric(
      "Leadership transfers caused by a stalled disk on this node.",
      \.diskHandovers),
    "swarmoracle_control_commands_submitted_total": Metric(
      "Control plane commands submitted on this node.", \.submitted),
    "swarmoracle_control_commands_resent_total": Metric(
      "Commands retried because the leader was lost or did not respond.", \.resent),
    "swarmoracle_control_commands_forwarded_total": Metric(
      "Commands forwarded to this node by other nodes.", \.forwarded),
    "swarmoracle_control_forwards_refused_total": Metric(
      "Forwarded commands rejected.", \.forwardsRefused),
    "swarmoracle_control_commands_unknown_total": Metric(
      "Commands that timed out with an unknown outcome.", \.unknown),
    "swarmoracle_control_requests_unavailable_total": Metric(
      "Commands and queries that no leader accepted in time.", \.unavailable),
    "swarmoracle_control_requests_overloaded_total": Metric(
      "Control plane requests rejected because too many were pending.", \.overloaded),
    "swarmoracle_control_sessions_reopened_total": Metric(
      "Control plane sessions opened after the first.", \.sessionsReopened),
    "swarmoracle_control_messages_misdirected_total": Metric(
      "Raft messages addressed to another incarnation, or received before the handshake.",
      \.misdirected),
  ]
}
