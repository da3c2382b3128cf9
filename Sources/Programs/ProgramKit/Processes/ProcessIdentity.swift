internal import Platform
internal import Configuration
package import Glibc

/// The identity of a process: its PID and start time.
///
/// The kernel reuses PIDs; the pair distinguishes a process from a later one with the same PID.
package struct ProcessIdentity: Hashable, Sendable {
  package let pid: pid_t
  /// The start time, in clock ticks since boot (field 22 of `/proc/PID/stat`).
  package let startTicks: Int64

  package init(pid: pid_t, startTicks: Int64) {
    self.pid = pid
    self.startTicks = startTicks
  }

  /// Identifies the process that currently has `pid`; `nil` if there is none.
  package init?(current pid: pid_t) {
    guard let entry = ProcessIdentity.entry(pid) else { return nil }
    self.init(pid: pid, startTicks: entry.startTicks)
  }

  /// Whether this same process still exists and is not a zombie.
  package var isAlive: Bool {
    guard let entry = ProcessIdentity.entry(pid) else { return false }
    return entry.startTicks == startTicks && !entry.hasExited
  }

  /// Whether the process runs the node in `directory`, judged by its working directory or `--dir`.
  ///
  /// The working directory matches even after a rename, but only the process's user and root can
  /// read it.
  package func runs(in directory: String) -> Bool {
    let procPath = "/proc/\(pid)"
    if Files.areSame("\(procPath)/cwd", directory) { return true }
    guard let argument = ProcessIdentity.directory(passedTo: "\(pid)") else { return false }
    return Files.areSame(Files.resolve(argument, in: "\(procPath)/cwd"), directory)
  }

  /// Returns the PIDs whose `--dir` is the absolute path of a node in a cluster's directory.
  package static func nodes(of directory: String) -> [String] {
    // Without /proc the result is empty.
    let pids = ((try? Files.names(in: "/proc")) ?? []).filter { $0.allSatisfy(\.isNumber) }
    return pids.filter { self.directory(passedTo: $0)?.hasPrefix("\(directory)/node-") ?? false }
  }

  /// The process and all its descendants, parents first.
  package var tree: [ProcessIdentity] {
    guard isAlive else { return [] }
    var children: [pid_t: [pid_t]] = [:]
    // Without /proc no children are found, and an exited process has no file.
    for other in ((try? Files.names(in: "/proc")) ?? []).compactMap({ pid_t($0) }) {
      let text = String(decoding: (try? Files.read("/proc/\(other)/stat")) ?? [], as: UTF8.self)
      let fields = text.split(separator: ")").last?.split(separator: " ") ?? []
      if fields.count > 1, let parent = pid_t(fields[1]) {
        children[parent, default: []].append(other)
      }
    }
    var processes = [self]
    var next = 0
    while next < processes.count {
      let pids = children.removeValue(forKey: processes[next].pid) ?? []
      processes += pids.compactMap { ProcessIdentity(current: $0) }
      next += 1
    }
    return processes
  }

  /// The value of `--dir` on a process's command line.
  private static func directory(passedTo pid: String) -> String? {
    // A process that is gone has no file.
    let arguments = ((try? Files.read("/proc/\(pid)/cmdline")) ?? []).split(separator: 0)
      .map { String(decoding: $0, as: UTF8.self) }
    guard let option = arguments.firstIndex(of: "--dir"), option + 1 < arguments.count else {
      return nil
    }
    return arguments[option + 1]
  }

  /// Sends a signal, unless the process has ended; returns whether it was sent.
  @discardableResult package func send(_ signal: Int32) -> Bool {
    isAlive && System.processes.send(signal: signal, to: pid) == 0
  }

  /// Whether the process runs, and this one may send it signals.
  var canBeSignaled: Bool { isAlive && System.processes.send(signal: 0, to: pid) != EPERM }

  /// Waits at most `milliseconds` for the process to exit, and returns whether it has.
  ///
  /// Polls every few milliseconds, because only children can be waited for. An exited child is
  /// reaped.
  package func waitForExit(milliseconds: Int) -> Bool {
    var backoff = Backoff(milliseconds: milliseconds)
    while isAlive {
      guard backoff.wait() else { return false }
    }
    // 0 would mean any child.
    if pid > 0 { System.processes.reap(pid, waiting: false) }
    return true
  }

  private static func entry(_ pid: pid_t) -> (hasExited: Bool, startTicks: Int64)? {
    // A process that is gone has no file.
    guard let bytes = try? Files.read("/proc/\(pid)/stat") else { return nil }
    return parse(String(decoding: bytes, as: UTF8.self))
  }

  /// Reads whether a process has ended, and when it started; the command's name may hold spaces and
  /// parentheses.
  ///
  /// A process that was killed counts as ended only when its last thread has: until then it keeps
  /// its files and ports, which takes a while when a thread waits for the disk.
  package static func parse(_ text: String) -> (hasExited: Bool, startTicks: Int64)? {
    guard let close = text.lastIndex(of: ")") else { return nil }
    let fields = text[text.index(after: close)...].split(separator: " ")
    guard fields.count > 19, let threads = Int(fields[17]), let ticks = Int64(fields[19]) else {
      return nil
    }
    return (["Z", "X"].contains(fields[0]) && threads <= 1, ticks)
  }
}
