internal import Configuration
internal import Glibc
internal import Platform

/// Runs the operator's command that copies archives elsewhere: once per archive, in order, with
/// retries until it succeeds.
///
/// The command runs without a shell, with the archive's path as its argument, and its output goes
/// to the node's log. The file `copied` beside the archives lists those that are done.
final class BackupCopyCommand: Sendable {
  /// A failure to copy an archive.
  struct Failure: Error, CustomStringConvertible {
    let description: String
  }

  /// The time limit per archive.
  static let timeoutSeconds: UInt64 = 3_600
  /// The file that lists the copied archives, one per line.
  static let listFileName = "copied"

  private struct State {
    var isStopped = false
    var hasExited = false
  }

  private let path: String
  private let state = Monitor(State())

  init(_ path: String) { self.path = path }

  /// Kills the running command and prevents further runs.
  func stop() { state.update { $0.isStopped = true } }

  /// Runs the command, in order, for each archive in `names` that has not been copied yet.
  func copy(_ names: [String], in directory: String) throws {
    let listPath = Files.resolve(BackupCopyCommand.listFileName, in: directory)
    let lines = Files.exists(listPath) ? try Files.readText(listPath) : []
    var copied = String(decoding: lines, as: UTF8.self).split(separator: "\n").map(String.init)
    for name in names where !copied.contains(name) && !state.read({ $0.isStopped }) {
      let path = Files.resolve(name, in: directory)
      // It may have been deleted while others were being copied.
      guard Files.exists(path) else { continue }
      try run(with: path)
      // Drop deleted archives from the list.
      copied = copied.filter(names.contains) + [name]
      try Files.replace(listPath, with: Array((copied.joined(separator: "\n") + "\n").utf8))
    }
  }

  /// Runs the command to completion.
  private func run(with argument: String) throws {
    state.update { $0.hasExited = false }
    let process = try ProcessLaunch(
      program: path, arguments: [argument], input: .nothing, output: .inherited,
      errorOutput: .inherited, relation: .group
    ).start()
    let watcher = WorkerThread { [state] in
      // It stays a zombie until it is reaped below, so that its PID cannot be reused.
      var information = siginfo_t()
      while waitid(P_PID, id_t(process), &information, WEXITED | WNOWAIT) != 0 && errno == EINTR {}
      state.update { $0.hasExited = true }
    }
    let isStopped = state.wait(nanoseconds: BackupCopyCommand.timeoutSeconds * 1_000_000_000) {
      state in
      state.hasExited ? false : state.isStopped ? true : nil
    }
    // Kill the whole process group.
    if isStopped != false { kill(-process, SIGKILL) }
    watcher.join()
    var status: Int32 = 0
    while waitpid(process, &status, 0) < 0 && errno == EINTR {}
    guard let isStopped else {
      throw Failure(
        description:
          "\(path) did not finish within \(BackupCopyCommand.timeoutSeconds) s for \(argument)")
    }
    if isStopped { throw Failure(description: "the node is stopping") }
    guard status != 0 else { return }
    let signal = status & 0x7f
    let end = signal == 0 ? "status \(status >> 8 & 0xff)" : "signal \(signal)"
    throw Failure(description: "\(path) exited with \(end) for \(argument)")
  }

}
