import CommandLineTool
import ProgramTestKit

extension Tool {
  /// Runs a command line and returns its exit status, stdout and stderr.
  func transcript(_ arguments: String...) -> (status: Int32, output: String, errors: String) {
    let transcript = Transcript()
    let status = run(arguments, console: transcript.console())
    return (status, transcript.output, transcript.errors)
  }
}
