internal import Crypto
package import MemoryCore
package import MemoryStorage
package import Operations
internal import Primitives
package import Records
internal import SwarmState

/// Why an engine does not do what it was asked for.
package enum MemoryEngineFault: Error, Hashable, Sendable {
  /// Nobody has described the space here, or it is forgotten.
  case unknownSpace(SpaceID)
  /// No memory of this name has come here, or it is forgotten.
  case unknownMemory(MemoryID)
  /// The agent may not do this in the space.
  case notAllowed(SpaceID, needs: SpaceRight)
  /// This node does not hold the space, or lacks its keys.
  case notHeld(SpaceID)
  /// The space takes no more memories.
  case full(SpaceID)
  /// The agent has as many spaces as it may.
  case tooManySpaces(AgentID)
  /// Another text is kept under the name.
  case nameTaken(MemoryID)
  /// The agent is neither the memory's author nor the owner of its space.
  case notAuthor(MemoryID)
  /// The request has used up its slice of indexing work; it can go on in the next round.
  case indexing
  /// The agent claims no such link.
  case unknownLink
  /// The memory is not an insight.
  case noInsight(MemoryID)
  /// Every id that an import may give the memory is taken.
  case noFreeID(MemoryID)
}

/// The engine of agent memory at one node: metadata from the live tables, and the texts of the
/// spaces that it replicates.
///
/// ```
/// state.db: facts ──► SpaceDirectory                whose is it, who may read it
///              ├────► SpaceReader                   one memory at a time
///              ▼
/// texts.db: texts ──► MemoryCatalog                 counts, lists, keys and sessions; on disk
///                          └──► SearchIndex         recall; in memory
/// ```
///
/// Whatever it answers follows from the facts and texts alone, so that nodes which hold the same
/// answer the same. No request reads all facts or texts of a space. Keeping the catalog current and
/// loading a search index are done in slices: a request that needs more than a slice throws
/// `indexing`, and is repeated in the next round.
///
/// Confined to one thread.
package final class MemoryEngine {
  /// Facts that are read at once.
  static let factsAtOnce = 4_096
  /// Memories that one space takes.
  package static let memoriesMax = 262_144
  /// Spaces that one agent makes.
  package static let spacesMax = 1_000
  /// How long the text or key of a write may follow its card, in milliseconds.
  private static let transitMax: UInt64 = 1_000
  /// From so many facts on the contents of a memory are cached, and how many memories' are.
  private static let cachedFrom = 64
  private static let cachedMax = 1_024
  private static let recentMax = 256

  let facts: FactReader
  let followed: FollowedFacts
  /// Texts and keys.
  package let store: MemoryStore
  /// The replication protocol, which also knows all spaces.
  package internal(set) var replication: MemoryReplication
  /// The last row about spaces that was followed.
  private(set) var spaceRow: Int64 = 0
  private var followedChanges: UInt64?
  /// Spaces that were described since `takeOwners`.
  private var described: [SpaceID] = []
  /// The contents of memories with many facts, as of `indexing.row`. For lookup alone.
  var cached: [MemoryReference: SpaceContents] = [:]
  /// The same for other memories that were read lately: a recall reads each several times.
  var recent: [MemoryReference: SpaceContents] = [:]
  var indexing = IndexingState()
  /// The exports of memories that fill more than a page, the least recently used first.
  var exports: [SpaceExport] = []
  /// The embedding model whose vectors are compared, where there is one.
  package internal(set) var model: EmbeddingModel?
  /// The time in milliseconds since 1970, as whoever asks has it.
  package var now: UInt64 = 0

  /// Begins with what is stored.
  package init(
    reading rows: @escaping RowReading, texts store: MemoryStore, node: NodeID,
    view: ReplicaView, model: EmbeddingModel? = nil
  ) throws {
    self.model = model
    facts = FactReader(rows: rows)
    followed = FollowedFacts(facts)
    self.store = store
    replication = MemoryReplication(node: node, view: view)
    try follow()
    try openCatalog()
  }

  var catalog: MemoryCatalog { store.catalog }

  /// The row of the last fact about a memory that was followed.
  package var followedRow: Int64 { followed.lastRow }

  /// Whether everything that was written is on the disk.
  package var isSynced: Bool { store.isSynced }

  /// Brings it there. Nobody is to be told of it before.
  package func sync() throws { try store.sync() }

  /// Moves what was written into the databases.
  package func close() throws { try store.truncateLogs() }

  // MARK: Following the lanes

  /// Takes what has come to the disk, unless its owner has counted as many changes there as the
  /// last time: to find nothing takes longer than most requests.
  package func follow(afterChanges count: UInt64) throws {
    guard count != followedChanges else { return }
    try follow()
    followedChanges = count
  }

  /// Takes what has come to the disk since the last time.
  package func follow() throws {
    // No card is taken without the description that precedes it.
    try followed.follow(after: followSpaces)
  }

  private func followSpaces() throws {
    while true {
      let found = try facts.facts(
        in: LiveTables.spaceFactSchema, after: spaceRow, limit: MemoryEngine.factsAtOnce)
      for (row, fact) in found {
        spaceRow = row
        if let operation = fact.content { take(operation, at: fact.stamp) }
      }
      if found.count < MemoryEngine.factsAtOnce { break }
    }
  }

  private func take(_ operation: MemoryOperation, at stamp: OperationStamp) {
    replication.apply(operation, at: stamp)
    guard let space = operation.space else { return }
    if case .describe = operation { described.append(space) }
    if directory.isForgotten(space) { closeIndex(of: space) }
  }

  /// The owners of the spaces that were described since the last call.
  package func takeOwners() -> [(space: SpaceID, owner: AgentID)] {
    defer { described = [] }
    return described.compactMap { space in directory.space(space)?.owner.map { (space, $0) } }
  }

  // MARK: Memories

  /// Reads the memories of a space, without their texts.
  package func reader(of space: SpaceID) throws -> SpaceReader {
    guard !directory.isForgotten(space) else { throw MemoryEngineFault.unknownSpace(space) }
    try catalogFacts()
    let owner = directory.owner(of: space)
    return SpaceReader { [self] memory in
      var contents = try contents(about: MemoryReference(memory, in: space))
      contents.owner = owner
      return contents
    }
  }

  private func contents(about memory: MemoryReference) throws -> SpaceContents {
    if let known = cached[memory] ?? recent[memory] { return known }
    var contents = SpaceContents(space: memory.space, owner: nil)
    var taken: Set<Int64> = []
    var (names, done) = ([memory.memory], Set<MemoryID>())
    while let name = names.popLast() {
      guard done.insert(name).inserted else { continue }
      let mentions = try catalog.mentions(of: name).flatMap { try facts.fact(at: $0) }
      for (row, fact) in try followed.facts(about: name) + mentions
      where row <= indexing.row && fact.space == memory.space && taken.insert(row).inserted {
        if let operation = fact.content { contents.apply(operation, at: fact.stamp) }
      }
      if name == memory.memory { names += contents.relatives(of: name) }
    }
    // The facts of a copy or an original would not reach the cache.
    if taken.count >= MemoryEngine.cachedFrom, done.count == 1 {
      if cached.count >= MemoryEngine.cachedMax { cached = [:] }
      cached[memory] = contents
    } else if !taken.isEmpty, done.count == 1 {
      if recent.count >= MemoryEngine.recentMax { recent.removeAll(keepingCapacity: true) }
      recent[memory] = contents
    }
    return contents
  }

  /// Whether an agent may delete a memory, or replace it.
  package func mayRemove(_ card: MemoryMetadata, _ agent: AgentID) -> Bool {
    card.agent == agent || isOwner(agent, of: card.space)
  }

  /// Whether an agent owns a space, which it does of its own before that is described.
  package func isOwner(_ agent: AgentID, of space: SpaceID) -> Bool {
    directory.space(space).map { $0.owner == agent } ?? (space == directory.ownSpace(of: agent))
  }

  /// Refuses more memories than a space takes. What is replaced, forgotten or over is none.
  func requireRoom(for count: Int, in space: SpaceID) throws {
    try catalogFacts()
    if try catalog.summary(of: space).count + count <= MemoryEngine.memoriesMax { return }
    try evaluateAll(in: space)
    let current = try catalog.summary(of: space).count - catalog.expiredCount(in: space, at: now)
    guard current + count <= MemoryEngine.memoriesMax else { throw MemoryEngineFault.full(space) }
  }

  /// Whether texts and keys that were written at a time may still be in transit.
  func isRecent(_ milliseconds: UInt64) -> Bool { now < milliseconds + MemoryEngine.transitMax }

  // MARK: Texts

  /// Opens a text that is the one of its card.
  static func open(
    _ text: EncryptedContent, as card: MemoryMetadata, by secrets: [SpaceSecret]
  ) -> [UInt8]? {
    guard text.digest == card.digest, let mark = SpaceSecret.keyID(of: text.bytes) else {
      return nil
    }
    let context = context(card.space, card.memory, card.form)
    return secrets.first { $0.publicKey.words.0 == mark }?.decrypt(text.bytes, context: context)
  }

  /// What a sealed text belongs to.
  static func context(_ space: SpaceID, _ memory: MemoryID, _ form: MemoryForm) -> [UInt8] {
    space.bytes + memory.bytes + [form.rawValue]
  }
}
