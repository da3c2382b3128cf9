internal import Platform
internal import Configuration
package import Glibc

/// The CPU time and memory of processes.
package enum ProcessUsage {
  /// Returns the user and system CPU time of a process, with clock tick resolution.
  package static func seconds(of process: pid_t) throws -> Double {
    let path = "/proc/\(process)/stat"
    guard let ticks = ticks(inStat: String(decoding: try Files.read(path), as: UTF8.self)) else {
      throw ConfigurationError(source: path, reason: "the CPU time is missing")
    }
    return Double(ticks) / Double(sysconf(Int32(_SC_CLK_TCK)))
  }

  /// Returns the CPU time of a process's live threads, with nanosecond resolution. Exited threads
  /// are excluded.
  package static func runningThreadsSeconds(of process: pid_t) throws -> Double {
    let folder = "/proc/\(process)/task"
    var sum: UInt64 = 0
    for name in try Files.names(in: folder) {
      // A thread may exit after the directory is listed.
      guard let bytes = try? Files.read("\(folder)/\(name)/schedstat") else { continue }
      let text = String(decoding: bytes, as: UTF8.self)
      sum += text.split(separator: " ").first.flatMap { UInt64($0) } ?? 0
    }
    return Double(sum) / 1_000_000_000
  }

  /// Adds up fields 14 and 15 of `/proc/PID/stat`, utime and stime (proc(5)); the command's name
  /// may contain spaces and parentheses.
  package static func ticks(inStat text: String) -> Int? {
    guard let close = text.lastIndex(of: ")") else { return nil }
    let fields = text[text.index(after: close)...].split(separator: " ")
    guard fields.count > 12, let user = Int(fields[11]), let system = Int(fields[12]) else {
      return nil
    }
    return user + system
  }

  /// Returns the total resident memory of the processes. Shared pages, such as those of the binary,
  /// count once (`Pss` in proc(5)).
  package static func residentBytes(of processes: [pid_t]) throws -> Int {
    try processes.reduce(0) { try $0 + number("Pss", in: "/proc/\($1)/smaps_rollup") << 10 }
  }

  /// The anonymous memory that a process has in RAM.
  package static func heapBytes(of process: pid_t) throws -> Int {
    try number("RssAnon", in: "/proc/\(process)/status") << 10
  }

  /// The bytes that a process has passed to `write` and `pwrite`.
  package static func writtenBytes(of process: pid_t) throws -> Int {
    try number("wchar", in: "/proc/\(process)/io")
  }

  /// The bytes that a process has sent to the disk, or dirtied in the page cache. A large folio
  /// counts in full, however little of it is written.
  package static func dirtiedBytes(of process: pid_t) throws -> Int {
    try number("write_bytes", in: "/proc/\(process)/io")
  }

  private static func number(_ name: String, in path: String) throws -> Int {
    let lines = String(decoding: try Files.read(path), as: UTF8.self).split(separator: "\n")
    let fields =
      lines.first { $0.hasPrefix("\(name):") }?.split(whereSeparator: \.isWhitespace) ?? []
    guard fields.count > 1, let number = Int(fields[1]) else {
      throw ConfigurationError(source: path, reason: "\(name) is missing")
    }
    return number
  }
}
