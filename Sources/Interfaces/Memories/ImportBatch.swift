package import Operations
package import Records

/// The contents of one import request, under the IDs of the source space.
package struct ImportBatch: Sendable {
  /// A memory to be imported.
  package struct Memory: Sendable {
    /// The memory under its source id.
    package var content: NewMemory
    /// Whether it has no text, and only connects a memory with older ones in its history.
    package let isPlaceholder: Bool
    /// Whether the importing agent is among its supporters.
    package let isSupported: Bool
    /// Whether the target space has its card but no node has its text.
    package var isLost = false
    /// Whether this is different content for a memory that is already superseded in the target
    /// space.
    package var isOutdated = false

    package init(_ content: NewMemory, isPlaceholder: Bool, isSupported: Bool) {
      self.content = content
      self.isPlaceholder = isPlaceholder
      self.isSupported = isSupported
    }
  }

  /// The memories, each after those that it replaces.
  package var memories: [Memory] = []
  /// The uses. An ordinal marks the nth use of a memory of which only totals are known.
  package var uses: [(use: MemoryUse, ordinal: Int64?)] = []
  /// The links, each with the claims of the agents that made it: at least one.
  package var links: [[MemoryLink]] = []
  package var observations: [MemoryObservation] = []
  /// The source space, if the client names it.
  package var source: SpaceID?
  /// Whether source ids that are free are kept.
  package var keepsIDs = true

  package init() {}
}

/// The result counts of an import request.
package struct ImportCounts: Sendable {
  /// Memories that were stored.
  package var imported = 0
  /// Stored memories that got a derived ID.
  package var renamed = 0
  /// Stored memories whose lost text was restored under the same ID.
  package var restored = 0
  /// Memories that already existed.
  package var existing = 0
  /// Uses that were added.
  package var uses = 0
  /// Links that were added.
  package var links = 0
  /// Observations that were added.
  package var observations = 0
  /// Uses, links and observations of memories that the space does not have.
  package var skipped = 0

  package init() {}
}
