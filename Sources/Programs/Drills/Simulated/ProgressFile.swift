internal import Platform
internal import Primitives
internal import ScenarioLanguage

/// The real file in which a `SimulatedDrill` records its progress for its parent process.
///
/// Writing it takes no virtual time and wakes no thread, so the run is the same without it.
package final class ProgressFile: Sendable {
  private static let name = "progress"
  private static let stepBytesMax = 100
  /// Covers a whole line even if a partial one follows it.
  private static let tailBytes = 512

  private let stream: ByteStream
  private let extent: String
  private let step = Lock("starting the nodes")

  /// Creates the file in the working directory.
  init(_ scenario: Scenario) throws {
    stream = try DiskFile(creating: Self.name).stream
    let procedureCount = scenario.full.procedures.count
    extent =
      procedureCount > 0
      ? "procedures: \(procedureCount)"
      : "duration: \(scenario.duration.nanoseconds / 1_000_000_000) s"
  }

  /// Returns the last complete line of the file in a directory; `nil` before the first.
  package static func lastLine(in directory: String) -> String? {
    // The child may not have created the file yet, or its directory may be gone already.
    guard let tail = try? Files.readEnd("\(directory)/\(name)", limit: tailBytes) else {
      return nil
    }
    let lines = tail.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    return lines.dropLast().last.map { String(decoding: $0, as: UTF8.self) }
  }

  /// Takes a message of the drill as its current step.
  func begin(step message: String) {
    let line = message.utf8.prefix { $0 != UInt8(ascii: "\n") }.prefix(Self.stepBytesMax)
    step.withLock { $0 = String(decoding: line, as: UTF8.self) }
  }

  /// Appends a line. A reader could see a mix of two lines if it were overwritten.
  func record(virtualSeconds: UInt64) {
    let line = "\(virtualSeconds) virtual s (\(extent)), \(step.withLock { $0 })\n"
    // The result does not depend on it.
    try? stream.write(Array(line.utf8))
  }
}
