internal import Crypto
internal import JSONText
package import MemoryCore
internal import MemoryStorage
package import OperationCore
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
  /// Further members of that, made by a model.
  private var addition: [UInt8] = []
  /// Until when it lasts, in milliseconds since 1970; 0: for ever; `nil`: as long as memories of
  /// its kind and space do.
  package var expiresMilliseconds: UInt64?
  /// Memories that it takes the place of, ascending.
  package var replaced: [MemoryID]

  /// Describes something to be remembered.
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

  /// What is searched of it.
  package var words: String { MemoryOutline(text).words }

  /// Adds what a model says that it means.
  package mutating func add(_ vector: [Int8], by model: String) {
    let numbers = Base64.text(vector.map { UInt8(bitPattern: $0) })
    var added = JSONWriter(capacity: 640)
    added.beginObject()
    added.key("model")
    added.string(model)
    added.key("vector")
    added.string(numbers)
    added.endObject()
    // The largest texts have no room for a vector, and are found without one.
    let byteCount = text.count + added.bytes.count + SpaceSecret.extraByteCount
    guard byteCount <= OperationLimits.memoryBytes.upperBound else { return }
    addition = [UInt8(ascii: ",")] + added.bytes.dropFirst()
  }

  /// What is kept.
  fileprivate var whole: [UInt8] { addition.isEmpty ? text : text.dropLast() + addition }

  /// Whether this was kept for the same text, whatever a model said of it.
  fileprivate func isKept(as whole: [UInt8]) -> Bool {
    whole == text || whole.starts(with: text.dropLast() + Array(#","model":"#.utf8))
  }
}

/// Texts that are on this disk, and what is now to be written for them.
package struct KeptMemories: Sendable {
  /// What lanes are to carry, the space's description first if it has none.
  package var operations: [MemoryOperation] = []
  /// What other holders are to have.
  package var parcel = Parcel()
  /// Memories that were written before and whose texts are not on this node.
  package var elsewhere: [MemorySummary] = []
  /// For each memory others that say nearly the same, the nearest first.
  package var similar: [[(memory: MemoryID, cosine: Int32)]] = []
}

/// Writing: the text is on the disk before anybody hears of the memory.
extension Library {
  /// How long events last that do not say it: 30 days.
  private static let eventMilliseconds: UInt64 = 30 * 86_400_000

  /// Stores texts for an agent, and creates what a new space needs. With `renewingKey` they are
  /// encrypted with a key that this node has, an additional one if need be. An import has checked
  /// for room, and does not look for similar memories.
  package func keep(
    _ list: [NewMemory], in space: SpaceID, by agent: AgentID, atMilliseconds now: UInt64,
    renewingKey: Bool = false, isImport: Bool = false
  ) throws -> KeptMemories {
    try require(.write, of: agent, in: space)
    let contents = try contents(of: space)
    let newCount = isImport ? 0 : list.count { contents.memory($0.memory) == nil }
    if newCount > 0 { try requireRoom(for: newCount, in: space) }
    var kept = KeptMemories()
    let known = directory.space(space)
    let key = try sealingKey(of: space, renewing: renewingKey)
    kept.operations = replication.announcement(of: key, in: space, by: agent).map { [$0] } ?? []
    var texts: [SealedText] = []
    for new in list {
      let (summary, earlier) = (contents.memory(new.memory), try earlier(new, in: space))
      if let summary, earlier == nil {
        if !summary.isForgotten, !summary.isOver(at: now) { kept.elsewhere.append(summary) }
        continue
      }
      // The card of an earlier attempt may be on its way, so its text is used again if possible.
      let reused = summary != nil || earlier?.isSealed(to: key.publicKey) == true ? earlier : nil
      let context = Library.context(space, new.memory, new.form)
      let sealed =
        reused?.bytes ?? key.secret?.seal(new.whole, context: context)
        ?? SpaceSecret.seal(new.whole, context: context, to: key.publicKey)
      guard let sealed else { throw LibraryFault.notHeld(space) }
      let text = SealedText(memory: new.memory, space: space, bytes: sealed)
      texts.append(text)
      kept.operations.append(
        .remember(
          MemoryCard(
            agent: agent, space: space, memory: new.memory, form: new.form,
            expiresMilliseconds: new.expiresMilliseconds
              ?? expiry(of: new.form, known?.description.lifetimeSeconds ?? 0, now),
            replaced: new.replaced, digest: text.digest, byteCount: UInt32(sealed.count))))
    }
    let isHeld = key.secret != nil && replication.isReplica(of: space)
    kept.similar = try similar(to: list, in: space, isHeld: isHeld && !isImport)
    kept.parcel = try stage(texts, in: space)
    return kept
  }

  /// The text that an earlier attempt of the request has stored. Only a node with the key can check
  /// that it is the same.
  private func earlier(_ new: NewMemory, in space: SpaceID) throws -> SealedText? {
    guard let known = try store.text(of: new.memory), known.space == space else { return nil }
    let context = Library.context(space, new.memory, new.form)
    if let secret = try store.secrets(of: space).first(where: { known.isSealed(to: $0.publicKey) })
    {
      guard let kept = secret.open(known.bytes, context: context), new.isKept(as: kept) else {
        throw LibraryFault.nameTaken(new.memory)
      }
    }
    return known
  }

  private func sealingKey(of space: SpaceID, renewing: Bool) throws -> SealingKey {
    var effects = ReplicationEffects()
    return try withCore(&effects) { core, store, effects in
      let count = try store.secrets(of: space).count
      let key = try core.sealingKey(of: space, renewing: renewing, store: &store) {
        Entropy.digest()
      }
      if try store.secrets(of: space).count > count { effects.changedKeys.append(space) }
      return key
    }
  }

  private func stage(_ texts: [SealedText], in space: SpaceID) throws -> Parcel {
    var effects = ReplicationEffects()
    return try withCore(&effects) { try $0.stage(texts, in: space, store: &$1, into: &$2) }
  }

  /// Makes the keys of a space, for its description by an agent.
  package func makeKey(
    of space: SpaceID, for agent: AgentID
  ) throws -> (publicKey: Digest, parcel: Parcel) {
    if directory.space(space) == nil {
      let own = directory.spaces(of: agent).count { directory.space($0)?.owner == agent }
      guard own < Library.spacesMax else { throw LibraryFault.tooManySpaces(agent) }
    }
    return (try sealingKey(of: space, renewing: true).publicKey, try stage([], in: space))
  }

  private func expiry(of form: MemoryForm, _ lifetimeSeconds: UInt64, _ now: UInt64) -> UInt64 {
    if lifetimeSeconds > 0 { return now + lifetimeSeconds * 1_000 }
    return form == .event ? now + Library.eventMilliseconds : 0
  }

  private func similar(
    to list: [NewMemory], in space: SpaceID, isHeld: Bool
  ) throws -> [[(memory: MemoryID, cosine: Int32)]] {
    guard isHeld else { return list.map { _ in [] } }
    let contents = try contents(of: space)
    return try withTexts(of: space) { texts in
      list.map { new in
        texts.similar(to: MemoryOutline(new.text).words).map {
          (memory: contents.memory($0.memory)?.original ?? $0.memory, cosine: $0.cosine)
        }.filter {
          $0.memory != new.memory && !new.replaced.contains($0.memory)
        }
      }
    }
  }
}
