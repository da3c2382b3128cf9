internal import Platform
internal import Glibc
internal import ProgramKit

/// Running this program as an operator would.
extension DrillContext {
  /// The timeout for one command.
  private static let commandMilliseconds = 3_600_000
  private static let outputBytesMax = 65_536

  /// Runs a command that must succeed; returns its standard output.
  @discardableResult
  func command(_ arguments: [String], meanwhile: () throws -> Void = {}) throws -> String {
    let (isSuccess, output, errors) = try execute(arguments, meanwhile: meanwhile)
    guard isSuccess else {
      let name = arguments.prefix(2).joined(separator: " ")
      throw WorkFailure("\(name) failed: \((output + "\n" + errors).suffix(4_096))")
    }
    return output
  }

  /// Starts a command in its own process group, with its output appended to files, and returns its
  /// process ID.
  func launch(_ arguments: [String], program: String? = nil, output: String, errors: String) throws
    -> Int32
  {
    var launch = ProcessLaunch(
      program: program ?? launcher.program, arguments: arguments, input: .nothing,
      output: .appending(output), errorOutput: .appending(errors), relation: .group)
    // The user's defaults are for another cluster.
    for name in ["SWARM", "TOKEN", "SIGNING_KEY"] { launch.environment["SWARMORACLE_" + name] = "" }
    launch.environment["XDG_CONFIG_HOME"] = Files.resolve("config", in: directory)
    return try launch.start()
  }

  /// Runs a command, and returns whether it succeeded and its output without the trailing newline.
  func execute(_ arguments: [String], program: String? = nil, meanwhile: () throws -> Void = {})
    throws -> (
      isSuccess: Bool, output: String, errors: String
    )
  {
    let files = ["command.out", "command.err"].map { Files.resolve($0, in: directory) }
    for file in files where Files.exists(file) { try Files.remove(file) }
    let process = try launch(arguments, program: program, output: files[0], errors: files[1])
    var status: Int32?
    do {
      let name = arguments.prefix(2).joined(separator: " ")
      try signals.wait(for: name, milliseconds: DrillContext.commandMilliseconds) {
        try meanwhile()
        status = System.processes.reap(process, waiting: false)
        return status != nil
      }
    } catch {
      System.processes.send(signal: SIGKILL, to: -process)
      System.processes.reap(process, waiting: true)
      throw error
    }
    let texts = try files.map { file in
      let bytes = try Files.readEnd(file, limit: DrillContext.outputBytesMax)
      return String(decoding: bytes.dropLast(bytes.last == 0x0A ? 1 : 0), as: UTF8.self)
    }
    return (status == 0, texts[0], texts[1])
  }
}
