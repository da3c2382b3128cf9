internal import JSONText
package import Juries

/// An id as the user typed it: complete, or its first digits.
package struct IDPrefix: Sendable {
  /// The shortest prefix that is accepted.
  package static let digitsMin = 4
  /// The maximum number of candidates that an error lists.
  private static let shownMax = 5

  /// The hexadecimal digits, in lower case and without hyphens.
  package let digits: String
  private let text: String
  private let noun: String

  /// Checks the id of a `noun`, such as `question`.
  package init(_ text: String, of noun: String) throws {
    digits = text.lowercased().filter { $0 != "-" }
    guard digits.count >= IDPrefix.digitsMin, digits.allSatisfy({ $0.isASCII && $0.isHexDigit })
    else {
      throw UsageError(
        "'\(text)' is not a valid \(noun) id: expected the id, or at least its first "
          + "\(IDPrefix.digitsMin) hexadecimal digits")
    }
    self.text = text
    self.noun = noun
  }

  /// The UUID, if all of it was typed.
  package var uuid: String? {
    guard digits.count == 32 else { return nil }
    return [(0, 8), (8, 4), (12, 4), (16, 4), (20, 12)]
      .map { digits.dropFirst($0).prefix($1) }.joined(separator: "-")
  }

  /// Returns a whole UUID, for a command that is hard to undo: a mistyped prefix, or that of
  /// something deleted, may match something else. `listing` is the command that shows the IDs.
  package static func whole(_ text: String, of noun: String, see listing: String) throws -> String {
    // Every other text gets the same advice.
    guard let uuid = (try? IDPrefix(text, of: noun))?.uuid else {
      throw UsageError("'\(text)' is not a whole \(noun) id: see \(listing)")
    }
    return uuid
  }

  /// Whether an id starts with the prefix.
  package func matches(_ id: String) -> Bool { id.filter { $0 != "-" }.hasPrefix(digits) }

  /// The only id that matches.
  package func unique(among ids: [String]) throws -> String {
    let candidates = Set(ids.filter(matches)).sorted()
    guard let first = candidates.first else {
      throw WorkFailure("no \(noun) id starts with '\(text)'")
    }
    guard candidates.count == 1 else {
      let examples =
        candidates.prefix(IDPrefix.shownMax) + (candidates.count > IDPrefix.shownMax ? ["…"] : [])
      throw WorkFailure(
        "\(noun) id '\(text)' is ambiguous; it matches \(examples.joined(separator: ", "))")
    }
    return first
  }

  /// The only match in a paginated list. A complete UUID costs no request.
  package func unique(in list: String, at path: String, _ client: APIClient) throws -> String {
    if let uuid { return uuid }
    var candidates: [String] = []
    try client.forEachPage(of: list, at: path) { page in
      candidates += page.compactMap { $0["id"]?.string }.filter(matches)
      return candidates.count <= IDPrefix.shownMax
    }
    return try unique(among: candidates)
  }
}

extension APIClient {
  /// The complete id of a question, from an id or a unique prefix.
  package func questionID(_ text: String) throws -> String { try id(text, of: "question") }

  /// The complete id of an agent, from an id or a unique prefix.
  package func agentID(_ text: String) throws -> String { try id(text, of: "agent") }

  /// The agent for each of `names`, which may also be prefixes of ids.
  package func agents(named names: [String]) throws -> [AgentSearch.Agent] {
    var search = AgentSearch(for: names)
    try forEachPage(of: "agents", at: "/v1/agents") { page in
      search.add(page)
      return true
    }
    do throws(AgentSearch.Failure) {
      return try search.agents()
    } catch {
      guard case .unknown = error else { throw error }
      throw WorkFailure("\(error); start it first, or see 'agent list agents'")
    }
  }

  private func id(_ text: String, of noun: String) throws -> String {
    let prefix: IDPrefix
    do {
      prefix = try IDPrefix(text, of: noun)
    } catch let mistake as UsageError {
      // Scripts rely on status 1 for any id that matches nothing.
      throw WorkFailure(mistake.description)
    }
    return try prefix.unique(in: "\(noun)s", at: "/v1/\(noun)s?idPrefix=\(prefix.digits)", self)
  }
}
