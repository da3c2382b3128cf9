import Foundation
import Synchronization

/// The built program as a child process whose log is read line by line.
///
/// Safe: `process` is only asked for what its documentation lets any thread ask, and everything
/// that changes is inside a lock.
final class NodeChild: @unchecked Sendable {
  /// After this long without the awaited event a test has failed, in seconds.
  static let patience: TimeInterval = 40

  private let process = Process()
  private let condition = NSCondition()
  private var lines: [String] = []
  private var hasEnded = false
  /// The exit status or the negated signal, once the kernel has reported it.
  private let exitStatus = Mutex<Int32?>(nil)
  private var status: Int32? { exitStatus.withLock { $0 } }

  /// The program beside the tests' own.
  static var program: String {
    let own = (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")) ?? ""
    return URL(fileURLWithPath: own).deletingLastPathComponent().path + "/swarmoracle"
  }

  /// Starts the program, with `variables` beside those of this process; it may open no more than
  /// some files and connections.
  init(
    _ arguments: [String], variables: [String: String] = [:], descriptorsMax: Int? = nil
  ) throws {
    let output = Pipe()
    if let descriptorsMax {
      process.executableURL = URL(fileURLWithPath: "/bin/sh")
      process.arguments =
        ["-c", "ulimit -n \(descriptorsMax) && exec \"$0\" \"$@\"", NodeChild.program] + arguments
    } else {
      process.executableURL = URL(fileURLWithPath: NodeChild.program)
      process.arguments = arguments
    }
    process.environment = ProcessInfo.processInfo.environment.merging(variables) { $1 }
    process.standardInput = FileHandle.nullDevice
    process.standardOutput = output
    process.standardError = output
    try process.run()
    // Ours of the write end is closed here, so that reading ends with the child.
    try output.fileHandleForWriting.close()
    let thread = Thread { [self] in read(output.fileHandleForReading) }
    thread.start()
  }

  deinit {
    if isRunning { Glibc.kill(process.processIdentifier, SIGKILL) }
  }

  private func read(_ handle: FileHandle) {
    var rest: [UInt8] = []
    while true {
      let data = handle.availableData
      condition.lock()
      rest += data
      while let end = rest.firstIndex(of: 0x0A) {
        lines.append(String(decoding: rest[..<end], as: UTF8.self))
        rest.removeFirst(end + 1)
      }
      hasEnded = data.isEmpty
      condition.broadcast()
      condition.unlock()
      if data.isEmpty { return }
    }
  }

  /// The first line that contains every one of `parts`, waiting until there is one; `nil` when the
  /// program ends or patience does before.
  func line(containing parts: String...) -> String? {
    let deadline = Date(timeIntervalSinceNow: NodeChild.patience)
    condition.lock()
    defer { condition.unlock() }
    while true {
      if let line = lines.first(where: { line in parts.allSatisfy(line.contains) }) { return line }
      if hasEnded || !condition.wait(until: deadline) { return nil }
    }
  }

  /// Everything written so far; after the program's end, including what is still in the pipe.
  var log: String {
    let deadline = Date(timeIntervalSinceNow: status == nil ? 0 : NodeChild.patience)
    condition.lock()
    defer { condition.unlock() }
    while !hasEnded, condition.wait(until: deadline) {}
    return lines.joined(separator: "\n")
  }

  var isRunning: Bool { status == nil && process.isRunning }

  /// Sends a signal.
  func send(_ signal: Int32) { Glibc.kill(process.processIdentifier, signal) }

  /// Waits for the end and returns the exit status, or the negated signal.
  @discardableResult
  func waitForEnd() -> Int32 {
    // Foundation reaps all children on one thread, which blocks on a node that has restarted itself
    // for a repair until that node ends. So the kernel is asked first, without reaping.
    var info = siginfo_t()
    while status == nil {
      if waitid(P_PID, id_t(process.processIdentifier), &info, WEXITED | WNOWAIT) == 0 {
        let code = info._sifields._sigchld.si_status
        let isExit = Int(info.si_code) == Int(CLD_EXITED)
        exitStatus.withLock { $0 = isExit ? code : -code }
      } else if errno != EINTR {
        break
      }
    }
    if let status { return status }
    // Foundation was first. `log` waits for the rest of the output only once the status is set.
    process.waitUntilExit()
    let code = process.terminationStatus * (process.terminationReason == .exit ? 1 : -1)
    exitStatus.withLock { $0 = code }
    return code
  }

  /// Kills it as a crash of the host would.
  func crash() {
    send(SIGKILL)
    waitForEnd()
  }
}
