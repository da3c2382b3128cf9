internal import Platform
internal import Configuration
internal import Glibc
package import JSONText

/// A command's output streams: results go to stdout, messages to stderr.
///
/// Write errors on results are not ignored: later writes are dropped, and ``Tool`` reports the
/// error and exits with status 1. Commands with long output call ``checkWritten()`` periodically.
package struct Console: Sendable {
  /// Whether results may be colored: stdout is a terminal and color is not disabled.
  package let isColored: Bool
  /// Whether results go to a terminal.
  package let isTerminal: Bool
  private let output: ResultStream
  private let errorOutput: @Sendable (String) -> Void

  package init(
    isTerminal: Bool = false, isColored: Bool = false, output: ResultStream,
    errorOutput: @escaping @Sendable (String) -> Void
  ) {
    self.isTerminal = isTerminal
    self.isColored = isColored
    self.output = output
    self.errorOutput = errorOutput
  }

  /// Returns the process's standard streams. Honors `NO_COLOR` (no-color.org) and `TERM=dumb`.
  package static func standard() -> Console {
    // A file opened later would reuse a closed stream's descriptor, and receive its output.
    for stream in STDIN_FILENO...STDERR_FILENO where fcntl(stream, F_GETFD) < 0 {
      _ = open("/dev/null", stream == STDERR_FILENO ? O_WRONLY : O_RDONLY)
    }
    let isTerminal = isatty(STDOUT_FILENO) == 1
    let isPlain = Environment.value("NO_COLOR") != nil || Environment.value("TERM") == "dumb"
    return Console(
      isTerminal: isTerminal, isColored: isTerminal && !isPlain,
      output: .descriptor(STDOUT_FILENO),
      // A write error on stderr cannot be reported anywhere.
      errorOutput: { _ = ResultStream.send(Array($0.utf8), to: STDERR_FILENO) })
  }

  /// A copy with color disabled.
  package var withoutColor: Console {
    Console(isTerminal: isTerminal, isColored: false, output: output, errorOutput: errorOutput)
  }

  /// Writes results as they are, except that bidirectional controls are escaped.
  package func write(_ text: String) {
    output.write(Array(BidirectionalControls.escaped(text).utf8))
  }

  /// Writes bytes unchanged.
  package func write(bytes: [UInt8]) { output.write(bytes) }

  /// Writes results as pretty-printed JSON.
  package func write(_ json: JSONValue) {
    write(String(decoding: JSONLayout.bytes(json), as: UTF8.self))
  }

  /// Writes a report in the requested output format; JSON is written on one line.
  package func write(_ arguments: ArgumentList, _ json: JSONValue, _ text: String) {
    write(arguments.wantsJSON ? String(decoding: json.compact, as: UTF8.self) + "\n" : text)
  }

  /// Throws when results could not be written.
  package func checkWritten() throws(OutputError) { try output.checkWritten() }

  /// Throws if results could not be written, or if the next write is certain to fail.
  package func checkWritable() throws(OutputError) { try output.checkWritable() }

  /// Waits until the results so far have left a pipe or are on disk, and throws if they never will.
  package func waitUntilDelivered() throws(OutputError) { try output.waitUntilDelivered() }

  /// Asks a question to which the default answer is no; `nil` unless the user is at a terminal.
  package func ask(_ question: String) -> Bool? {
    guard isTerminal, isatty(STDIN_FILENO) == 1 else { return nil }
    errorOutput(BidirectionalControls.escaped(question) + " [y/N] ")
    return ["y", "yes"].contains(readLine()?.lowercased())
  }

  /// Writes one line of results.
  package func line(_ text: String = "") { write(text + "\n") }

  /// Writes one line to stderr.
  package func error(_ text: String) { errorOutput(BidirectionalControls.escaped(text) + "\n") }

  /// Returns the text in a color, if color is enabled.
  package func colored(_ text: String, _ color: Color) -> String {
    isColored ? "\u{1B}[\(color.rawValue)m\(text)\u{1B}[0m" : text
  }

  /// The colors in use, by ANSI SGR code.
  package enum Color: Int, Sendable {
    /// An error.
    case red = 31
    /// A success.
    case green = 32
    /// A warning.
    case yellow = 33
    /// A heading.
    case bold = 1
  }
}
