internal import MemoryCore
package import Operations
package import Records

/// Deleting memories.
extension MemoryEngine {
  /// Operations that one request writes at most.
  package static let forgottenMax = 1_000

  /// The operations that delete memories with their histories and copies, as far as the agent may
  /// and one request has room; and for how many of the memories they do.
  package func forget(
    _ memories: [MemoryID], in space: SpaceID, by agent: AgentID
  ) throws -> (operations: [MemoryOperation], count: Int) {
    let reader = try reader(of: space)
    var (names, seen, count): ([MemoryID], Set<MemoryID>, Int) = ([], [], 0)
    for memory in memories {
      // A replica may name anything.
      if let found = try reader.memory(withText: memory), !found.isForgotten,
        mayRemove(found.card, agent)
      {
        // Only this card leads to the versions that it replaced.
        let family = try [found] + reader.history(of: found.card)
        let cards = family.filter { mayRemove($0.card, agent) }
          .flatMap { [$0.card.memory] + $0.copies }.filter { seen.insert($0).inserted }
        guard names.isEmpty || names.count + cards.count <= MemoryEngine.forgottenMax else { break }
        names += cards.prefix(MemoryEngine.forgottenMax)
      }
      count += 1
    }
    return (names.map { .forget(MemoryDeletion(agent: agent, space: space, memory: $0)) }, count)
  }
}
