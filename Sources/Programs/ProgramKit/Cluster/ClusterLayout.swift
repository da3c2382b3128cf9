package import JSONText

/// The members of a cluster with their roles and regions, and the quorums that a failure leaves.
package struct ClusterLayout: Sendable {
  /// A member.
  package struct Node: Sendable {
    package let name: String
    /// Empty if it has none.
    package let region: String
    package var role: MemberView.Role
    package var isValidator: Bool
    /// The round trips that it has measured in microseconds, by the peer's index; `nil` if it did
    /// not report any.
    package var roundTrips: [Int: Int64]?

    package init(name: String, region: String, role: MemberView.Role, isValidator: Bool) {
      self.name = name
      self.region = region
      self.role = role
      self.isValidator = isValidator
    }
  }

  /// The members that have the same `region`.
  package struct Region: Sendable {
    package let name: String
    /// Their indices.
    package let nodes: [Int]
  }

  /// The members of which a consistency level needs a quorum.
  package enum Electorate: CaseIterable, Sendable {
    case voters, validators

    /// The names of the levels that need it.
    package var levels: [String] {
      switch self {
      case .voters: ["quorum", "ordered"]
      case .validators: ["final"]
      }
    }

    /// Returns the size of a quorum among `count` members.
    package func quorum(of count: Int) -> Int {
      switch self {
      case .voters: count / 2 + 1
      case .validators: count - (count - 1) / 3
      }
    }
  }

  /// A quorum that the survivors of a failure lack.
  package struct Shortfall: Sendable {
    package let electorate: Electorate
    let lostNodeCount: Int
    let remaining: Int
    let total: Int

    /// The count of what remains and what is needed.
    package var reason: String {
      "it leaves \(remaining) of \(total) \(electorate), and a quorum is "
        + "\(electorate.quorum(of: total))"
    }

    /// The layout that survives such a failure.
    package var remedy: String {
      switch electorate {
      case .voters where lostNodeCount == 1: "run at least three voters"
      case .validators where lostNodeCount == 1: "run at least four validators"
      case .voters: "spread them over at least three regions, each with less than half"
      case .validators: "spread them over at least four regions, each with less than a third"
      }
    }

    /// Returns a sentence about the loss of `subject`, such as `region eu`.
    package func text(losing subject: String) -> String {
      let levels = electorate.levels.joined(separator: " and ")
      return "losing \(subject) stops \(levels): \(reason); \(remedy)"
    }

    /// The levels, the reason and the remedy.
    package var json: JSONValue {
      ["levels": .strings(electorate.levels), "reason": .string(reason), "remedy": .string(remedy)]
    }
  }

  package let nodes: [Node]

  package init(_ nodes: [Node]) { self.nodes = nodes }

  /// The regions, in the order of their first members.
  package var regions: [Region] {
    var names: [String] = []
    for node in nodes where !node.region.isEmpty && !names.contains(node.region) {
      names.append(node.region)
    }
    return names.map { name in
      Region(name: name, nodes: nodes.indices.filter { nodes[$0].region == name })
    }
  }

  /// Returns the indices of the voters or the validators.
  package func members(of electorate: Electorate) -> [Int] {
    switch electorate {
    case .voters: nodes.indices.filter { nodes[$0].role == .voter }
    case .validators: nodes.indices.filter { nodes[$0].isValidator }
    }
  }

  /// Returns the quorums that are lost together with the nodes at these indices. An electorate
  /// without known members is not judged.
  package func shortfalls(without lost: [Int]) -> [Shortfall] {
    Electorate.allCases.compactMap { electorate in
      let members = members(of: electorate)
      let remaining = members.count { !lost.contains($0) }
      guard !members.isEmpty, remaining < electorate.quorum(of: members.count) else { return nil }
      return Shortfall(
        electorate: electorate, lostNodeCount: lost.count, remaining: remaining,
        total: members.count)
    }
  }
}
