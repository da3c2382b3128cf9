internal import Crypto
package import MemoryCore
package import MemoryStorage
package import OperationCore
internal import Primitives
package import Records

/// Why a library does not do what it was asked for.
package enum LibraryFault: Error, Hashable, Sendable {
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
  /// The memory is not an insight.
  case noInsight(MemoryID)
  /// Every id that an import may give the memory is taken.
  case noFreeID(MemoryID)
}

/// What a node knows of memories: the facts in its live tables, and the texts of the spaces that it
/// holds.
///
/// ```
/// state.db: facts ── follow ──► SpaceDirectory          whose is it, who may read it
///              │                     │
///              └─ of one space ─► SpaceContents ─┐
/// texts.db ─── open by keys.db ──► IndexedTexts ─┴─► answers
/// ```
///
/// A space is read when it is first asked for, and leaves the memory again when others are asked
/// for more often. Whatever it answers follows from the facts and texts alone, so that nodes which
/// hold the same answer the same.
///
/// Confined to one thread.
package final class Library {
  /// Bytes of all indexes, about, beyond which spaces leave the memory that were not asked for
  /// longest.
  private static let indexBytesMax = 256 << 20
  /// Facts that are read at once.
  static let factsAtOnce = 4_096
  /// Memories that one space takes.
  package static let memoriesMax = 262_144
  /// Spaces that one agent makes.
  package static let spacesMax = 1_000
  /// Bytes of memory that a card takes, about.
  private static let cardBytes = 256
  /// Spaces in memory at most.
  private static let openMax = 4_096
  /// How long a full space is taken for full, in milliseconds.
  private static let countPause: UInt64 = 10_000
  /// How long the text or key of a write may follow its card, in milliseconds.
  private static let transitMax: UInt64 = 1_000

  let facts: FactReader
  /// Texts and keys.
  package let store: MemoryStore
  /// The replication protocol, which also knows all spaces.
  package internal(set) var replication: MemoryReplication
  /// The last rows that were taken.
  private var spaceRow: Int64 = 0
  private(set) var memoryRow: Int64
  private var followedChanges: UInt64?
  // For lookup alone.
  private var spaces: [SpaceID: OpenSpace] = [:]
  /// What they take in memory, as of the last use of each.
  private var openBytes = 0
  private var useCount: UInt64 = 0
  /// The order of exports that are under way, the least recently used first.
  var exports: [(space: SpaceID, order: SpaceExport)] = []
  /// The time in milliseconds since 1970, as whoever asks has it.
  package var now: UInt64 = 0

  /// The model whose vectors are compared, where there is one.
  private let model: String?

  /// Begins with what is stored.
  package init(
    reading rows: @escaping RowReading, texts store: MemoryStore, node: NodeID,
    view: ReplicaView, model: String? = nil
  ) throws {
    self.model = model
    facts = FactReader(rows: rows)
    self.store = store
    replication = MemoryReplication(node: node, view: view)
    memoryRow = try facts.lastRow(of: LiveTables.memoryFactSchema)
    try follow()
  }

  /// Whether everything that was written is on the disk.
  package var isSynced: Bool { store.isSynced }

  /// Brings it there. Nobody is to be told of it before.
  package func sync() throws { try store.sync() }

  /// Moves what was written into the databases.
  package func close() throws { try store.emptyLogs() }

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
    // Read first, so that no card is taken without the description that precedes it.
    let lastRow = try facts.lastRow(of: LiveTables.memoryFactSchema)
    while true {
      let found = try facts.facts(
        in: LiveTables.spaceFactSchema, after: spaceRow, limit: Library.factsAtOnce)
      for (row, fact) in found {
        spaceRow = row
        if let operation = fact.content { take(operation, at: fact.stamp) }
      }
      if found.count < Library.factsAtOnce { break }
    }
    while memoryRow < lastRow {
      let found = try facts.facts(
        in: LiveTables.memoryFactSchema, after: memoryRow, limit: Library.factsAtOnce)
      for (row, fact) in found where row <= lastRow {
        memoryRow = row
        // What is not open is read from the disk when it is.
        guard spaces[fact.space] != nil, let operation = fact.content else { continue }
        let changed = spaces[fact.space]?.contents.take(operation, at: fact.stamp) ?? []
        for memory in changed { try refresh(memory, in: fact.space) }
      }
      if found.count < Library.factsAtOnce { break }
    }
  }

  private func take(_ operation: MemoryOperation, at stamp: OperationStamp) {
    replication.apply(operation, at: stamp)
    guard let space = operation.space else { return }
    if directory.isForgotten(space) { return close(space) }
    spaces[space]?.contents.owner = directory.space(space)?.owner
  }

  // MARK: Spaces in memory

  /// What one space holds. A class: thousands are open, and each is changed in its place.
  private final class OpenSpace {
    var contents: SpaceContents
    /// The texts, once somebody has searched them.
    var texts: IndexedTexts?
    var secrets: [SpaceSecret] = []
    var lastUse: UInt64 = 0
    /// How many of its names stood for nothing current when that was counted, and when it was.
    var goneCount = 0
    var countedMilliseconds: UInt64?
    var countedNames = 0
    /// What it took when that was last added up.
    private(set) var byteCount = 0

    init(contents: SpaceContents) {
      self.contents = contents
    }

    /// Finds out what it takes now, and returns how much more that is than before.
    func measure() -> Int {
      let before = byteCount
      byteCount = contents.count * Library.cardBytes + (texts?.byteCount ?? 0)
      return byteCount - before
    }
  }

  /// Refuses more memories than a space takes. What is replaced, forgotten or over is none.
  func requireRoom(for count: Int, in space: SpaceID, isImport: Bool = false) throws {
    try open(space)
    guard let entry = spaces[space] else { throw LibraryFault.unknownSpace(space) }
    func fits(_ gone: Int) -> Bool {
      entry.contents.count - gone + count <= Library.memoriesMax
    }
    if fits(entry.goneCount) { return }
    // To count them takes a while, so a full space is not counted for every request.
    // An import adds history quickly, and must not be refused on an outdated count.
    if isImport && entry.countedNames != entry.contents.count
      || entry.countedMilliseconds.map({ now >= $0 + Library.countPause }) ?? true
    {
      let contents = entry.contents
      let current = contents.currentCount(at: now)
      spaces[space]?.goneCount = contents.count - current
      spaces[space]?.countedMilliseconds = now
      spaces[space]?.countedNames = contents.count
    }
    guard fits(spaces[space]?.goneCount ?? 0) else { throw LibraryFault.full(space) }
  }

  /// Whether nobody is to have the text of a memory any more.
  func isGone(_ memory: MemorySummary) -> Bool { memory.isGone(at: now) }

  /// Whether texts and keys that were written at a time may still be in transit.
  func isRecent(_ milliseconds: UInt64) -> Bool { now < milliseconds + Library.transitMax }

  /// The memories of a space without their texts.
  package func contents(of space: SpaceID) throws -> SpaceContents {
    try open(space)
    guard let contents = spaces[space]?.contents else { throw LibraryFault.unknownSpace(space) }
    return contents
  }

  private func open(_ space: SpaceID) throws {
    useCount += 1
    if spaces[space] == nil {
      guard !directory.isForgotten(space) else { throw LibraryFault.unknownSpace(space) }
      var contents = SpaceContents(space: space, owner: directory.space(space)?.owner)
      for (_, fact) in try facts.facts(of: space, upTo: memoryRow) {
        if let operation = fact.content { _ = contents.take(operation, at: fact.stamp) }
      }
      spaces[space] = OpenSpace(contents: contents)
    }
    guard let entry = spaces[space] else { return }
    entry.lastUse = useCount
    openBytes += entry.measure()
    makeRoom(besides: space)
  }

  /// Does something with the texts of a space, which are read when they are not at hand.
  func withTexts<Value>(of space: SpaceID, _ body: (IndexedTexts) throws -> Value) throws -> Value {
    try open(space)
    if spaces[space]?.texts == nil {
      try makeIndex(of: space)
      openBytes += spaces[space]?.measure() ?? 0
      makeRoom(besides: space)
    }
    guard let texts = spaces[space]?.texts else { throw LibraryFault.notHeld(space) }
    return try body(texts)
  }

  private func makeIndex(of space: SpaceID) throws {
    let secrets = try store.secrets(of: space)
    guard let contents = spaces[space]?.contents else { throw LibraryFault.notHeld(space) }
    // Without a key another replica is asked, unless none has one either or it is still in transit.
    if secrets.isEmpty, contents.count > 0 {
      guard let known = directory.space(space),
        isRecent(known.createdMilliseconds)
          || known.keys.allSatisfy({ replication.isLost($0, of: space) })
      else { throw LibraryFault.notHeld(space) }
    }
    spaces[space]?.secrets = secrets
    var texts = IndexedTexts()
    for memory in contents.memories {
      if let summary = contents.memory(memory), !isGone(summary), summary.replacement == nil {
        texts.miss(summary)
      }
    }
    try store.forEachText(of: space) { text in
      guard texts.missing[text.memory] != nil, let summary = contents.memory(text.memory),
        let words = Library.open(text, as: summary.card, by: secrets)
      else { return }
      texts.insert(summary, MemoryOutline(words, model: model))
    }
    spaces[space]?.texts = texts
  }

  private func makeRoom(besides space: SpaceID) {
    guard openBytes > Library.indexBytesMax || spaces.count > Library.openMax else { return }
    for (name, _) in spaces.sorted(by: { $0.value.lastUse < $1.value.lastUse }) where name != space
    {
      // Half of them go at once, so that the next ones need not be looked at for long.
      guard openBytes > Library.indexBytesMax || spaces.count > Library.openMax / 2 else { return }
      close(name)
    }
  }

  /// Brings what is known of a memory up to date with its card and its text.
  func refresh(_ memory: MemoryID, in space: SpaceID) throws {
    guard let entry = spaces[space], entry.texts != nil else { return }
    guard let summary = entry.contents.memory(memory), !isGone(summary), summary.replacement == nil
    else {
      entry.texts?.remove(memory)
      return
    }
    if entry.secrets.isEmpty { entry.secrets = try store.secrets(of: space) }
    guard let text = try store.text(of: memory),
      let words = Library.open(text, as: summary.card, by: entry.secrets)
    else {
      entry.texts?.miss(summary)
      return
    }
    entry.texts?.insert(summary, MemoryOutline(words, model: model))
  }

  /// Discards the index and the cached secrets of a space, whose keys have changed.
  func dropIndex(of space: SpaceID) {
    spaces[space]?.texts = nil
    spaces[space]?.secrets = []
    openBytes += spaces[space]?.measure() ?? 0
  }

  /// Forgets what is in memory of a space, so that it is read anew.
  func close(_ space: SpaceID) { openBytes -= spaces.removeValue(forKey: space)?.byteCount ?? 0 }

  // MARK: Texts

  /// Opens a text that is the one of its card.
  static func open(
    _ text: SealedText, as card: MemoryCard, by secrets: [SpaceSecret]
  ) -> [UInt8]? {
    guard text.digest == card.digest, let mark = SpaceSecret.mark(of: text.bytes) else {
      return nil
    }
    let context = context(card.space, card.memory, card.form)
    return secrets.first { $0.publicKey.words.0 == mark }?.open(text.bytes, context: context)
  }

  /// What a sealed text belongs to.
  static func context(_ space: SpaceID, _ memory: MemoryID, _ form: MemoryForm) -> [UInt8] {
    space.bytes + memory.bytes + [form.rawValue]
  }
}
