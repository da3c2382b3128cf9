package import MemoryCore
internal import MemoryStorage
package import Operations
package import Records
internal import Retrieval
internal import SwarmState
internal import TextSearch

/// Access checks, and a replica's responses to queries.
extension MemoryEngine {
  /// Returns the space that contains a memory.
  package func space(of memory: MemoryID) throws -> SpaceID {
    guard let original = try card(of: memory) else { throw MemoryEngineFault.unknownMemory(memory) }
    return original.card.space
  }

  /// Returns a memory's card, in any space, erased or not.
  func card(of memory: MemoryID) throws -> (stamp: OperationStamp, card: MemoryMetadata)? {
    // Any agent that knows the ID can write any number of facts about it, but the card is among the
    // first.
    let cards = try facts.facts(about: memory, limit: MemoryEngine.factBatchSize).compactMap {
      _, fact in
      if case .remember(let card)? = fact.content { (fact.stamp, card) } else { nil }
    }
    return cards.min { $0.0 < $1.0 }
  }

  /// Returns the cards that an earlier attempt of a write left in a since-erased space, which a
  /// retry must not recreate. Throws if the IDs belong to another agent or space.
  package func erasedCards(
    of memories: [MemoryID], by agent: AgentID, writingTo space: SpaceID
  ) throws -> [(stamp: OperationStamp, card: MemoryMetadata)] {
    guard let id = memories.first, let original = try card(of: id)?.card else { return [] }
    let isErased = directory.isForgotten(original.space)
    guard original.agent == agent, isErased || original.space == space else {
      throw MemoryEngineFault.idTaken(id)
    }
    return isErased ? try memories.compactMap { try card(of: $0) } : []
  }

  /// Returns a directory of one space as of a stamp.
  package func directory(of space: SpaceID, asOf stamp: OperationStamp) throws -> SpaceDirectory {
    var directory = SpaceDirectory()
    for (_, fact) in try facts.facts(about: space) where fact.stamp <= stamp {
      if let operation = fact.content { directory.apply(operation, at: fact.stamp) }
    }
    return directory
  }

  /// Returns a memory that the agent may read, without its text.
  package func memory(_ memory: MemoryID, for agent: AgentID) throws -> MemorySummary {
    let space = try space(of: memory)
    // A memory that the agent may not read is reported as unknown.
    guard directory.right(of: agent, in: space) >= .read,
      let summary = try reader(of: space).memory(memory), !summary.isForgotten,
      !summary.isExpired(at: now), summary.original == nil, summary.card.form != .transcript
    else { throw MemoryEngineFault.unknownMemory(memory) }
    return summary
  }

  /// Throws unless the agent has `right` in the space.
  package func require(_ right: SpaceRight, of agent: AgentID, in space: SpaceID) throws {
    let granted = directory.right(of: agent, in: space)
    if granted >= right { return }
    let isKnown = granted > .nothing || directory.owner(of: space) == agent
    throw isKnown
      ? MemoryEngineFault.notAllowed(space, needs: right) : MemoryEngineFault.unknownSpace(space)
  }

  /// Runs a query on a space that this node replicates.
  package func response(_ query: SpaceQuery) throws -> SpaceResponse {
    try response(query, isAllReadable: false)
  }

  private func response(_ query: SpaceQuery, isAllReadable: Bool) throws -> SpaceResponse {
    var response = SpaceResponse()
    let space = query.space
    let isReplica = replication.isReplica(of: space)
    if case .texts(let memories) = query.kind {
      response.hits = try texts(of: memories, in: space)
      // The home node can read its own texts before it has handed them off.
      guard isReplica || !response.hits.isEmpty else { throw MemoryEngineFault.notReplica(space) }
      return response
    }
    // A non-replica's surplus texts are incomplete.
    guard isReplica else { throw MemoryEngineFault.notReplica(space) }
    if case .lost(let among) = query.kind { return try lostMemories(in: space, among: Set(among)) }
    let changeCount = store.changeCount
    try requireKey(of: space)
    try evaluateAll(in: space)
    switch query.kind {
    case .recall(let words, let embedding): try recall(words, embedding, query, into: &response)
    case .page(let position, let count, let isAscending):
      try page(
        of: query, beyond: position, count: Int(count), isAscending: isAscending, into: &response)
    case .sessions(let position, let count):
      response.hits = try sessions(in: space, beyond: position, count: Int(count))
    case .versions(let keys):
      response.hits = try versions(of: keys, by: query.filter.author, in: space)
    case .hidden(let memories):
      response.hits = try hiddenVersions(by: memories, in: space)
    case .superseded(let position, let count):
      try page(of: query, beyond: position, count: Int(count), isAscending: false, into: &response)
      response.missing = UInt32(clamping: try catalog.unreadableSupersededCount(in: space))
      return response
    case .texts, .lost: break
    }
    if isAllReadable, store.changeCount == changeCount { return response }
    response.missing = UInt32(clamping: try catalog.unreadableCount(in: space))
    guard response.missing > 0 else { return response }
    let missing = try [.absent, .locked].flatMap {
      try catalog.lastEntries($0, in: space, limit: MemoryEngine.recentEntriesChecked)
    }
    response.isBehind = try stamps(of: missing, seenBy: query).contains {
      isRecent($0.time.milliseconds)
    }
    return response
  }

