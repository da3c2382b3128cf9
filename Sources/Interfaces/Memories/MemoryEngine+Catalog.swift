internal import Crypto
internal import Database
internal import MemoryCore
internal import MemoryStorage
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState
internal import Wire

/// The progress of an engine's catalog and its search indexes.
struct IndexingState {
  /// The cost of an item of work, in units of about 5 microseconds.
  enum Cost: Int {
    case load = 4
    case fact = 2
    case evaluation = 16
  }

  /// Units that a round spends on the facts, and on each space.
  private static let slice = 320
  /// The entries that a round evaluates in the background, in all spaces together.
  static let evaluationsPerRound = slice / Cost.evaluation.rawValue

  /// The last fact that is cataloged.
  var row: Int64 = 0
  /// The units that this round has spent; `nil` stands for the facts. No rounds: no limit.
  var spent: [SpaceID?: Int]?
  /// The spaces that have answered a recall from their postings in this round.
  var recalledFromDisk: Set<SpaceID> = []
  /// The space whose entries were last evaluated in the background.
  var lastStale: SpaceID?
  /// The space that was last found without stale entries, and as of when.
  var evaluated: (space: SpaceID, spaceRow: Int64, changeCount: UInt64)?
  /// Spaces whose indexes are to be loaded in the background.
  var wanted: [SpaceID] = []
  // For lookup alone.
  var indexes: [SpaceID: SearchIndex] = [:]
  var useCount: UInt64 = 0
  var evaluationCount: UInt64 = 0

  /// The number of items that the budget allows now; throws if it is used up.
  func allowance(_ cost: Cost, for space: SpaceID?) throws -> Int {
    guard let spent else { return 1_024 }
    let count = (Self.slice - (spent[space] ?? 0)) / cost.rawValue
    guard count > 0 else { throw MemoryEngineFault.indexing }
    return count
  }

  mutating func spend(_ count: Int, _ cost: Cost, for space: SpaceID?) {
    spent?[space, default: 0] += count * cost.rawValue
  }
}

/// Keeping the catalog in step with facts and texts: facts mark entries as stale, and stale entries
/// are evaluated.
extension MemoryEngine {
  /// The result of an evaluation.
  private enum Outcome {
    case gone
    case unreadable(isLocked: Bool, expires: UInt64)
    case readable(EntryRecord, EntryLabels, sealed: [UInt8])
  }

  /// The number of entries evaluated since the engine was opened.
  package var evaluationCount: UInt64 { indexing.evaluationCount }

  /// Gives the facts and every space a new slice. From the first call on, work is done in slices.
  package func beginRound() { (indexing.spent, indexing.recalledFromDisk) = ([:], []) }

  /// Uses what is left of the round for work that no request waits for. Returns whether the catalog
  /// is current, and whether there is more to do.
  package func workInBackground() throws -> (isCurrent: Bool, hasMore: Bool) {
    // A change would wait for room, and hold up every read meanwhile.
    guard !store.isDiskFull else { return (true, false) }
    var isCurrent = false
    do {
      try catalogFacts()
      if try evaluateNextSpaces(), try !catalog.staleEntries(after: nil, limit: 1).isEmpty {
        return (false, true)
      }
      isCurrent = true
      try loadWanted()
      return (true, !indexing.wanted.isEmpty)
    } catch MemoryEngineFault.indexing {
      return (isCurrent, true)
    }
  }

  /// Continues where the catalog was; or begins again if it was made from other rows, as before a
  /// snapshot was installed, or by another program or node key.
  func openCatalog() throws {
    try openModel()
    if let place = try catalog.checkpoint() {
      if try facts.fact(at: place.row).first.map({ mark(of: $0.fact) }) == place.fingerprint {
        indexing.row = place.row
      } else {
        try catalog.change { (writer) throws(SQLiteError) in try writer.reset() }
      }
    }
    // Keys are in another database, and may have come just before a crash.
    try unlock(nil)
    indexing.wanted = try catalog.spaces(above: MemoryEngine.loadedAtStartFrom, limit: 64)
  }

  private func mark(of fact: StoredFact) -> [UInt8] {
    var writer = WireWriter()
    writer.write(fact.stamp.time.raw)
    writer.write(signed: catalog.label(EntryRecord.version + fact.operation))
    return writer.bytes
  }

  /// Has the entries evaluated again that a new key of a space, or of any, may open.
  func unlock(_ space: SpaceID?) throws {
    guard try catalog.hasLocked() else { return }
    try catalog.change { (writer) throws(SQLiteError) in try writer.markLocked(in: space) }
  }

  // MARK: Facts

