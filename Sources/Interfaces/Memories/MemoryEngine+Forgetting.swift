internal import MemoryCore
package import Operations
package import Records

/// Deleting memories.
extension MemoryEngine {
  /// The limit on delete operations per request.
  package static let deletionsMax = 1_000

  /// Returns the operations that delete memories with their histories and copies, within the
  /// agent's permissions and the request's limit, and the number of `memories` processed.
  package func forget(
    _ memories: [MemoryID], in space: SpaceID, by agent: AgentID
  ) throws -> (operations: [MemoryOperation], count: Int) {
    let reader = try reader(of: space)
    var (ids, seen, count): ([MemoryID], Set<MemoryID>, Int) = ([], [], 0)
    for memory in memories {
      // IDs from a replica are untrusted.
      if let summary = try reader.memory(withText: memory), !summary.isForgotten,
        mayRemove(summary.card, agent)
      {
        // Only this card leads to the versions that it replaced.
        let versions = try [summary] + reader.history(of: summary.card)
        let cards = versions.filter { mayRemove($0.card, agent) }
          .flatMap { [$0.card.memory] + $0.copies }.filter { seen.insert($0).inserted }
        guard ids.isEmpty || ids.count + cards.count <= MemoryEngine.deletionsMax else { break }
        ids += cards.prefix(MemoryEngine.deletionsMax)
      }
      count += 1
    }
    return (ids.map { .forget(MemoryDeletion(agent: agent, space: space, memory: $0)) }, count)
  }
}
