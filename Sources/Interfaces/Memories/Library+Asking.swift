internal import Crypto
package import MemoryCore
internal import MemoryStorage
package import OperationCore
internal import Primitives
package import Records

/// Asking: what an agent may see, and what a holder answers.
extension Library {
  /// The space that a memory is in.
  package func space(of memory: MemoryID) throws -> SpaceID {
    guard let first = try card(of: memory) else { throw LibraryFault.unknownMemory(memory) }
    return first.card.space
  }

  /// The card of a memory, in whichever space, erased or not.
  func card(of memory: MemoryID) throws -> (stamp: OperationStamp, card: MemoryCard)? {
    // Whoever knows the name may have written any number of facts about it; its card is there
    // early.
    let found = try facts.facts(about: memory, limit: Library.factsAtOnce).compactMap { _, fact in
      if case .remember(let card)? = fact.content { (fact.stamp, card) } else { nil }
    }
    return found.min { $0.0 < $1.0 }
  }

  /// The cards that an earlier try of a write left in a space that was erased since, which a retry
  /// must not bring back. Throws if the ids belong to another agent or another space.
  package func erasedCards(
    of memories: [MemoryID], by agent: AgentID, writingTo space: SpaceID
  ) throws -> [(stamp: OperationStamp, card: MemoryCard)] {
    guard let name = memories.first, let first = try card(of: name)?.card else { return [] }
    let isErased = directory.isForgotten(first.space)
    guard first.agent == agent, isErased || first.space == space else {
      throw LibraryFault.nameTaken(name)
    }
    return isErased ? try memories.compactMap { try card(of: $0) } : []
  }

  /// A directory of one space, as it was at a stamp.
  package func directory(of space: SpaceID, asOf stamp: OperationStamp) throws -> SpaceDirectory {
    var directory = SpaceDirectory()
    for (_, fact) in try facts.facts(about: space) where fact.stamp <= stamp {
      if let operation = fact.content { directory.take(operation, at: fact.stamp) }
    }
    return directory
  }

  /// A memory that an agent may see, without its text.
  package func memory(_ memory: MemoryID, for agent: AgentID) throws -> MemorySummary {
    let space = try space(of: memory)
    // What an agent may not read is for it as if it were not there.
    guard directory.right(of: agent, in: space) >= .read,
      let summary = try contents(of: space).memory(memory), !summary.isForgotten,
      !summary.isOver(at: now), summary.original == nil
    else { throw LibraryFault.unknownMemory(memory) }
    return summary
  }

  /// Refuses an agent that may not do something in a space.
  package func require(_ right: SpaceRight, of agent: AgentID, in space: SpaceID) throws {
    let has = directory.right(of: agent, in: space)
    if has >= right { return }
    let isKnown = has > .nothing || directory.space(space)?.owner == agent
    throw isKnown
      ? LibraryFault.notAllowed(space, needs: right) : LibraryFault.unknownSpace(space)
  }

  /// Answers a question about a space that this node holds.
  package func answer(_ question: SpaceQuestion) throws -> SpaceAnswer {
    var answer = SpaceAnswer()
    let space = question.space
    let isReplica = replication.isReplica(of: space)
    if case .texts(let memories) = question.matter {
      answer.findings = try texts(of: memories, in: space)
      // A writer can read its own texts before it has handed them over.
      guard isReplica || !answer.findings.isEmpty else { throw LibraryFault.notHeld(space) }
      return answer
    }
    // Surplus is not all that the replicas have.
    guard isReplica else { throw LibraryFault.notHeld(space) }
    if case .lost(let among) = question.matter { return try loss(in: space, among: Set(among)) }
    try withTexts(of: space) { texts in
      answer.searched = UInt32(texts.count)
      answer.missing = UInt32(texts.missing.count)
      answer.isBehind = texts.missing.values.contains {
        isRecent($0.time.milliseconds) && $0.number <= question.position[$0.lane]
      }
      switch question.matter {
      case .recall(let words, let vector):
        (answer.findings, answer.omitted) = texts.recall(
          words, vector: vector, question.filter, at: question.atMilliseconds)
      case .latest(let time, let memory, let count):
        answer.findings = texts.latest(
          before: time, memory, count: Int(count), question.filter, at: question.atMilliseconds)
      case .texts, .lost: break
      }
    }
    return answer
  }

  private func loss(in space: SpaceID, among: Set<MemoryID>) throws -> SpaceAnswer {
    guard let lost = replication.lost(in: space) else { throw LibraryFault.notHeld(space) }
    var answer = SpaceAnswer()
    answer.missing = UInt32(clamping: lost.count)
    answer.findings = lost.filter { among.isEmpty || among.contains($0) }
      .prefix(SpaceAnswer.findingsMax).map { SpaceFinding(memory: $0, milliseconds: 0) }
    return answer
  }

  private func texts(of memories: [MemoryID], in space: SpaceID) throws -> [SpaceFinding] {
    let contents = try contents(of: space)
    let secrets = try store.secrets(of: space)
    var found: [SpaceFinding] = []
    var byteCount = 0
    for memory in memories where byteCount < Parcel.textBytesMax {
      guard let summary = contents.memory(memory), !summary.isForgotten,
        let text = try store.text(of: memory),
        let words = Library.open(text, as: summary.card, by: secrets)
      else { continue }
      var finding = SpaceFinding(memory: memory, milliseconds: summary.stamp.time.milliseconds)
      finding.text = words
      byteCount += words.count
      found.append(finding)
    }
    return found
  }
}
