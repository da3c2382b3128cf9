package import MemoryCore
internal import MemoryStorage
package import Operations
package import Records

/// The memories of an import that already exist in the target space.
package struct ImportLookup: Sendable {
  package let space: SpaceID
  /// For each imported memory, the existing memory that its ID maps to.
  package var matches: [MemorySummary?] = []
  /// Whether a source id is free, and would be kept.
  package var hasFreeID = false
}

/// An import whose texts are stored locally and whose operations remain to be written.
package struct StagedImport: Sendable {
  /// The operations, and the batch for the other replicas.
  package var memories = StagedMemories()
  package var counts = ImportCounts()
  /// Stamps of the memories that already existed.
  package var existing: [OperationStamp] = []
}

/// Importing: see `ImportPlan`.
extension MemoryEngine {
  /// Finds the memories of a batch in a space that an agent may write to.
  package func lookup(
    _ batch: ImportBatch, into space: SpaceID, by agent: AgentID
  ) throws -> ImportLookup {
    try require(.write, of: agent, in: space)
    let plan = try ImportPlan(into: space, of: self, by: agent, keepsIDs: true)
    var lookup = ImportLookup(space: space)
    for memory in batch.memories {
      let location = try plan.locate(memory.content.memory)
      lookup.matches.append(memory.isPlaceholder ? nil : location.live)
      if location.free == memory.content.memory { lookup.hasFreeID = true }
    }
    return lookup
  }

  /// Stores the batch's texts that the space lacks. Stores nothing and returns `nil` if that
  /// requires more operations than the agent may write.
  package func stage(
    _ batch: ImportBatch, into space: SpaceID, by agent: AgentID, atMilliseconds now: UInt64,
    operationsMax: Int, renewingKey: Bool
  ) throws -> StagedImport? {
    try require(.write, of: agent, in: space)
    var plan = try ImportPlan(into: space, of: self, by: agent, keepsIDs: batch.keepsIDs)
    for memory in batch.memories { try plan.add(memory) }
    try plan.retireOutdated()
    for (use, ordinal) in batch.uses { try plan.add(use, ordinal: ordinal) }
    for claims in batch.links { try plan.add(claims) }
    for observation in batch.observations { try plan.add(observation) }
    guard
      plan.leadingOperations.count + plan.texts.count + plan.trailingOperations.count
        <= operationsMax
    else {
      return nil
    }
    if plan.growth > 0 { try requireCapacity(for: plan.growth, in: space) }
    var staged = StagedImport(counts: plan.counts, existing: plan.existing)
    func stageTexts() throws -> StagedMemories {
      try stageMemories(
        plan.texts, in: space, by: agent, atMilliseconds: now, renewingKey: renewingKey,
        isImport: true)
    }
    do {
      if !plan.texts.isEmpty { staged.memories = try stageTexts() }
    } catch MemoryEngineFault.idTaken {
      // None of these IDs has a card: the stored texts are left over from a failed import of
      // another file.
      try store.drop(plan.texts.map(\.memory))
      staged.memories = try stageTexts()
    }
    staged.memories.operations =
      plan.leadingOperations + staged.memories.operations + plan.trailingOperations
    return staged
  }
}