  /// Brings the catalog to the last fact that was followed.
  func catalogFacts() throws {
    while indexing.row < followed.lastRow {
      let limit = try indexing.allowance(.fact, for: nil)
      let found = try followed.facts(after: indexing.row, limit: limit)
      guard let last = found.last else { return indexing.row = followed.lastRow }
      let operations = found.compactMap { row, fact in
        directory.isForgotten(fact.space) ? nil : fact.content.map { (row, fact, $0) }
      }
      try record(operations, through: ScanCheckpoint(row: last.row, fingerprint: mark(of: last.fact)))
      for (_, fact, operation) in operations { updateCache(operation, fact) }
      indexing.row = last.row
      indexing.spend(found.count, .fact, for: nil)
    }
  }

  private func record(
    _ operations: [(Int64, StoredFact, MemoryOperation)], through place: ScanCheckpoint
  ) throws {
    var stale = SortedMap<SpaceID, [MemoryID]>()
    for (_, fact, operation) in operations {
      switch operation {
      case .remember, .forget, .use, .restore:
        let named = (operation.memory.map { [$0] } ?? []) + operation.referenced
        stale[fact.space] = (stale[fact.space] ?? []) + named
      case .link, .observe, .support, .describe, .admit, .label, .erase, .addKey: break
      }
    }
    let retention = MemorySummary.retentionMilliseconds
    try catalog.change { (writer) throws(SQLiteError) in
      for (row, _, operation) in operations {
        for memory in operation.referenced { try writer.mention(memory, at: row) }
      }
      for (space, memories) in stale.entries {
        try writer.mark(memories, in: space, owner: directory.owner(of: space))
      }
      // As many can go as may have come, so that expired entries do not pile up.
      try writer.markExpired(before: max(now, retention) - retention, limit: 2 * operations.count)
      try writer.record(place)
    }
  }

  private func updateCache(_ operation: MemoryOperation, _ fact: StoredFact) {
    guard !cached.isEmpty || !recent.isEmpty, let memory = operation.memory else { return }
    for name in Set([memory] + operation.referenced) {
      let reference = MemoryReference(name, in: fact.space)
      recent[reference] = nil
      if case .restore = operation { cached[reference] = nil }
      cached[reference]?.apply(operation, at: fact.stamp)
    }
  }

  // MARK: Entries

  /// Evaluates every stale entry of a space.
  func evaluateAll(in space: SpaceID) throws {
    try catalogFacts()
    if let last = indexing.evaluated, last == (space, spaceRow, store.changeCount) { return }
    let count = try followOwner(of: space)
    while count > 0, case let first = try catalog.entries(.stale, in: space, limit: 2),
      !first.isEmpty
    {
      let limit = try indexing.allowance(.evaluation, for: space)
      let stale = first.count == 1 ? first : try catalog.entries(.stale, in: space, limit: limit)
      try evaluate(stale)
      if count >= MemoryEngine.postedAtOnce { try post(in: space) }
      indexing.spend(stale.count, .evaluation, for: space)
    }
    indexing.evaluated = (space, spaceRow, store.changeCount)
  }

  /// Evaluates stale entries of the next spaces in one transaction, since many agents leave one
  /// each. Returns whether any space had some.
  private func evaluateNextSpaces() throws -> Bool {
    var (spaces, stale) = ([SpaceID](), [CatalogEntry]())
    let limit = IndexingState.evaluationsPerRound
    var rest = try catalog.staleEntries(after: indexing.lastStale, limit: limit)[...]
    if rest.isEmpty { rest = try catalog.staleEntries(after: nil, limit: limit)[...] }
    guard !rest.isEmpty else { return false }
    while let space = rest.first?.space {
      let entries = rest.prefix { $0.space == space }
      (indexing.lastStale, rest) = (space, rest[entries.endIndex...])
      // It throws only if requests have used up the space's slice; others may still have theirs.
      if let allowance = try? indexing.allowance(.evaluation, for: space) {
        let count = try followOwner(of: space)
        let found = entries.prefix(allowance)
        indexing.spend(found.count, .evaluation, for: space)
        stale += found
        if count >= MemoryEngine.postedAtOnce { spaces.append(space) }
      }
    }
    if !stale.isEmpty { try evaluate(stale) }
    for space in spaces { try post(in: space) }
    return true
  }

  /// The owner's deletions apply only once the space's description has arrived. Returns the number
  /// of entries.
  private func followOwner(of space: SpaceID) throws -> Int {
    let (known, owner) = (try catalog.summary(of: space), directory.owner(of: space))
    if known.count > 0, known.owner != owner, !directory.isForgotten(space) {
      try catalog.change { (writer) throws(SQLiteError) in
        try writer.markAll(in: space, owner: owner)
      }
    }
    return known.count
  }

