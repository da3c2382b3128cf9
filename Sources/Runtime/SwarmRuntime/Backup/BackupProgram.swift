internal import Configuration
internal import Glibc
internal import Platform

/// Gives archives to a program of the operator's, which copies them elsewhere: each once it is
/// there, in their order, and again until the program has taken it.
///
/// The program is started without a shell, with the path of one archive; what it prints goes where
/// the node's log goes. Which archives it has taken stands beside them in `copied`.
final class BackupProgram: Sendable {
  /// Why an archive was not taken.
  struct Failure: Error, CustomStringConvertible {
    let description: String
  }

  /// For how long the program may run for one archive.
  static let secondsMax: UInt64 = 3_600
  /// The list of what was taken, one name a line.
  static let bookName = "copied"

  private struct State {
    var isStopped = false
    var hasEnded = false
  }

  private let path: String
  private let state = Monitor(State())

  init(_ path: String) { self.path = path }

  /// Ends what is under way, and lets nothing more begin.
  func stop() { state.update { $0.isStopped = true } }

  /// Gives the program all archives of a directory that it has not taken yet, in this order.
  func take(_ names: [String], in directory: String) throws {
    let book = Files.resolve(BackupProgram.bookName, in: directory)
    let lines = Files.exists(book) ? try Files.readText(book) : []
    var taken = String(decoding: lines, as: UTF8.self).split(separator: "\n").map(String.init)
    for name in names where !taken.contains(name) && !state.read({ $0.isStopped }) {
      let path = Files.resolve(name, in: directory)
      // It may have become obsolete while others were taken.
      guard Files.exists(path) else { continue }
      try run(with: path)
      // What is gone need not be remembered.
      taken = taken.filter(names.contains) + [name]
      try Files.replace(book, with: Array((taken.joined(separator: "\n") + "\n").utf8))
    }
  }

  /// Runs the program to its end.
  private func run(with argument: String) throws {
    state.update { $0.hasEnded = false }
    let process = try ProcessLaunch(
      program: path, arguments: [argument], input: .nothing, output: .inherited,
      errorOutput: .inherited, relation: .group
    ).start()
    let watcher = WorkerThread { [state] in
      // It stays a zombie until it is reaped below, so that its number is nobody else's.
      var information = siginfo_t()
      while waitid(P_PID, id_t(process), &information, WEXITED | WNOWAIT) != 0 && errno == EINTR {}
      state.update { $0.hasEnded = true }
    }
    let isStopped = state.wait(nanoseconds: BackupProgram.secondsMax * 1_000_000_000) { state in
      state.hasEnded ? false : state.isStopped ? true : nil
    }
    // Those whom it has started, too.
    if isStopped != false { kill(-process, SIGKILL) }
    watcher.join()
    var status: Int32 = 0
    while waitpid(process, &status, 0) < 0 && errno == EINTR {}
    guard let isStopped else {
      throw Failure(
        description: "\(path) did not finish within \(BackupProgram.secondsMax) s for \(argument)")
    }
    if isStopped { throw Failure(description: "the node is stopping") }
    guard status != 0 else { return }
    let signal = status & 0x7f
    let end = signal == 0 ? "status \(status >> 8 & 0xff)" : "signal \(signal)"
    throw Failure(description: "\(path) exited with \(end) for \(argument)")
  }

}
