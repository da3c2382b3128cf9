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

  private let path: String
  private let isStopped = Monitor(false)

  init(_ path: String) { self.path = path }

  /// Kills the running command and prevents further runs.
  func stop() { isStopped.update { $0 = true } }

  /// Runs the command, in order, for each archive in `names` that has not been copied yet.
  func copy(_ names: [String], in directory: String) throws {
    let listPath = Files.resolve(BackupCopyCommand.listFileName, in: directory)
    let lines = Files.exists(listPath) ? try Files.readText(listPath) : []
    var copied = String(decoding: lines, as: UTF8.self).split(separator: "\n").map(String.init)
    for name in names where !copied.contains(name) && !isStopped.read({ $0 }) {
      let path = Files.resolve(name, in: directory)
      // It may have been deleted while others were being copied.
      guard Files.exists(path) else { continue }
      try run(with: path)
      // Drop deleted archives from the list.
      copied = copied.filter(names.contains) + [name]
      try Files.replace(listPath, with: Array((copied.joined(separator: "\n") + "\n").utf8))
    }
  }

  /// Returns the command's wait status. Kills its process group at the timeout or at shutdown.
  private func wait(for process: Int32, copying archive: String) throws -> Int32 {
    let deadline = SystemClock.nanoseconds + Self.timeoutSeconds * 1_000_000_000
    while SystemClock.nanoseconds < deadline,
      isStopped.wait(nanoseconds: 20_000_000, { $0 ? true : nil }) == nil
    {
      if let status = System.processes.reap(process, waiting: false) { return status }
    }
    System.processes.send(signal: SIGKILL, to: -process)
    System.processes.reap(process, waiting: true)
    if isStopped.read({ $0 }) { throw Failure(description: "the node is stopping") }
    throw Failure(
      description: "\(path) did not finish within \(Self.timeoutSeconds) s for \(archive)")
  }

  /// Runs the command to completion.
  private func run(with argument: String) throws {
    let process = try ProcessLaunch(
      program: path, arguments: [argument], input: .nothing, output: .inherited,
      errorOutput: .inherited, relation: .group
    ).start()
    let status = try wait(for: process, copying: argument)
    guard status != 0 else { return }
    let signal = status & 0x7f
    let end = signal == 0 ? "status \(status >> 8 & 0xff)" : "signal \(signal)"
    throw Failure(description: "\(path) exited with \(end) for \(argument)")
  }

}
