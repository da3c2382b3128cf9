internal import Configuration
internal import Platform
package import Primitives

/// The process's CPU and memory usage, sampled cheaply on demand.
package struct ProcessUsage {
  /// The minimum interval over which CPU usage is averaged.
  private static let window = TimeSpan.seconds(5)

  private var sampledAt = Instant.origin
  private var cpuNanoseconds: UInt64 = 0
  /// The CPU usage at the last sample, in percent of one core.
  package private(set) var cpuPercent: UInt64 = 0

  package init() {}

  /// The resident set size of the process and its anonymous part, in bytes.
  package static var memory: (resident: Int, anonymous: Int)? {
    // Without /proc nothing is known.
    let text = String(decoding: (try? Files.read("/proc/self/statm")) ?? [], as: UTF8.self)
    let bytes = text.split(separator: " ").compactMap { Int($0) }.map { $0 * Environment.pageBytes }
    return bytes.count > 2 ? (bytes[1], bytes[1] - bytes[2]) : nil
  }

  /// The memory that the process could still allocate.
  package static var freeBytes: UInt64 {
    // A sandbox may hide the file.
    let text = String(decoding: (try? Files.read("/proc/meminfo")) ?? [], as: UTF8.self)
    return freeBytes(
      meminfo: text, limitBytes: memoryLimitBytes, residentBytes: UInt64(memory?.resident ?? 0))
  }

  /// Returns what is left of the process's limit, or the host's available memory if `meminfo`, the
  /// text of `/proc/meminfo`, reports less. An unknown figure sets no bound.
  package static func freeBytes(meminfo: String, limitBytes: UInt64, residentBytes: UInt64)
    -> UInt64
  {
    let unusedBytes = limitBytes - min(limitBytes, residentBytes)
    guard let line = meminfo.split(separator: "\n").first(where: { $0.hasPrefix("MemAvailable:") }),
      let kibibytes = line.split(separator: " ").compactMap({ UInt64($0) }).first
    else { return unusedBytes }
    return min(kibibytes << 10, unusedBytes)
  }

  /// The lower of the cgroup's memory limit and the host's RAM.
  package static let memoryLimitBytes: UInt64 = {
    let host = System.processes.memoryBytes
    // Hosts without cgroup v2 set no such limit.
    let groups = (try? Files.read("/proc/self/cgroup")) ?? []
    let cgroupPath = String(decoding: groups, as: UTF8.self).split(separator: "\n")
      .first { $0.hasPrefix("0::/") }?.dropFirst(3)
    guard let cgroupPath,
      let text = try? Files.read("/sys/fs/cgroup\(cgroupPath)/memory.max"),
      // Without a limit the file says `max`.
      let limit = UInt64(String(decoding: text, as: UTF8.self).prefix(while: \.isNumber))
    else { return host }
    return min(host, limit)
  }()

  /// Samples the CPU usage, unless the last sample is more recent than `window`.
  package mutating func sample(at now: Instant) {
    let elapsed = now.since(sampledAt).nanoseconds
    guard elapsed >= ProcessUsage.window.nanoseconds else { return }
    let used = SystemClock.processCPUNanoseconds
    // The first interval starts at boot, so it is meaningless.
    if sampledAt != .origin { cpuPercent = (used - cpuNanoseconds) * 100 / elapsed }
    sampledAt = now
    cpuNanoseconds = used
  }
}
