internal import JSONText
internal import ProgramKit

/// A swarm's protection, from the field `protection` of a node's status.
struct ProtectionView {
  let json: JSONValue

  init(_ json: JSONValue) { self.json = json }

  /// Returns all swarms; none for a node before version 0.9.0.
  static func all(in status: JSONValue?) -> [Self] {
    status?["protection"]?.array?.map(Self.init) ?? []
  }

  var name: String { ScreenText.sanitized(json["swarm"]?.string ?? "") }
  var problems: [String] { texts("problems") }
  var warnings: [String] { texts("warnings") }

  var summary: String {
    let levels = (json["tolerance"]?.array ?? []).map { entry in
      let (actual, intended) = (entry["actual"]?.integer ?? 0, entry["intended"]?.integer ?? 0)
      return "\(entry["level"]?.string ?? "") "
        + (actual < 0
          ? "unavailable" : actual < intended ? "\(actual) of \(intended)" : "\(actual)")
    }
    let backup =
      json["backupAgeSeconds"]?.integer.map { "backed up \($0) s ago" }
      ?? "no good scheduled backup"
    return ScreenText.sanitized("may fail: \(levels.joined(separator: ", ")); \(backup)")
  }

  private func texts(_ key: String) -> [String] {
    json[key]?.array?.compactMap(\.string).map(ScreenText.sanitized) ?? []
  }
}

extension [ProtectionView] {
  /// The problems and warnings, each with its swarm.
  var findings: [String] {
    flatMap { swarm in (swarm.problems + swarm.warnings).map { "\(swarm.name): \($0)" } }
  }
  /// One line per swarm.
  var summaries: [String] { map { "swarm \($0.name): \($0.summary)" } }
}
