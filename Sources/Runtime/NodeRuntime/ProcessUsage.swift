internal import Platform
internal import Configuration
internal import Glibc
internal import Primitives

/// What this process takes of its host: looked at when somebody asks, and cheap to look at.
struct ProcessUsage {
  /// The least time over which the processor's load is told.
  private static let window = TimeSpan.seconds(5)

  private var lookedAt = Instant.origin
  private var processorNanoseconds: UInt64 = 0
  /// How many hundredths of one processor were used when last looked.
  private(set) var processorPercent: UInt64 = 0

  /// The resident bytes of the process, and those of them that no file backs.
  static var memory: (resident: Int, anonymous: Int)? {
    // Without /proc nothing is known.
    let text = String(decoding: (try? Files.read("/proc/self/statm")) ?? [], as: UTF8.self)
    let bytes = text.split(separator: " ").compactMap { Int($0) }.map { $0 * Int(getpagesize()) }
    return bytes.count > 2 ? (bytes[1], bytes[1] - bytes[2]) : nil
  }

  /// The memory that the process could still take.
  static var freeBytes: UInt64 {
    // Without /proc nothing is known to be free.
    let text = String(decoding: (try? Files.read("/proc/meminfo")) ?? [], as: UTF8.self)
    let words = text.split(separator: "\n").first { $0.hasPrefix("MemAvailable:") }?.split(
      separator: " ")
    let available = (words?.compactMap { UInt64($0) }.first ?? 0) << 10
    return min(available, memoryLimitBytes - min(memoryLimitBytes, UInt64(memory?.resident ?? 0)))
  }

  /// The memory that it may hold: what its control group allows, or the host has.
  static let memoryLimitBytes: UInt64 = {
    let host = UInt64(max(0, sysconf(Int32(_SC_PHYS_PAGES)) * sysconf(Int32(_SC_PAGESIZE))))
    // Hosts without unified control groups set no such limits.
    let groups = (try? Files.read("/proc/self/cgroup")) ?? []
    let place = String(decoding: groups, as: UTF8.self).split(separator: "\n")
      .first { $0.hasPrefix("0::/") }?.dropFirst(3)
    guard let place,
      let text = try? Files.read("/sys/fs/cgroup\(place)/memory.max"),
      // Without a limit the file says `max`.
      let limit = UInt64(String(decoding: text, as: UTF8.self).prefix(while: \.isNumber))
    else { return host }
    return min(host, limit)
  }()

  /// Looks at the load since the last time, unless that was just now.
  mutating func look(at now: Instant) {
    let elapsed = now.since(lookedAt).nanoseconds
    guard elapsed >= ProcessUsage.window.nanoseconds else { return }
    let used = SystemClock.processCPUNanoseconds
    // Before the first look the time counts from the start of the host, which says nothing.
    if lookedAt != .origin { processorPercent = (used - processorNanoseconds) * 100 / elapsed }
    (lookedAt, processorNanoseconds) = (now, used)
  }
}
