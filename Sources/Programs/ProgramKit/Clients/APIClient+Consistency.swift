extension APIClient {
  /// Applies the value of `--consistency` to all requests, and returns the client. `final` applies
  /// only to the writes that name it in their ``path(_:at:)``.
  package func choosing(_ level: String?) -> APIClient {
    consistency = level == "final" ? nil : level
    localChoice = "pass --consistency local"
    return self
  }

  /// Returns a path that has no query with a consistency level, if one was chosen.
  package static func path(_ path: String, at level: String?) -> String {
    level.map { "\(path)?consistency=\($0)" } ?? path
  }
}
