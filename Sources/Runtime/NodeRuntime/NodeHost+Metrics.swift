internal import CausalClocks
internal import ControlCore
internal import ControlStorage
internal import CoordinatorCore
internal import MembershipCore
internal import NodeCore
internal import Platform
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import ServiceKit
internal import SwarmBackend
internal import SwarmRuntime

extension NodeHost: MetricSource {
  static let metrics: Metrics<NodeHost> = [
    "swarmoracle_disk_full": Metric("Whether the disk is full: 1 or 0.") { $0.isDiskFull ? 1 : 0 },
    "swarmoracle_log_lines_lost_total": Metric("Log lines dropped.") {
      $0.logOutput?.droppedCount ?? 0
    },
    "swarmoracle_loop_turn_longest_nanoseconds": Metric(
      "Duration of the longest event loop iteration.", \.loop.metrics.longestTurnNanoseconds),
    "swarmoracle_control_breaches_total": Metric(
      "Peer messages that violated the Raft protocol.", \.raftViolations),
  ]

  /// Writes the node's metrics. Each metrics table is defined next to the type that it reads.
  func writeMetrics(into text: inout MetricsText) {
    let control = core.control
    text.write(self)
    text.family(
      "swarmoracle_background_hold_longest_seconds", .gauge,
      "Longest time that a background job held a thread or lock that writes need.")
    for job in BackgroundJob.allCases {
      text.sample(millionths: job.longestHoldNanoseconds / 1_000, [("job", job.rawValue)])
    }
    text.write(links.counters)
    text.write(links.transport.counters)
    text.write(control)
    text.write(control.counters)
    text.write(control.state.counts)
    text.write(control.membership.counters)
    text.write(control.coordinator.counters)
    text.write(controlStorage.statistics)
    text.family(
      "swarmoracle_clock_offset_seconds", .gauge,
      "Offset of the host clock from cluster time; positive if the host is ahead.")
    text.sample(thousandths: core.time.hostOffset)
    text.family(
      "swarmoracle_members", .gauge, "Cluster members as seen by this node, by state.")
    for state in MemberState.allCases {
      let count = control.membership.members.count { $0.state == state }
      text.sample(UInt64(count), [("state", "\(state)")])
    }
    text.family(
      "swarmoracle_certificate_expiry_timestamp_seconds", .gauge,
      "Unix time at which the API certificate expires; absent without TLS.")
    if let end = certificate?.expiresMilliseconds { text.sample(end / 1_000) }
    text.write(fleet.protection)
    writeCompatibilityMetrics(into: &text)
  }
}
