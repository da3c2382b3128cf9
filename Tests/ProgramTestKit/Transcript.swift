package import ProgramKit
internal import Synchronization

/// Captured console output.
package final class Transcript: Sendable {
  private let captured = Mutex((output: "", errors: ""))

  package init() {}

  /// The text written to stdout.
  package var output: String { captured.withLock { $0.output } }
  /// The text written to stderr.
  package var errors: String { captured.withLock { $0.errors } }

  /// Returns a console whose stdout accepts `writesMax` writes and then fails with errno `fault`,
  /// as on a full disk or a broken pipe.
  package func console(isColored: Bool = false, writesMax: Int = .max, fault: Int32 = 0) -> Console
  {
    let remaining = Mutex(writesMax)
    return Console(
      isColored: isColored,
      output: ResultStream { text in
        let fits = remaining.withLock { remaining in
          defer { remaining -= 1 }
          return remaining > 0
        }
        guard fits else { return fault }
        self.captured.withLock { $0.output += text }
        return 0
      },
      errorOutput: { text in self.captured.withLock { $0.errors += text } })
  }
}
