internal import Platform
internal import Configuration
package import Glibc

/// A process for as long as it lives: its number and when it started.
///
/// The kernel gives numbers out again; the pair tells a process from a later one with its number.
package struct ProcessIdentity: Hashable, Sendable {
  /// The process's number.
  package let number: pid_t
  /// When it started, in clock ticks since boot (field 22 of `/proc/PID/stat`).
  package let startTicks: Int64

  package init(number: pid_t, startTicks: Int64) {
    self.number = number
    self.startTicks = startTicks
  }

  /// Names the process that has `number` at this moment; `nil` when there is none.
  package init?(current number: pid_t) {
    guard let entry = ProcessIdentity.entry(number) else { return nil }
    self.init(number: number, startTicks: entry.startTicks)
  }

  /// Whether the process runs: it exists, is the same, and has not ended unreaped.
  package var isAlive: Bool {
    guard let entry = ProcessIdentity.entry(number) else { return false }
    return entry.startTicks == startTicks && !entry.hasEnded
  }

  /// Whether the process runs the node of a directory: it works there, or was told to by `--dir`.
  ///
  /// Where it works tells also when the directory has another name by now, but only to the
  /// process's own user and root.
  package func runs(in directory: String) -> Bool {
    let place = "/proc/\(number)"
    if Files.areSame("\(place)/cwd", directory) { return true }
    guard let told = ProcessIdentity.directory(toldTo: "\(number)") else { return false }
    return Files.areSame(Files.resolve(told, in: "\(place)/cwd"), directory)
  }

  /// The processes that were told to run a node of a cluster's directory, by its whole path.
  package static func nodes(of directory: String) -> [String] {
    // Without /proc nobody is found.
    let numbers = ((try? Files.names(in: "/proc")) ?? []).filter { $0.allSatisfy(\.isNumber) }
    return numbers.filter { self.directory(toldTo: $0)?.hasPrefix("\(directory)/node-") ?? false }
  }

  /// The process and all its descendants, parents first.
  package var tree: [ProcessIdentity] {
    guard isAlive else { return [] }
    var children: [pid_t: [pid_t]] = [:]
    // Without /proc nobody is found, and a process that is gone has no file.
    for other in ((try? Files.names(in: "/proc")) ?? []).compactMap({ pid_t($0) }) {
      let text = String(decoding: (try? Files.read("/proc/\(other)/stat")) ?? [], as: UTF8.self)
      let fields = text.split(separator: ")").last?.split(separator: " ") ?? []
      if fields.count > 1, let parent = pid_t(fields[1]) {
        children[parent, default: []].append(other)
      }
    }
    var (found, next) = ([self], 0)
    while next < found.count {
      let numbers = children.removeValue(forKey: found[next].number) ?? []
      found += numbers.compactMap { ProcessIdentity(current: $0) }
      next += 1
    }
    return found
  }

  /// The value of `--dir` on a process's command line.
  private static func directory(toldTo number: String) -> String? {
    // A process that is gone has no file.
    let words = ((try? Files.read("/proc/\(number)/cmdline")) ?? []).split(separator: 0)
      .map { String(decoding: $0, as: UTF8.self) }
    guard let option = words.firstIndex(of: "--dir"), option + 1 < words.count else { return nil }
    return words[option + 1]
  }

  /// Sends a signal, unless the process has ended; returns whether it was sent.
  @discardableResult package func send(_ signal: Int32) -> Bool {
    isAlive && kill(number, signal) == 0
  }

  /// Whether the process runs, and this one may send it signals.
  var obeys: Bool { isAlive && (kill(number, 0) == 0 || errno != EPERM) }

  /// Waits until the process has ended, for at most `milliseconds`; returns whether it has.
  ///
  /// Processes that are not our children can only be looked at, so this looks every few
  /// milliseconds. Children that have ended are reaped.
  package func waitForEnd(milliseconds: Int) -> Bool {
    var backoff = Backoff(milliseconds: milliseconds)
    while isAlive {
      guard backoff.wait() else { return false }
    }
    // 0 would mean any child.
    if number > 0 { waitpid(number, nil, WNOHANG) }
    return true
  }

  private static func entry(_ number: pid_t) -> (hasEnded: Bool, startTicks: Int64)? {
    // A process that is gone has no file.
    guard let bytes = try? Files.read("/proc/\(number)/stat") else { return nil }
    return parse(String(decoding: bytes, as: UTF8.self))
  }

  /// Reads whether a process has ended, and when it started; the command's name may hold spaces and
  /// parentheses.
  ///
  /// A process that was killed counts as ended only when its last thread has: until then it keeps
  /// its files and ports, which takes a while when a thread waits for the disk.
  package static func parse(_ text: String) -> (hasEnded: Bool, startTicks: Int64)? {
    guard let close = text.lastIndex(of: ")") else { return nil }
    let fields = text[text.index(after: close)...].split(separator: " ")
    guard fields.count > 19, let threads = Int(fields[17]), let ticks = Int64(fields[19]) else {
      return nil
    }
    return (["Z", "X"].contains(fields[0]) && threads <= 1, ticks)
  }
}
