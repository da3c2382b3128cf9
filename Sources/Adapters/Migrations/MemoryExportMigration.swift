package import JSONText

/// The conversion of memories that a release before 0.8 has exported.
package enum MemoryExportMigration {
  /// Synthesizes uses that add up to a memory's totals, if its line has no `useLog`.
  package static func uses(of memory: JSONValue, _ emit: (JSONValue) throws -> Void) rethrows {
    guard memory["useLog"] == nil, let id = memory["id"], let count = memory["uses"]?.integer,
      count > 0
    else { return }
    for ordinal in 1...count {
      try emit([
        "memory": id, "ordinal": .integer(ordinal),
        "success": .bool(ordinal <= memory["successes"]?.integer ?? 0),
        "reward": memory["meanReward"] ?? .null, "latencyMs": memory["meanLatencyMs"] ?? .null,
        "tokensUsed": memory["meanTokensUsed"] ?? .null,
      ])
    }
  }
}
