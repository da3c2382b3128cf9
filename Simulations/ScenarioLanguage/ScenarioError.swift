/// A parse or validation error in a scenario.
package struct ScenarioError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The line, counting from 1; 0 when the scenario as a whole is wrong.
  package let line: Int
  /// The problem and how to fix it.
  package let message: String

  init(_ line: Int, _ message: String) {
    self.line = line
    self.message = message
  }

  package var description: String { line == 0 ? message : "line \(line): \(message)" }
}
