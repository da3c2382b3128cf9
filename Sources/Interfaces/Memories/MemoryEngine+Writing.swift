internal import Crypto
package import MemoryCore
internal import MemoryStorage
package import Operations
package import Primitives
package import Records

/// Something to be remembered.
package struct NewMemory: Sendable {
  /// Its name.
  package var memory: MemoryID
  /// What it is.
  package var form: MemoryForm
  /// What it says: a JSON object.
  package let text: [UInt8]
  /// The key that it is written under, which the text has too.
  package var key: String?
  /// Until when it lasts, in milliseconds since 1970; 0: for ever; `nil`: as long as memories of
  /// its kind and space do.
  package var expiresMilliseconds: UInt64?
  /// Memories that it takes the place of, ascending.
  package var replaced: [MemoryID]

  package init(
    memory: MemoryID, form: MemoryForm, text: [UInt8], expiresMilliseconds: UInt64?,
    replaced: [MemoryID]
  ) {
    self.memory = memory
    self.form = form
    self.text = text
    self.expiresMilliseconds = expiresMilliseconds
    self.replaced = replaced
  }

  /// Whether this was kept for the same text. Versions before 0.8 have added a model's vector.
  fileprivate func isKept(as whole: [UInt8]) -> Bool {
    whole == text || whole.starts(with: text.dropLast() + Array(#","model":"#.utf8))
  }
}

/// Texts that are on this disk, and what is now to be written for them.
package struct KeptMemories: Sendable {
  /// What lanes are to carry, the space's description first if it has none.
  package var operations: [MemoryOperation] = []
  /// The stamps of the memories that have a card already.
  package var earlier: [OperationStamp] = []
  /// What other holders are to have.
  package var parcel = ReplicaBatch()
  /// Memories that were written before and whose texts are not on this node.
  package var elsewhere: [MemorySummary] = []
  /// For each memory others that say nearly the same, the nearest first.
  package var similar: [[(memory: MemoryID, similarity: Int32)]] = []
}

/// Writing: the text is on the disk before anybody hears of the memory.
extension MemoryEngine {
  /// The default TTL of events and transcripts: 30 days.
  private static let eventMilliseconds: UInt64 = 30 * 86_400_000
  /// Older versions that are kept of a key.
  package static let versionsMax = 10
  /// Links that one request moves to new versions.
  private static let movedLinksMax = 500

  /// Stores texts for an agent, and creates what a new space needs. With `renewingKey` they are
  /// encrypted with a key that this node has, an additional one if need be. An import has checked
  /// for room, and does not look for similar memories.
  package func keep(
    _ list: [NewMemory], in space: SpaceID, by agent: AgentID, atMilliseconds now: UInt64,
    renewingKey: Bool = false, isImport: Bool = false
  ) throws -> KeptMemories {
    // The rules of their panel say who writes transcripts, and they are not in the catalog.
    let areTranscripts = list.first?.form == .transcript
    if !areTranscripts { try require(.write, of: agent, in: space) }
    let reader = try reader(of: space)
    let summaries = try list.map { try reader.memory($0.memory) }
    let fresh = zip(list, summaries).filter { $1 == nil }.map(\.0)
    if !isImport, !areTranscripts { try admit(fresh, in: space, by: agent, reader) }
    var kept = KeptMemories(earlier: summaries.compactMap { $0?.stamp })
    let known = directory.space(space)
    let key = try sealingKey(of: space, renewing: renewingKey)
    kept.operations = replication.announcement(of: key, in: space, by: agent).map { [$0] } ?? []
    var texts: [EncryptedContent] = []
    var upserts: [MemoryMetadata] = []
    for (new, summary) in zip(list, summaries) {
      let earlier = try earlier(new, in: space)
      if let summary, earlier == nil {
        if !summary.isForgotten, !summary.isExpired(at: now) { kept.elsewhere.append(summary) }
        continue
      }
      // The card of an earlier attempt may be on its way, so its text is used again if possible.
      let reused = summary != nil || earlier?.isEncrypted(to: key.publicKey) == true ? earlier : nil
      let context = MemoryEngine.context(space, new.memory, new.form)
      let sealed =
        reused?.bytes ?? key.secret?.encrypt(new.text, context: context)
        ?? SpaceSecret.encrypt(new.text, context: context, to: key.publicKey)
      guard let sealed else { throw MemoryEngineFault.notHeld(space) }
      let text = EncryptedContent(memory: new.memory, space: space, bytes: sealed)
      texts.append(text)
      let card = MemoryMetadata(
        agent: agent, space: space, memory: new.memory, form: new.form,
        expiresMilliseconds: new.expiresMilliseconds
          ?? expiry(of: new.form, known?.description.lifetimeSeconds ?? 0, now),
        replaced: new.replaced, digest: text.digest, byteCount: UInt32(sealed.count))
      kept.operations.append(.remember(restricting(card)))
      if new.key != nil, summary == nil, !isImport { upserts.append(card) }
    }
    kept.operations += try followUps(of: upserts, reader)
    let isHeld = key.secret != nil && replication.isReplica(of: space)
    kept.similar = try similar(to: list, in: space, isHeld: isHeld && !isImport && !areTranscripts)
    kept.parcel = try stage(texts, in: space)
    return kept
  }

  /// Refuses new memories that replace what the agent may not delete, or do not fit the space.
  private func admit(
    _ list: [NewMemory], in space: SpaceID, by agent: AgentID, _ reader: SpaceReader
  ) throws {
    let replaced = try Set(list.flatMap(\.replaced)).sorted().compactMap { try reader.memory($0) }
    if let foreign = replaced.first(where: { !mayRemove($0.card, agent) }) {
      throw MemoryEngineFault.notAuthor(foreign.card.memory)
    }
    let growth = list.count - replaced.count { $0.isCurrent(at: now) }
    if growth > 0 { try requireRoom(for: growth, in: space) }
  }

  /// The text that an earlier attempt of the request has stored. Only a node with the key can check
  /// that it is the same.
  private func earlier(_ new: NewMemory, in space: SpaceID) throws -> EncryptedContent? {
    guard let known = try store.text(of: new.memory), known.space == space else { return nil }
    let context = MemoryEngine.context(space, new.memory, new.form)
    if let secret = try store.secrets(of: space).first(where: { known.isEncrypted(to: $0.publicKey) })
    {
      guard let kept = secret.decrypt(known.bytes, context: context), new.isKept(as: kept) else {
        throw MemoryEngineFault.nameTaken(new.memory)
      }
    }
    return known
  }

  private func sealingKey(of space: SpaceID, renewing: Bool) throws -> WriteKey {
    var effects = ReplicationEffects()
    return try withCore(&effects) { core, store, effects in
      let count = try store.secrets(of: space).count
      let key = try core.writeKey(of: space, renewing: renewing, store: &store) {
        Entropy.digest()
      }
      if try store.secrets(of: space).count > count { effects.changedKeys.append(space) }
      return key
    }
  }

  private func stage(_ texts: [EncryptedContent], in space: SpaceID) throws -> ReplicaBatch {
    var effects = ReplicationEffects()
    return try withCore(&effects) { try $0.stage(texts, in: space, store: &$1, into: &$2) }
  }

  /// Makes the keys of a space, for its description by an agent.
  package func makeKey(
    of space: SpaceID, for agent: AgentID
  ) throws -> (publicKey: Digest, parcel: ReplicaBatch) {
    if directory.space(space) == nil {
      let own = directory.spaces(of: agent).count { directory.owner(of: $0) == agent }
      guard own < MemoryEngine.spacesMax else { throw MemoryEngineFault.tooManySpaces(agent) }
    }
    return (try sealingKey(of: space, renewing: true).publicKey, try stage([], in: space))
  }

  private func expiry(of form: MemoryForm, _ lifetimeSeconds: UInt64, _ now: UInt64) -> UInt64 {
    if lifetimeSeconds > 0 { return now + lifetimeSeconds * 1_000 }
    return form == .event || form == .transcript ? now + MemoryEngine.eventMilliseconds : 0
  }

  private func similar(
    to list: [NewMemory], in space: SpaceID, isHeld: Bool
  ) throws -> [[(memory: MemoryID, similarity: Int32)]] {
    guard isHeld, let index = try searchIndexAtHand(of: space) else { return list.map { _ in [] } }
    let reader = try reader(of: space)
    return try list.map { new in
      try index.similar(to: MemoryOutline(new.text).words).compactMap { text, similarity in
        // The index may lag.
        guard let found = try reader.memory(withText: text), found.isCurrent(at: now),
          found.card.memory != new.memory, !new.replaced.contains(found.card.memory)
        else { return nil }
        return (found.card.memory, similarity)
      }
    }
  }

  /// A card that replaces nothing of others unless its agent owns the space, also where a memory
  /// that it names has not reached this node.
  func restricting(_ card: MemoryMetadata) -> MemoryMetadata {
    var card = card
    card.isRestricted =
      !card.replaced.isEmpty && !isOwner(card.agent, of: card.space)
      && replication.view.protocolVersion >= MemoryMetadata.keyVersion
    return card
  }

  /// Deletes what new cards push out of the histories of their keys.
  private func trimming(_ cards: [MemoryMetadata], _ reader: SpaceReader) throws
    -> [MemoryOperation]
  {
    var operations: [MemoryOperation] = []
    // Of the cards of this request, which the reader does not know yet.
    var histories: [MemoryID: [MemoryMetadata]] = [:]
    for card in cards {
      var stored = card
      stored.replaced.removeAll { histories[$0] != nil }
      let older = try reader.history(
        of: stored, limit: 4 * MemoryEngine.versionsMax, crossesGaps: false
      )
      .sorted { $1.stamp < $0.stamp }
      let history = card.replaced.flatMap { histories[$0] ?? [] } + older.map(\.card)
      histories[card.memory] = [card] + history.prefix(MemoryEngine.versionsMax)
      for old in history.dropFirst(MemoryEngine.versionsMax) where mayRemove(old, card.agent) {
        operations.append(
          .forget(MemoryDeletion(agent: card.agent, space: card.space, memory: old.memory)))
      }
    }
    return operations
  }

  /// The operations that follow the cards of an upsert: the agent's links move to them, and their
  /// oldest versions are deleted.
  private func followUps(of cards: [MemoryMetadata], _ reader: SpaceReader) throws
    -> [MemoryOperation]
  {
    var successors: [MemoryID: MemoryID] = [:]
    for card in cards.reversed() {
      for old in card.replaced { successors[old] = successors[card.memory] ?? card.memory }
    }
    var operations = try trimming(cards, reader)
    var moved: Set<MemoryLink> = []
    for card in cards {
      let claims = try card.replaced.flatMap { try reader.contents($0).claims(at: $0) }
      for var link in claims
      where link.agent == card.agent && moved.count < MemoryEngine.movedLinksMax
        && moved.insert(link).inserted
      {
        operations.append(
          .link(
            MemoryLink(
              removing: link.relation, agent: link.agent, space: link.space, source: link.source,
              target: link.target)))
        link.source = successors[link.source] ?? link.source
        link.target = successors[link.target] ?? link.target
        if link.source != link.target { operations.append(.link(link)) }
      }
    }
    return operations
  }
}
