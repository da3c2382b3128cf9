/// The consistency levels that a node can serve for a swarm.
package struct ServedLevels: OptionSet, Hashable, Sendable {
  package static let local = ServedLevels(rawValue: 1)
  package static let quorum = ServedLevels(rawValue: 2)
  package static let final = ServedLevels(rawValue: 4)
  /// The control plane: commands and linearizable reads.
  package static let ordered = ServedLevels(rawValue: 8)
  package static let all: ServedLevels = [.local, .quorum, .final, .ordered]

  /// Each level with its name in the API.
  package static let named: [(name: String, level: ServedLevels)] = [
    ("local", .local), ("quorum", .quorum), ("final", .final), ("ordered", .ordered),
  ]

  package let rawValue: UInt8

  package init(rawValue: UInt8) { self.rawValue = rawValue }

  /// The names of its levels.
  package var names: [String] { Self.named.filter { contains($0.level) }.map(\.name) }
}
