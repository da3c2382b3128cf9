internal import Platform
internal import JSONText
internal import MemoryStorage
internal import ProgramKit

/// The offline check of a swarm's memory databases, for `verify`, `doctor` and `recover`.
struct MemoryFilesCheck {
  private let directory: String
  private let checks: [MemoryCheck]

  /// Checks the databases in the directory of a swarm; `nil` when it has none.
  init?(swarm: String) {
    let directory = Files.resolve(MemoryFile.directoryName, in: swarm)
    guard Files.isDirectory(directory) else { return nil }
    self.directory = directory
    checks = MemoryFile.allCases.map { MemoryCheck($0, in: directory) }
  }

  /// The problems found, each prefixed with its file name.
  var findings: [String] {
    checks.flatMap { check in check.findings.map { "\(check.file.rawValue): \($0)" } }
  }

  func show(_ console: Console) {
    console.line(console.colored(directory, .bold))
    console.line("  " + checks.map(MemoryFilesCheck.summary).joined(separator: ", "))
    for finding in findings { console.line("  \(console.colored(finding, .red))") }
    console.line(
      findings.isEmpty
        ? console.colored("  valid", .green)
        : console.colored("  \(findings.count) findings", .red))
  }

  var json: JSONValue {
    func count(_ file: MemoryFile) -> Int { checks.first { $0.file == file }?.count ?? 0 }
    return [
      "directory": .string(directory),
      "sound": .bool(findings.isEmpty),
      "texts": .number(count(.texts)),
      "keys": .number(count(.keys)),
      "withoutChecksum": .number(checks.reduce(0) { $0 + $1.uncheckedCount }),
      "findings": .array(findings.map { .string($0) }),
    ]
  }

  /// Both databases with their repair.
  var parts: [StoppedNode.Part] {
    let repair = MemoryRepair(directory: directory)
    return checks.map { check in
      StoppedNode.Part(
        path: check.file.path(in: directory), facts: [MemoryFilesCheck.summary(check)],
        findings: check.findings,
        repair: "set the file aside and keep every intact row; other replicas supply the rest"
      ) {
        try repair.setAside(check.file)
        return try repair.salvage(check.file).map {
          "\($0.keptCount) rows kept, \($0.corruptCount) corrupt; set aside as \($0.path)"
        }
      }
    }
  }

  private static func summary(_ check: MemoryCheck) -> String {
    "\(check.count) \(check.file == .texts ? "texts" : "keys")"
      + (check.uncheckedCount > 0 ? " (\(check.uncheckedCount) without a checksum yet)" : "")
  }
}
