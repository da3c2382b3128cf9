package import MemoryCore
internal import MemoryStorage
package import Operations
package import Records

/// What a space has of the memories of an import.
package struct ImportSurvey: Sendable {
  /// The space.
  package let space: SpaceID
  /// For each memory, the one of the space that its id stands for.
  package var matches: [MemorySummary?] = []
  /// Whether a source id is free, and would be kept.
  package var hasFreeID = false
}

/// The texts of an import that are on this disk, and what is now to be written.
package struct StagedImport: Sendable {
  /// The operations, and what other replicas are to have.
  package var kept = KeptMemories()
  /// What these operations add.
  package var counts = ImportCounts()
  /// Stamps of the memories that were there already.
  package var existing: [OperationStamp] = []
}

/// Importing: see `ImportPlan`.
extension MemoryEngine {
  /// Finds the memories of a batch in a space that an agent may write to.
  package func survey(
    _ batch: ImportBatch, into space: SpaceID, by agent: AgentID
  ) throws -> ImportSurvey {
    try require(.write, of: agent, in: space)
    let plan = try ImportPlan(into: space, of: self, by: agent, keepsIDs: true)
    var survey = ImportSurvey(space: space)
    for memory in batch.memories {
      let location = try plan.locate(memory.content.memory)
      survey.matches.append(memory.isPlaceholder ? nil : location.live)
      if location.free == memory.content.memory { survey.hasFreeID = true }
    }
    return survey
  }

  /// Stores the texts that a space lacks of a batch. Stores nothing and returns `nil` if that takes
  /// more operations than the agent may write.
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
    guard plan.leading.count + plan.texts.count + plan.trailing.count <= operationsMax else {
      return nil
    }
    if plan.growth > 0 { try requireRoom(for: plan.growth, in: space) }
    var staged = StagedImport(counts: plan.counts, existing: plan.existing)
    func keepTexts() throws -> KeptMemories {
      try keep(
        plan.texts, in: space, by: agent, atMilliseconds: now, renewingKey: renewingKey,
        isImport: true)
    }
    do {
      if !plan.texts.isEmpty { staged.kept = try keepTexts() }
    } catch MemoryEngineFault.nameTaken {
      // None of these has a card: the texts are left from a failed import of another file.
      try store.drop(plan.texts.map(\.memory))
      staged.kept = try keepTexts()
    }
    staged.kept.operations = plan.leading + staged.kept.operations + plan.trailing
    return staged
  }
}
