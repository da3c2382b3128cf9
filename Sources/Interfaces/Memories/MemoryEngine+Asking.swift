package import MemoryCore
internal import MemoryStorage
package import Operations
package import Records
internal import Retrieval
internal import SwarmState
internal import TextSearch

/// Asking: what an agent may see, and what a holder answers.
extension MemoryEngine {
  /// The space that a memory is in.
  package func space(of memory: MemoryID) throws -> SpaceID {
    guard let first = try card(of: memory) else { throw MemoryEngineFault.unknownMemory(memory) }
    return first.card.space
  }

  /// The card of a memory, in whichever space, erased or not.
  func card(of memory: MemoryID) throws -> (stamp: OperationStamp, card: MemoryMetadata)? {
    // Whoever knows the name may have written any number of facts about it; its card is there
    // early.
    let found = try facts.facts(about: memory, limit: MemoryEngine.factsAtOnce).compactMap {
      _, fact in
      if case .remember(let card)? = fact.content { (fact.stamp, card) } else { nil }
    }
    return found.min { $0.0 < $1.0 }
  }

  /// The cards that an earlier try of a write left in a space that was erased since, which a retry
  /// must not bring back. Throws if the ids belong to another agent or another space.
  package func erasedCards(
    of memories: [MemoryID], by agent: AgentID, writingTo space: SpaceID
  ) throws -> [(stamp: OperationStamp, card: MemoryMetadata)] {
    guard let name = memories.first, let first = try card(of: name)?.card else { return [] }
    let isErased = directory.isForgotten(first.space)
    guard first.agent == agent, isErased || first.space == space else {
      throw MemoryEngineFault.nameTaken(name)
    }
    return isErased ? try memories.compactMap { try card(of: $0) } : []
  }

  /// A directory of one space, as it was at a stamp.
  package func directory(of space: SpaceID, asOf stamp: OperationStamp) throws -> SpaceDirectory {
    var directory = SpaceDirectory()
    for (_, fact) in try facts.facts(about: space) where fact.stamp <= stamp {
      if let operation = fact.content { directory.apply(operation, at: fact.stamp) }
    }
    return directory
  }

  /// A memory that an agent may see, without its text.
  package func memory(_ memory: MemoryID, for agent: AgentID) throws -> MemorySummary {
    let space = try space(of: memory)
    // What an agent may not read is for it as if it were not there.
    guard directory.right(of: agent, in: space) >= .read,
      let summary = try reader(of: space).memory(memory), !summary.isForgotten,
      !summary.isExpired(at: now), summary.original == nil, summary.card.form != .transcript
    else { throw MemoryEngineFault.unknownMemory(memory) }
    return summary
  }

  /// Refuses an agent that may not do something in a space.
  package func require(_ right: SpaceRight, of agent: AgentID, in space: SpaceID) throws {
    let has = directory.right(of: agent, in: space)
    if has >= right { return }
    let isKnown = has > .nothing || directory.owner(of: space) == agent
    throw isKnown
      ? MemoryEngineFault.notAllowed(space, needs: right) : MemoryEngineFault.unknownSpace(space)
  }

  /// Answers a question about a space that this node holds.
  package func answer(_ question: SpaceQuery) throws -> SpaceAnswer {
    try answer(question, isAllReadable: false)
  }

  private func answer(_ question: SpaceQuery, isAllReadable: Bool) throws -> SpaceAnswer {
    var answer = SpaceAnswer()
    answer.isExtended = question.isExtended
    let space = question.space
    let isReplica = replication.isReplica(of: space)
    if case .texts(let memories) = question.matter {
      answer.findings = try texts(of: memories, in: space)
      // A writer can read its own texts before it has handed them over.
      guard isReplica || !answer.findings.isEmpty else { throw MemoryEngineFault.notHeld(space) }
      return answer
    }
    // Surplus is not all that the replicas have.
    guard isReplica else { throw MemoryEngineFault.notHeld(space) }
    if case .lost(let among) = question.matter { return try loss(in: space, among: Set(among)) }
    let changeCount = store.changeCount
    try requireKey(of: space)
    try evaluateAll(in: space)
    switch question.matter {
    case .recall(let words, let embedding): try recall(words, embedding, question, into: &answer)
    case .page(let position, let count, let isAscending):
      try page(
        of: question, beyond: position, count: Int(count), isAscending: isAscending, into: &answer)
    case .sessions(let position, let count):
      answer.findings = try sessions(in: space, beyond: position, count: Int(count))
    case .versions(let keys):
      answer.findings = try versions(of: keys, by: question.filter.author, in: space)
    case .hidden(let memories):
      answer.findings = try hidden(by: memories, in: space)
    case .texts, .lost: break
    }
    if isAllReadable, store.changeCount == changeCount { return answer }
    answer.missing = UInt32(clamping: try catalog.unreadableCount(in: space))
    guard answer.missing > 0 else { return answer }
    let missing = try [.absent, .locked].flatMap {
      try catalog.lastEntries($0, in: space, limit: MemoryEngine.latestLookedAt)
    }
    answer.isBehind = try stamps(of: missing, seenBy: question).contains {
      isRecent($0.time.milliseconds)
    }
    return answer
  }

