internal import CoreKit
internal import ExecutionCore
internal import Platform
internal import Primitives
internal import ServiceKit
internal import SwarmRuntime
internal import SwarmState

/// Process usage and other metrics under externally defined names; see `CompatibilityMetrics`.
extension NodeHost {
  func writeCompatibilityMetrics(into text: inout MetricsText) {
    usage.sample(at: moment.instant)
    let memory = UInt64(ProcessUsage.memory?.resident ?? 0)
    text.family("process_cpu_seconds_total", .counter, "CPU time used by the node.")
    text.sample(millionths: SystemClock.processCPUNanoseconds / 1_000)
    let gauges: [(name: String, help: String, value: UInt64)] = [
      ("process_resident_memory_bytes", "Resident memory of the node.", memory),
      ("aragora_memory_bytes", "Resident memory of the node.", memory),
      (
        "aragora_memory_limit_bytes", "Memory limit of the node's cgroup, or the host's RAM.",
        ProcessUsage.memoryLimitBytes
      ),
      (
        "aragora_cpu_usage", "CPU usage of the node, in percent of one core.",
        usage.cpuPercent
      ),
      (
        "aragora_db_connections", "Database reads that are running or queued.",
        UInt64(main.pendingReads)
      ),
      (
        "aragora_active_debates", "Questions in debate or about to reveal their answers.",
        UInt64(main.finalSummary.questions.inProgress.count)
      ),
    ]
    for gauge in gauges {
      text.family(gauge.name, .gauge, gauge.help)
      text.sample(gauge.value)
    }
  }
}
