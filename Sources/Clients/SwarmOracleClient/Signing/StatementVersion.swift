internal import Operations

/// The query parameter without which a signed swarm leaves out the questions that clients of
/// release 0.9 cannot verify. Nodes of that release reject it.
enum StatementVersion {
  private static let name = "statementVersion"

  /// Adds the parameter to the path of a question list or an event stream that lacks it.
  static func added(to path: String) -> String {
    let route = path.prefix { $0 != "?" }
    let resource = route.split(separator: "/").dropFirst(route.hasPrefix("/v1/swarms/") ? 3 : 1)
    let showsQuestions = resource == ["questions"] || resource == ["events"]
    guard showsQuestions, !path.contains(name + "=") else { return path }
    return path + (path.contains("?") ? "&" : "?") + "\(name)=\(QuestionTerms.respondentsVersion)"
  }

  /// Whether a node has refused a request because of the parameter.
  static func isRejected(by refusal: APIRefusal) -> Bool {
    (400..<500).contains(refusal.status) && refusal.detail.contains(name)
  }
}

extension APIClient {
  /// Runs a request with the parameter, and again without it if the node does not know it.
  func withStatementVersion<Value>(_ path: String, _ request: (String) throws -> Value) throws
    -> Value
  {
    let versioned = listsAllQuestions ? StatementVersion.added(to: path) : path
    do {
      return try request(versioned)
    } catch let refusal as APIRefusal
      where versioned != path && StatementVersion.isRejected(by: refusal)
    {
      return try request(path)
    }
  }
}