  /// Runs queries if no other replica could add to the results; otherwise returns `nil`.
  package func localResponses(_ queries: [SpaceQuery]) throws -> [SpaceResponse]? {
    guard replication.view.isCaughtUp else { return nil }
    // Checked first, because a search would have to be repeated.
    for query in queries {
      guard replication.isReplica(of: query.space) else { return nil }
      try evaluateAll(in: query.space)
      guard try catalog.unreadableCount(in: query.space) == 0 else { return nil }
    }
    let responses = try queries.map { try response($0, isAllReadable: true) }
    return zip(responses, queries).allSatisfy { $0.shortfall(of: $1) == 0 } ? responses : nil
  }

  /// Looks up each result in the given spaces; `nil` for a deleted memory.
  package func summaries(of hits: [SpaceHit], in spaces: [SpaceID]) throws
    -> [MemorySummary?]
  {
    let readers = try spaces.map(reader)
    return try hits.map { hit in
      try readers.compactMap { try $0.memory(withText: hit.memory) }.first { !$0.isForgotten }
    }
  }

  /// Returns a memory's text, if this node can decrypt it.
  package func text(of memory: MemorySummary) throws -> [UInt8]? {
    try texts(of: [memory.textID], in: memory.card.space).first?.text
  }

  /// The number of recent entries that are checked for a write that a query should wait for.
  private static var recentEntriesChecked: Int { 16 }

  /// Throws if this node has no key for the space, so that another replica is queried, unless every
  /// key is lost or the key is still in transit.
  private func requireKey(of space: SpaceID) throws {
    _ = try reader(of: space)
    guard try store.secrets(of: space).isEmpty, try catalog.summary(of: space).count > 0 else {
      return
    }
    guard let spaceSummary = directory.space(space),
      isRecent(spaceSummary.createdMilliseconds)
        || spaceSummary.keys.allSatisfy({ replication.isLost($0, of: space) })
    else { throw MemoryEngineFault.notReplica(space) }
  }

  private func recall(
    _ words: String, _ embedding: Embedding?, _ query: SpaceQuery,
    into response: inout SpaceResponse
  ) throws {
    let isComparable = embedding.map { $0.model == model?.tag } ?? false
    var text = TextQuery(
      "\(words) \(MemoryOutline.months(in: words))",
      vector: isComparable ? embedding.flatMap { TextVector($0.numbers) } : nil)
    let (index, statistics) = try searchIndex(for: text.terms, query)
    text.corpusStatistics = statistics
    response.isApproximate = statistics != nil
    (response.hits, response.omitted) = index.recall(
      text, query.filter, at: query.atMilliseconds)
    response.searched = UInt32(statistics?.textCount ?? index.count)
    response.unembedded = UInt32(isComparable ? index.unembeddedCount : index.count)
    // Before its first vector a replica does not know the model's dimensions.
    guard let embedding, let model, model.tags.contains(embedding.model), response.unembedded > 0
    else { return }
    let unembeddedEntries = try catalog.lastEntries(
      .ready, in: query.space, limit: MemoryEngine.recentEntriesChecked
    )
    .filter { $0.model == 0 }
    response.awaitsVectors = try stamps(of: unembeddedEntries, seenBy: query).contains {
      now < $0.time.milliseconds + MemoryEngine.vectorWaitMilliseconds
    }
  }

  /// Returns the stamps of the entries that the query's position covers.
  private func stamps(of entries: [CatalogEntry], seenBy query: SpaceQuery) throws
    -> [OperationStamp]
  {
    let reader = try reader(of: query.space)
    return try entries.compactMap { try reader.memory($0.memory)?.stamp }
      .filter { $0.number <= query.position[$0.lane] }
  }

  private func lostMemories(in space: SpaceID, among: Set<MemoryID>) throws -> SpaceResponse {
    guard let lost = replication.lost(in: space) else { throw MemoryEngineFault.notReplica(space) }
    var response = SpaceResponse()
    response.missing = UInt32(clamping: lost.count)
    response.hits = lost.filter { among.isEmpty || among.contains($0) }
      .prefix(SpaceResponse.hitsMax).map { SpaceHit($0) }
    return response
  }

  private func texts(of memories: [MemoryID], in space: SpaceID) throws -> [SpaceHit] {
    let reader = try reader(of: space)
    let secrets = try store.secrets(of: space)
    var hits: [SpaceHit] = []
    var byteCount = 0
    for memory in memories where byteCount < ReplicaBatch.textBytesMax {
      guard let summary = try reader.memory(memory), !summary.isForgotten,
        let text = try store.text(of: memory),
        let plaintext = MemoryEngine.decrypt(text, as: summary.card, by: secrets)
      else { continue }
      var hit = SpaceHit(memory)
      hit.text = plaintext
      byteCount += plaintext.count
      hits.append(hit)
    }
    return hits
  }
}
