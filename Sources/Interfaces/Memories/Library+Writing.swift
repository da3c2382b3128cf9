internal import Crypto
internal import JSONText
internal import MemoryCore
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
  /// For each memory others that say nearly the same, the nearest first.
  package var similar: [[(memory: MemoryID, cosine: Int32)]] = []
}

/// Writing: the text is on the disk before anybody hears of the memory.
extension Library {
  /// How long events last that do not say it: 30 days.
  private static let eventMilliseconds: UInt64 = 30 * 86_400_000

  /// Keeps texts for an agent. What they need of a new space is made with them.
  package func keep(
    _ list: [NewMemory], in space: SpaceID, by agent: AgentID, atMilliseconds now: UInt64
  ) throws -> KeptMemories {
    try require(.write, of: agent, in: space)
    try requireRoom(for: list.count, in: space)
    let contents = try contents(of: space)
    var kept = KeptMemories()
    let known = directory.space(space)
    let secrets = try store.secrets(of: space)
    // One that the space does not name was made for a description that nobody got.
    var secret =
      if let known {
        known.keys.lazy.compactMap { key in secrets.first { $0.publicKey == key } }.first
      } else { secrets.first }
    if known == nil {
      let made = try secret ?? makeSecret(of: space)
      secret = made
      kept.operations = [
        .describe(
          SpaceDescription(
            agent: agent, space: space, name: space == .common ? "common" : "own",
            readers: space == .common ? .swarm : .owner, key: made.publicKey))
      ]
    }
    // Each time: nobody may have waited for the key, and a holder's word for a text covers it.
    if let secret { kept.parcel.keys = [Parcel.Key(space: space, seed: secret.seed)] }
    for new in list {
      // The request is repeated, and the text is still on its way here.
      if contents.memory(new.memory) != nil, try store.text(of: new.memory) == nil { continue }
      let context = Library.context(space, new.memory, new.form)
      let sealed =
        try earlier(new, in: space, secrets) ?? secret?.seal(new.whole, context: context)
        ?? known?.keys.lazy.compactMap {
          SpaceSecret.seal(new.whole, context: context, to: $0)
        }.first
      guard let sealed else { throw LibraryFault.notHeld(space) }
      let text = SealedText(memory: new.memory, space: space, bytes: sealed)
      kept.parcel.texts.append(text)
      kept.operations.append(
        .remember(
          MemoryCard(
            agent: agent, space: space, memory: new.memory, form: new.form,
            expiresMilliseconds: new.expiresMilliseconds
              ?? expiry(of: new.form, known?.description.lifetimeSeconds ?? 0, now),
            replaced: new.replaced, digest: text.digest, byteCount: UInt32(sealed.count))))
    }
    kept.similar = try similar(to: list, in: space, isHeld: secret != nil && holds(space))
    try store.keep(kept.parcel.texts)
    chores.unchecked.insert(space)
    return kept
  }

  /// The text as it is kept already, because the request is repeated. It must stay as it is: its
  /// card may be on its way.
  private func earlier(
    _ new: NewMemory, in space: SpaceID, _ secrets: [SpaceSecret]
  ) throws -> [UInt8]? {
    guard let known = try store.text(of: new.memory) else { return nil }
    let context = Library.context(space, new.memory, new.form)
    // Who holds no key cannot compare them.
    let mark = SpaceSecret.mark(of: known.bytes)
    if let secret = secrets.first(where: { $0.publicKey.words.0 == mark }) {
      guard let kept = secret.open(known.bytes, context: context), new.isKept(as: kept) else {
        throw LibraryFault.nameTaken(new.memory)
      }
    }
    return known.bytes
  }

  /// Makes the keys of a space, for its description by an agent.
  package func makeKey(
    of space: SpaceID, for agent: AgentID
  ) throws -> (publicKey: Digest, parcel: Parcel) {
    if directory.space(space) == nil {
      let own = directory.spaces(of: agent).count { directory.space($0)?.owner == agent }
      guard own < Library.spacesMax else { throw LibraryFault.tooManySpaces(agent) }
    }
    let keys = directory.space(space)?.keys ?? []
    let secrets = try store.secrets(of: space)
    let secret =
      try secrets.first { keys.contains($0.publicKey) } ?? secrets.first ?? makeSecret(of: space)
    var parcel = Parcel()
    parcel.keys = [Parcel.Key(space: space, seed: secret.seed)]
    return (secret.publicKey, parcel)
  }

  private func makeSecret(of space: SpaceID) throws -> SpaceSecret {
    let secret = SpaceSecret(seed: Entropy.digest())
    try store.keep(secret, of: space)
    return secret
  }

  private func expiry(of form: MemoryForm, _ lifetimeSeconds: UInt64, _ now: UInt64) -> UInt64 {
    if lifetimeSeconds > 0 { return now + lifetimeSeconds * 1_000 }
    return form == .event ? now + Library.eventMilliseconds : 0
  }

  private func similar(
    to list: [NewMemory], in space: SpaceID, isHeld: Bool
  ) throws -> [[(memory: MemoryID, cosine: Int32)]] {
    guard isHeld else { return list.map { _ in [] } }
    return try withTexts(of: space) { texts in
      list.map { new in
        texts.similar(to: MemoryOutline(new.text).words).filter {
          $0.memory != new.memory && !new.replaced.contains($0.memory)
        }
      }
    }
  }
}
