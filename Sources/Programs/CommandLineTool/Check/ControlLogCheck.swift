internal import ControlStorage
internal import JSONText
internal import ProgramKit
internal import Records

/// The offline check of a node's Raft log.
struct ControlLogCheck {
  /// The directory's name inside a data directory.
  static let name = "control"

  let directory: String
  private let report: ControlStorageReport

  init(_ directory: String) throws {
    self.directory = directory
    report = try ControlStorage.inspect(directory)
  }

  /// Whether a node can start from it.
  var isValid: Bool { report.corruptions.isEmpty }

  func show(_ console: Console) {
    console.line(console.colored(directory, .bold))
    let entries = report.entries.map { "entries \($0.lowerBound) to \($0.upperBound)" }
    let snapshot = report.snapshot.map { "snapshot at \($0.index)" }
    let incarnation = report.raftIncarnation.map { "incarnation \($0)" }
    let parts = [incarnation, "term \(report.hardState.term)", entries, snapshot].compactMap(\.self)
    console.line("  Raft log: " + parts.joined(separator: ", "))
    if let torn = report.tornWrite {
      console.line("  write in progress, or torn by a crash: \(torn)")
    }
    for corruption in report.corruptions {
      console.line("  \(console.colored("\(corruption)", .red))")
    }
    console.line(
      isValid
        ? console.colored("  valid", .green)
        : console.colored("  \(report.corruptions.count) findings", .red))
  }

  var json: JSONValue {
    [
      "directory": .string(directory),
      "sound": .bool(isValid),
      "life": report.raftIncarnation.map { .string("\($0)") } ?? .null,
      "term": .number(report.hardState.term),
      "firstIndex": report.entries.map { .number($0.lowerBound) } ?? .null,
      "lastIndex": report.entries.map { .number($0.upperBound) } ?? .null,
      "snapshotIndex": report.snapshot.map { .number($0.index) } ?? .null,
      "findings": .array(report.corruptions.map { .string("\($0)") }),
    ]
  }
}
