internal import Platform
internal import Configuration
internal import Glibc
package import JSONText

/// Where a verb writes: results to the standard output, messages to the standard error.
///
/// Results that cannot be written are not passed over: nothing more is written after them, ``Tool``
/// says so and ends with status 1, and who has much to write asks ``checkWritten()`` in between.
package struct Console: Sendable {
  /// Whether results may carry colours: the output is a terminal and nobody objects.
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

  /// The process's own output; `NO_COLOR` (no-color.org) and `TERM=dumb` are obeyed.
  package static func standard() -> Console {
    // A file opened later would take the place of a stream that was closed, and get its text.
    for stream in STDIN_FILENO...STDERR_FILENO where fcntl(stream, F_GETFD) < 0 {
      _ = open("/dev/null", stream == STDERR_FILENO ? O_WRONLY : O_RDONLY)
    }
    let isTerminal = isatty(STDOUT_FILENO) == 1
    let isPlain = Environment.value("NO_COLOR") != nil || Environment.value("TERM") == "dumb"
    return Console(
      isTerminal: isTerminal, isColored: isTerminal && !isPlain,
      output: .descriptor(STDOUT_FILENO),
      // Nobody is left to be told of messages that cannot be written.
      errorOutput: { _ = ResultStream.send(Array($0.utf8), to: STDERR_FILENO) })
  }

  /// The same console without colours.
  package var withoutColor: Console {
    Console(isTerminal: isTerminal, isColored: false, output: output, errorOutput: errorOutput)
  }

  /// Writes results as they are, except that bidirectional controls are escaped.
  package func write(_ text: String) {
    output.write(Array(BidirectionalControls.escaped(text).utf8))
  }

  /// Writes bytes unchanged.
  package func write(bytes: [UInt8]) { output.write(bytes) }

  /// Writes results as JSON, laid out for people too.
  package func write(_ json: JSONValue) {
    write(String(decoding: JSONLayout.bytes(json), as: UTF8.self))
  }

  /// Writes a report as the command line wants it: programs get theirs on one line.
  package func write(_ arguments: ArgumentList, _ json: JSONValue, _ text: String) {
    write(arguments.wantsJSON ? String(decoding: json.compact, as: UTF8.self) + "\n" : text)
  }

  /// Throws when results could not be written.
  package func checkWritten() throws(OutputError) { try output.checkWritten() }

  /// Throws when results could not be written, or one more surely cannot be.
  package func expectRoom() throws(OutputError) { try output.expectRoom() }

  /// Writes one line of results.
  package func line(_ text: String = "") { write(text + "\n") }

  /// Writes one line to people.
  package func error(_ text: String) { errorOutput(BidirectionalControls.escaped(text) + "\n") }

  /// The text in a colour, where colours are wanted.
  package func colored(_ text: String, _ color: Color) -> String {
    isColored ? "\u{1B}[\(color.rawValue)m\(text)\u{1B}[0m" : text
  }

  /// The colours in use, by their number in the terminal's set.
  package enum Color: Int, Sendable {
    /// Something is wrong.
    case red = 31
    /// Something is as it should be.
    case green = 32
    /// Something needs a look.
    case yellow = 33
    /// A heading.
    case bold = 1
  }
}