  private func evaluate(_ entries: [CatalogEntry]) throws {
    let readers = try entries.map {
      directory.isForgotten($0.space) ? nil : try reader(of: $0.space)
    }
    let summaries = try zip(entries, readers).map { try $1?.memory($0.memory) }
    let outcomes = try zip(summaries, readers).map(outcome)
    var ready: Set<Int64> = []
    try catalog.change { (writer) throws(SQLiteError) in
      ready = []
      for (entry, outcome) in zip(entries, outcomes) {
        switch outcome {
        case .gone: try writer.remove(entry)
        case .unreadable(let isLocked, let expires):
          try writer.setUnreadable(entry, isLocked: isLocked, expires: expires)
        case .readable(let record, let labels, let sealed):
          let expires = record.attributes.expires
          guard try writer.setReadable(entry, labels, encrypted: sealed, expires: expires) else {
            break
          }
          ready.insert(entry.id)
        }
      }
      // A copy shares the fate and the uses of its original.
      for case let summary? in summaries where summary.original == nil && !summary.copies.isEmpty {
        let space = summary.card.space
        try writer.mark(summary.copies, in: space, owner: directory.owner(of: space))
      }
    }
    indexing.evaluationCount += UInt64(entries.count)
    for (entry, outcome) in zip(entries, outcomes) {
      guard let index = indexing.indexes[entry.space], entry.id <= index.loadedThrough ?? .max
      else { continue }
      if case .readable(let record, let labels, _) = outcome, ready.contains(entry.id) {
        index.insert(entry.memory, record, labels, vector: try vector(of: entry))
      } else {
        index.remove(entry.memory)
      }
    }
  }

  private func outcome(of summary: MemorySummary?, _ reader: SpaceReader?) throws -> Outcome {
    guard let summary, summary.card.form != .transcript, summary.replacement == nil,
      !summary.isObsolete(at: now)
    else { return .gone }
    let card = summary.card
    let text = try store.text(of: card.memory)
    guard let text, let secret = try secret(for: text.bytes, in: card.space),
      let words = MemoryEngine.open(text, as: card, by: [secret])
    else {
      return .unreadable(isLocked: text?.digest == card.digest, expires: card.expiresMilliseconds)
    }
    let tally = try summary.original.flatMap { try reader?.memory($0) }?.tally ?? summary.tally
    let outline = MemoryOutline(words)
    let record = EntryRecord(outline, card: card, tally: tally)
    let written = outline.firstWritten ?? summary.stamp.time
    var labels = EntryLabels(
      ListPosition(
        time: outline.time("at") ?? Int64(written.milliseconds),
        sequence: Int64(clamping: written.raw), of: card.memory))
    var others: Set = [MemoryCatalog.everything, label(Facet(card.form))]
    for facet in outline.facets {
      if facet.name == Facet.key { labels.version = label(facet, by: card.agent) }
      if facet.name == Facet.session {
        labels.session = label(facet)
      } else {
        others.insert(label(facet))
      }
    }
    labels.others = others.sorted()
    let context = MemoryEngine.context(of: card.memory, in: card.space, .record)
    return .readable(record, labels, sealed: secret.encrypt(record.encoded, context: context))
  }

  // MARK: Labels and encryption

  /// The label of a value, or of a key as one agent uses it.
  func label(_ facet: Facet, by agent: AgentID? = nil) -> Int64 {
    var writer = WireWriter()
    facet.encode(into: &writer)
    return catalog.label(writer.bytes + (agent?.bytes ?? []))
  }

  /// The encrypted fields of an entry. The numbers follow those of `MemoryForm`.
  enum EntryPart: UInt8 {
    case record = 254
    case vector = 255
  }

  static func context(of memory: MemoryID, in space: SpaceID, _ part: EntryPart) -> [UInt8] {
    var context: [UInt8] = []
    context.reserveCapacity(33)
    space.append(to: &context)
    memory.append(to: &context)
    context.append(part.rawValue)
    return context
  }

  /// The secret of a space to which some bytes are sealed.
  func secret(for sealed: [UInt8], in space: SpaceID) throws -> SpaceSecret? {
    let mark = SpaceSecret.keyID(of: sealed)
    return try store.secrets(of: space).first { $0.publicKey.words.0 == mark }
  }

  /// Decrypts a part of an entry.
  func open(_ part: EntryPart, of entry: CatalogEntry) throws -> [UInt8]? {
    let sealed = part == .record ? entry.encrypted : entry.vector
    return try secret(for: sealed, in: entry.space)?
      .decrypt(sealed, context: MemoryEngine.context(of: entry.memory, in: entry.space, part))
  }

  /// The record of a ready entry. One that is damaged, or whose key is gone, is made again.
  func record(of entry: CatalogEntry) throws -> EntryRecord? {
    // Whatever is wrong with it, the remedy is the same.
    if let record = try open(.record, of: entry).flatMap({ try? EntryRecord(decoding: $0) }) {
      return record
    }
    try catalog.change { (writer) throws(SQLiteError) in try writer.mark(entry.id) }
    return nil
  }
}

extension Facet {
  /// The label by which memories of one kind are listed.
  init(_ form: MemoryForm) { self.init(Facet.kind, .integer(Int64(form.rawValue))) }
}
