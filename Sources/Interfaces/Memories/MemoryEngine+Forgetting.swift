internal import MemoryCore
package import Operations
package import Records

/// Deleting memories.
extension MemoryEngine {
  /// The limit on delete operations per request.
  package static let deletionsMax = 1_000
  /// The limit for the deletion of one memory by its ID, which is idempotent without a record.
  package static let erasedVersionsMax = 8_000

  /// Returns the operations that delete memories with their copies, within the agent's permissions
  /// and the request's limit. One with an entry in `otherVersions` also loses those, and its
  /// history.
  package func forget(
    _ memories: [MemoryID], otherVersions: [MemoryID: [MemoryID]], in space: SpaceID,
    by agent: AgentID, limit: Int = deletionsMax
  ) throws -> DeletionPlan {
    let reader = try reader(of: space)
    var plan = DeletionPlan()
    var seen = Set<MemoryID>()
    var erased = [MemorySummary]()
    var cost = 0
    for memory in memories {
      // IDs from a replica are untrusted.
      guard let summary = try reader.memory(withText: memory), !summary.isForgotten,
        mayRemove(summary.card, agent), !seen.contains(summary.card.memory)
      else { continue }
      var versions = [summary]
      if let others = otherVersions[memory] {
        let history = try reader.history(of: summary.card, limit: limit)
        let known = Set(history.map(\.textID))
        for version in try others.filter({ !known.contains($0) }).compactMap(
          reader.memory(withText:))
        {
          versions +=
            try [version] + (version.replacement == nil ? reader.history(of: version.card) : [])
        }
        versions += history
      }
      versions.removeAll { $0.isForgotten || !mayRemove($0.card, agent) }
      // The current version of a longer history stays, so that the next request finds the rest.
      let isWhole = versions.count <= limit
      if !isWhole { versions = Array(versions[1...limit]) }
      let ids = versions.flatMap { [$0.card.memory] + $0.copies }.filter {
        seen.insert($0).inserted
      }
      cost += ids.count + (otherVersions[memory] == nil ? summary.predecessors.count : 0)
      let fits = plan.operations.isEmpty || cost <= limit
      plan.isComplete = fits && isWhole
      if fits {
        erased += versions
        plan.count += isWhole ? 1 : 0
        // Several bundles can fail separately, so the oldest versions go first.
        plan.operations += (ids.count > Self.deletionsMax ? ids.reversed() : ids).map {
          .forget(MemoryDeletion(agent: agent, space: space, memory: $0))
        }
      }
      guard plan.isComplete else { break }
    }
    plan.operations += try bridges(over: erased, reader)
    return plan
  }

  /// Returns the operations that link the versions before and after erased ones, since a traversal
  /// of a history crosses only short gaps.
  private func bridges(over erased: [MemorySummary], _ reader: SpaceReader) throws
    -> [MemoryOperation]
  {
    let successors = Dictionary(erased.map { ($0.card.memory, $0.replacement) }) { first, _ in first
    }
    return try erased.flatMap { version -> [MemoryOperation] in
      let kept = try reader.predecessors(of: version.card).filter {
        !$0.isForgotten && !successors.keys.contains($0.card.memory)
      }
      let path = sequence(first: version.card.memory) { successors[$0].flatMap(\.self) }
      guard !kept.isEmpty,
        let successor = path.prefix(erased.count + 1).first(where: { !successors.keys.contains($0) }
        )
      else { return [] }
      return kept.map {
        .overwrite(
          MemoryOverwrite(space: $0.card.space, memory: $0.card.memory, successor: successor))
      }
    }
  }
}

/// The operations of one request to delete memories.
package struct DeletionPlan: Sendable {
  package var operations: [MemoryOperation] = []
  /// The number of the given memories that they delete, except as versions of another.
  package var count = 0
  /// Whether everything fits the request's limit.
  package var isComplete = true
}