  /// Answers questions to which no other replica could add anything; otherwise `nil`.
  package func answerAlone(_ questions: [SpaceQuery]) throws -> [SpaceAnswer]? {
    guard replication.view.isCaughtUp else { return nil }
    // Before any search, which would be repeated.
    for question in questions {
      guard replication.isReplica(of: question.space) else { return nil }
      try evaluateAll(in: question.space)
      guard try catalog.unreadableCount(in: question.space) == 0 else { return nil }
    }
    let answers = try questions.map { try answer($0, isAllReadable: true) }
    return zip(answers, questions).allSatisfy { $0.lacking(of: $1) == 0 } ? answers : nil
  }

  /// The card of each finding in some spaces; `nil` for one that was forgotten.
  package func summaries(of findings: [SpaceFinding], in spaces: [SpaceID]) throws
    -> [MemorySummary?]
  {
    let readers = try spaces.map(reader)
    return try findings.map { finding in
      try readers.compactMap { try $0.memory(withText: finding.memory) }.first { !$0.isForgotten }
    }
  }

  /// The text of a memory, if this node can read it.
  package func text(of memory: MemorySummary) throws -> [UInt8]? {
    try texts(of: [memory.textID], in: memory.card.space).first?.text
  }

  /// The number of recent entries that are checked for a write that a query should wait for.
  private static var latestLookedAt: Int { 16 }

  /// Refuses a space without a key, so that another replica is asked; unless none has one either,
  /// or it is still in transit.
  private func requireKey(of space: SpaceID) throws {
    _ = try reader(of: space)
    guard try store.secrets(of: space).isEmpty, try catalog.summary(of: space).count > 0 else {
      return
    }
    guard let known = directory.space(space),
      isRecent(known.createdMilliseconds)
        || known.keys.allSatisfy({ replication.isLost($0, of: space) })
    else { throw MemoryEngineFault.notHeld(space) }
  }

  private func recall(
    _ words: String, _ embedding: Embedding?, _ question: SpaceQuery,
    into answer: inout SpaceAnswer
  ) throws {
    let isComparable = embedding.map { $0.model == 0 || $0.model == model?.tag } ?? false
    var text = TextQuery(
      "\(words) \(MemoryOutline.months(in: words))",
      vector: isComparable ? embedding.flatMap { TextVector($0.numbers) } : nil)
    let (index, statistics) = try searchIndex(for: text.terms, question)
    (text.corpusStatistics, answer.isApproximate) = (statistics, statistics != nil)
    (answer.findings, answer.omitted) = index.recall(
      text, question.filter, at: question.atMilliseconds)
    answer.searched = UInt32(statistics?.textCount ?? index.count)
    answer.unembedded = UInt32(isComparable ? index.unembeddedCount : index.count)
    // Before its first vector a replica does not know the model's dimensions.
    guard let embedding, let model, model.tags.contains(embedding.model), answer.unembedded > 0
    else { return }
    let waiting = try catalog.lastEntries(
      .ready, in: question.space, limit: MemoryEngine.latestLookedAt
    )
    .filter { $0.model == 0 }
    answer.awaitsVectors = try stamps(of: waiting, seenBy: question).contains {
      now < $0.time.milliseconds + MemoryEngine.vectorPatience
    }
  }

  /// The stamps of those entries that a question's position covers.
  private func stamps(of entries: [CatalogEntry], seenBy question: SpaceQuery) throws
    -> [OperationStamp]
  {
    let reader = try reader(of: question.space)
    return try entries.compactMap { try reader.memory($0.memory)?.stamp }
      .filter { $0.number <= question.position[$0.lane] }
  }

  private func loss(in space: SpaceID, among: Set<MemoryID>) throws -> SpaceAnswer {
    guard let lost = replication.lost(in: space) else { throw MemoryEngineFault.notHeld(space) }
    var answer = SpaceAnswer()
    answer.missing = UInt32(clamping: lost.count)
    answer.findings = lost.filter { among.isEmpty || among.contains($0) }
      .prefix(SpaceAnswer.findingsMax).map { SpaceFinding($0) }
    return answer
  }

  private func texts(of memories: [MemoryID], in space: SpaceID) throws -> [SpaceFinding] {
    let reader = try reader(of: space)
    let secrets = try store.secrets(of: space)
    var found: [SpaceFinding] = []
    var byteCount = 0
    for memory in memories where byteCount < ReplicaBatch.textBytesMax {
      guard let summary = try reader.memory(memory), !summary.isForgotten,
        let text = try store.text(of: memory),
        let words = MemoryEngine.open(text, as: summary.card, by: secrets)
      else { continue }
      var finding = SpaceFinding(memory)
      finding.text = words
      byteCount += words.count
      found.append(finding)
    }
    return found
  }
}
