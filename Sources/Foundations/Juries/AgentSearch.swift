package import JSONText

/// A search through the list of agents for those that a user has named.
///
/// A name may also be a prefix of an ID. A name such as `cafe` prevails over a prefix of fewer than
/// eight digits. Names are not unique, and the search never chooses among several agents.
package struct AgentSearch: Sendable {
  /// A registered agent.
  package struct Agent: Hashable, Sendable {
    package let id: String
    package let name: String
  }

  /// A name that does not stand for exactly one agent.
  package enum Failure: Error, Hashable, CustomStringConvertible {
    /// No agent has the name.
    case unknown(String)
    /// The agents with these IDs all have the name.
    case ambiguous(String, ids: [String])

    package var description: String {
      switch self {
      case .unknown(let name): "no agent is named \(name)"
      case .ambiguous(let name, let ids):
        "\(ids.count) agents are named \(name); give one of their IDs: "
          + ids.prefix(AgentSearch.shownMax).joined(separator: ", ")
      }
    }
  }

  private static let prefixDigitsMin = 4
  private static let longPrefixDigitsMin = 8
  private static let shownMax = 5

  private let names: [String]
  private var matches: [[Agent]]
  private var shortPrefixMatches: [[Agent]]

  package init(for names: [String]) {
    self.names = names
    matches = names.map { _ in [] }
    shortPrefixMatches = matches
  }

  /// The names if they are all whole IDs, which need no search.
  package var wholeIDs: [String]? {
    let ids = names.map { $0.lowercased() }
    return ids.allSatisfy(Self.isWholeID) ? ids : nil
  }

  /// Takes a page of `GET /v1/agents` into account.
  package mutating func add(_ page: [JSONValue]) {
    for json in page {
      guard let id = json["id"]?.string else { continue }
      let agent = Agent(id: id, name: json["name"]?.string ?? "")
      for (index, name) in names.enumerated() {
        let isPrefix = name.count >= Self.prefixDigitsMin && id.hasPrefix(name.lowercased())
        let isLongPrefix = isPrefix && name.count >= Self.longPrefixDigitsMin
        if agent.name == name || isLongPrefix {
          matches[index].append(agent)
        } else if isPrefix {
          shortPrefixMatches[index].append(agent)
        }
      }
    }
  }

  /// Returns the agent for each name, once all pages were added.
  package func agents() throws(Failure) -> [Agent] {
    try names.indices.map { index throws(Failure) in
      let found = matches[index].isEmpty ? shortPrefixMatches[index] : matches[index]
      guard found.count < 2 else { throw .ambiguous(names[index], ids: found.map(\.id)) }
      guard let agent = found.first else { throw .unknown(names[index]) }
      return agent
    }
  }

  private static func isWholeID(_ text: String) -> Bool {
    let groups = text.split(separator: "-", omittingEmptySubsequences: false)
    return groups.map(\.count) == [8, 4, 4, 4, 12]
      && groups.joined().allSatisfy { $0.isASCII && $0.isHexDigit }
  }
}
