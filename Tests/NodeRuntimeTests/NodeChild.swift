import Foundation
import Platform
import Testing

/// The built binary as a child process whose log is read line by line.
///
/// The child is stopped when this object is released or the test process crashes.
final class NodeChild: Sendable {
  /// The timeout for one event, such as a log line.
  static let timeoutNanoseconds: UInt64 = 40_000_000_000

  private struct State {
    var lines: [String] = []
    var isLogComplete = false
    /// The exit status or the negated signal. Once it is set, the PID may have been reused.
    var status: Int32?
  }

  let pid: pid_t
  /// Only a node is killed outright: other commands have nodes of their own to stop.
  private let isNode: Bool
  private let state = Monitor(State())

  /// The path of the `swarmoracle` binary, next to the test executable.
  static var program: String {
    let own = (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")) ?? ""
    return URL(fileURLWithPath: own).deletingLastPathComponent().path + "/swarmoracle"
  }

  /// Starts the program, with `variables` added to the environment.
  init(
    _ arguments: [String], variables: [String: String] = [:], descriptorsMax: Int? = nil
  ) throws {
    isNode = arguments.starts(with: ["node", "start"])
    let pipe = Pipe()
    let output = ProcessLaunch.Stream.descriptor(pipe.fileHandleForWriting.fileDescriptor)
    let limit = descriptorsMax.map { ["prlimit", "--nofile=\($0)"] } ?? []
    // The kernel sends the signal when this thread exits, which a synchronous test never outlives.
    var launch = ProcessLaunch(
      program: "setpriv",
      arguments: ["--pdeathsig", isNode ? "KILL" : "TERM"] + limit + [Self.program] + arguments,
      input: .nothing, output: output, errorOutput: output, relation: .session)
    launch.environment = variables
    pid = try launch.start()
    // Neither thread may retain `self`, or `deinit` would wait for the child that it must stop.
    Thread { [state] in Self.read(pipe.fileHandleForReading, into: state) }.start()
    Thread { [state, pid] in Self.reap(pid, into: state) }.start()
    try pipe.fileHandleForWriting.close()
  }

  deinit { stop() }

  /// Waits for the first line that contains all of `parts`; `nil` after an exit or a timeout.
  func line(containing parts: String...) -> String? {
    var (searched, found): (Int, String?) = (0, nil)
    _ = state.wait(nanoseconds: Self.timeoutNanoseconds) { state -> Bool? in
      found = state.lines[searched...].first { parts.allSatisfy($0.contains) }
      searched = state.lines.count
      return found != nil || state.isLogComplete ? true : nil
    }
    return found
  }

  /// All output so far. After the child exits, this includes any output still in the pipe.
  var log: String {
    _ = state.wait(nanoseconds: Self.timeoutNanoseconds) {
      $0.status == nil || $0.isLogComplete ? true : nil
    }
    return state.read { $0.lines.joined(separator: "\n") }
  }

  var isRunning: Bool { state.read { $0.status == nil } }

  /// Sends a signal, unless the child has exited.
  func send(_ signal: Int32) {
    state.read { if $0.status == nil { kill(pid, signal) } }
  }

  /// Returns the exit status, or the negated signal. A timeout fails the test and stops the child.
  @discardableResult
  func waitForExit(
    timeoutSeconds: UInt64 = 300, sourceLocation: SourceLocation = #_sourceLocation
  ) -> Int32 {
    if state.wait(nanoseconds: timeoutSeconds * 1_000_000_000, { $0.status }) == nil {
      Issue.record("no exit within \(timeoutSeconds) s:\n\(log)", sourceLocation: sourceLocation)
      stop()
    }
    return state.wait { $0.status }
  }

  /// Kills the child with SIGKILL to simulate a crash.
  func crash() {
    send(SIGKILL)
    _ = state.wait { $0.status }
  }

  private func stop() {
    if !isNode {
      send(SIGTERM)
      _ = state.wait(nanoseconds: Self.timeoutNanoseconds) { $0.status }
    }
    crash()
  }

  private static func read(_ handle: FileHandle, into state: Monitor<State>) {
    var partialLine: [UInt8] = []
    while case let data = handle.availableData, !data.isEmpty {
      var lines = (partialLine + data).split(separator: 0x0A, omittingEmptySubsequences: false)
      partialLine = Array(lines.removeLast())
      state.update { $0.lines += lines.map { String(decoding: $0, as: UTF8.self) } }
    }
    state.update { $0.isLogComplete = true }
  }

  private static func reap(_ pid: pid_t, into state: Monitor<State>) {
    var info = siginfo_t()
    while waitid(P_PID, id_t(pid), &info, WEXITED | WNOWAIT) != 0 {
      precondition(errno == EINTR, "waitid failed with \(errno)")
    }
    let code = info._sifields._sigchld.si_status
    // The PID is released under the lock, so that `send` cannot hit another process.
    state.update {
      waitpid(pid, nil, 0)
      $0.status = Int(info.si_code) == Int(CLD_EXITED) ? code : -code
    }
  }
}
