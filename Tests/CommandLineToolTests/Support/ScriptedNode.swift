import CommandLineTool
import ProgramTestKit

/// A fake node, with a runner for authenticated commands against it.
final class ScriptedNode {
  let server: FakeServer
  let directory: TestDirectory

  /// Each request as its method and path.
  var calls: [String] { server.requests.map { "\($0.method) \($0.path)" } }

  init(_ handler: @escaping FakeServer.Handler) throws {
    server = try FakeServer(handler)
    directory = try TestDirectory()
    try SecretText.write("so_secret", to: directory.file("token"))
  }

  deinit { server.stop() }

  /// Runs a command line, split at spaces, with `command` after `--`.
  func run(
    _ line: String, command: [String] = []
  ) -> (status: Int32, output: String, errors: String) {
    let transcript = Transcript()
    let arguments =
      line.split(separator: " ").map(String.init)
      + ["--api", server.url, "--token-file", directory.file("token")]
    let status = Tool.standard { _ in 0 }
      .run(arguments + (command.isEmpty ? [] : ["--"] + command), console: transcript.console())
    return (status, transcript.output, transcript.errors)
  }
}
