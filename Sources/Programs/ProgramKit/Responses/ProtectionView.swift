package import JSONText

/// A swarm's protection, from the field `protection` of a node's status or a swarm's health. Its
/// texts are safe to print.
package struct ProtectionView: ResponseDecodable, Sendable {
  /// The number of nodes that may fail before a consistency level is unavailable.
  private struct Tolerance: ResponseDecodable {
    let level: String
    /// Negative if the level is unavailable.
    let actual: Int64
    let intended: Int64

    init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      level = try decoder.field("level")
      actual = try decoder.field("actual")
      intended = try decoder.field("intended")
    }

    var text: String {
      if actual < 0 { return "\(level) unavailable" }
      return actual < intended ? "\(level) \(actual) of \(intended)" : "\(level) \(actual)"
    }
  }

  /// The response, for output.
  package let json: JSONValue
  package let name: String
  /// Faults that need an operator.
  package let problems: [String]
  /// The reasons why fewer nodes may fail than intended.
  package let warnings: [String]
  private let tolerances: [Tolerance]
  /// The age of the last good scheduled backup at any host.
  package let backupAgeSeconds: Int64?

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    json = decoder.json
    name = ScreenText.sanitized(try decoder.field("swarm", as: String.self))
    problems = try decoder.field("problems", as: [String].self).map(ScreenText.sanitized)
    warnings = try decoder.field("warnings", as: [String].self).map(ScreenText.sanitized)
    tolerances = try decoder.field("tolerance")
    backupAgeSeconds = try decoder.field("backupAgeSeconds")
  }

  /// Returns all swarms in a node's status.
  package static func all(in status: ResponseDecoder) throws(MalformedResponse) -> [Self] {
    try status.field("protection")
  }

  /// The failure tolerance and the age of the last backup, in one line.
  package var summary: String {
    let levels = tolerances.map(\.text).joined(separator: ", ")
    let backup = backupAgeSeconds.map { "backed up \($0) s ago" } ?? "no good scheduled backup"
    return ScreenText.sanitized("may fail: \(levels); \(backup)")
  }
}

extension [ProtectionView] {
  /// The problems and warnings, each with its swarm.
  package var findings: [String] {
    flatMap { swarm in (swarm.problems + swarm.warnings).map { "\(swarm.name): \($0)" } }
  }
  /// One line per swarm.
  package var summaries: [String] { map { "swarm \($0.name): \($0.summary)" } }
}
