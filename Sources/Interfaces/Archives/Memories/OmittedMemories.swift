internal import MemoryCore
internal import Operations
package import Records

/// The spaces whose memories an unencrypted archive leaves out. The texts of panels are memories.
package final class OmittedMemories {
  /// Ends the search in a space at its first memory.
  private struct Found: Error {}

  /// The spaces with a memory that is neither erased nor expired.
  package private(set) var spaces: Set<SpaceID> = []
  private let source: any MemorySource
  private let milliseconds: UInt64
  private var directory = SpaceDirectory()

  /// Searches the node's tables, for an archive made at the given Unix time.
  package init(from source: any MemorySource, at milliseconds: UInt64) throws {
    self.source = source
    self.milliseconds = milliseconds
    try source.forEachSpaceFact { directory.apply($0.operation, at: $0.stamp) }
    for space in directory.spaces {
      do {
        try source.forEachFact(in: space) { if try retainedSpace(of: $0) != nil { throw Found() } }
      } catch is Found {
        spaces.insert(space)
      }
    }
  }

  /// Adds the memories of an archive's record, since the tables of a crashed node can lag.
  package func collect(_ record: ArchiveRecord) throws {
    for fact in try record.memoryFacts() {
      if let space = try retainedSpace(of: fact) { spaces.insert(space) }
    }
  }

  /// Returns the space in which a fact creates a memory that is retained, unless it is known.
  private func retainedSpace(of fact: MemoryFact) throws -> SpaceID? {
    guard case .remember(let card) = fact.operation, !spaces.contains(card.space),
      try !source.isPurged(card.memory, in: card.space)
    else { return nil }
    let facts = try source.facts(about: card.memory) + [fact]
    return directory.retainedCard(of: card.memory, in: card.space, given: facts, at: milliseconds)?
      .space
  }
}
