package import Database
internal import Primitives
package import Records

/// The changes of one transaction of a `MemoryCatalog`.
///
/// Invariants:
/// - **K1** The table `label` has a row for each label of an entry, and `sessionHeads` for the
///   latest entry of each session.
/// - **K2** Among entries with the same version label, only the latest is ready. When the latest
///   entry changes, the old and the new one are marked as stale.
package final class CatalogWriter {
  let catalog: MemoryCatalog
  var postings = PostingChanges()
  /// The statements that ran, to be replayed after a rollback or on the copy of a rewrite.
  var statements: [MemoryDatabase.Statement] = []

  init(_ catalog: MemoryCatalog) { self.catalog = catalog }

  func run(_ sql: String, _ values: [ColumnValue] = []) throws(SQLiteError) {
    let texts = catalog.store.texts
    try texts.connection.run(sql, values)
    statements.append((sql, values))
  }

  // MARK: Invalidation

  /// Records the last fact that the catalog includes.
  package func record(_ checkpoint: ScanCheckpoint) throws(SQLiteError) {
    try run(
      "INSERT OR REPLACE INTO catalog_place VALUES (1, ?, ?)",
      [.integer(checkpoint.row), .bytes(checkpoint.fingerprint)])
  }

  /// Records that the fact in a row mentions a memory.
  package func mention(_ memory: MemoryID, at row: Int64) throws(SQLiteError) {
    try run("INSERT OR IGNORE INTO mention VALUES (?, ?)", [.bytes(memory.bytes), .integer(row)])
  }

  /// Deletes a mention whose fact retention has removed.
  package func remove(_ mention: MemoryCatalog.Mention) throws(SQLiteError) {
    try run(
      "DELETE FROM mention WHERE memory = ? AND row = ?",
      [.bytes(mention.memory), .integer(mention.row)])
  }

  /// Marks the entries of cards as stale, and adds the missing ones.
  package func mark(_ memories: [MemoryID], in space: SpaceID, owner: AgentID?) throws(SQLiteError)
  {
    var id = try catalog.integer("SELECT max(id) FROM entry") ?? 0
    guard id < Posting.entryLimit / 2 else {
      throw catalog.store.texts.recordCorruption("a catalog entry has the invalid id \(id)")
    }
    var addedCount = 0
    for memory in memories {
      let name = [ColumnValue.bytes(memory.bytes), .bytes(space.bytes)]
      let existing = try catalog.integer(
        "SELECT id FROM entry INDEXED BY entry_memory WHERE memory = ? AND space = ?", name)
      if let existing {
        try mark(existing)
      } else {
        id += 1
        addedCount += 1
        try run("INSERT INTO entry (id, memory, space) VALUES (?, ?, ?)", [.integer(id)] + name)
      }
    }
    guard addedCount > 0 else { return }
    let existing = try catalog.summary(of: space)
    try record(
      count: existing.count + addedCount, of: space,
      owner: existing.count == 0 ? owner : existing.owner)
  }

  /// Marks an entry as stale.
  package func mark(_ id: Int64) throws(SQLiteError) {
    try run("UPDATE entry SET state = 0 WHERE id = ?", [.integer(id)])
  }

  /// Marks all entries of a space as stale, to be evaluated for another owner.
  package func markAll(in space: SpaceID, owner: AgentID?) throws(SQLiteError) {
    try run(
      "UPDATE entry SET state = 0 WHERE state IN (1, 2, 3, 4, 5, 6, 7) AND space = ?",
      [.bytes(space.bytes)])
    try record(count: try catalog.summary(of: space).count, of: space, owner: owner)
  }

  /// Marks the locked entries as stale, since a new key may decrypt them.
  package func markLocked(in space: SpaceID?) throws(SQLiteError) {
    guard let space else { return try run("UPDATE entry SET state = 0 WHERE state IN (2, 7)") }
    try run("UPDATE entry SET state = 0 WHERE state IN (2, 7) AND space = ?", [.bytes(space.bytes)])
  }

  /// Marks up to `limit` entries that expired before `time` as stale.
  package func markExpired(before time: UInt64, limit: Int) throws(SQLiteError) {
    let expired = try catalog.entries(
      "entry INDEXED BY entry_expiry WHERE expires > 0 AND expires < ? LIMIT ?",
      [.integer(Int64(clamping: time)), .integer(Int64(limit))])
    for entry in expired { try mark(entry.id) }
  }

  /// Restarts indexing at the first fact. Vectors are kept: they are the most expensive part.
  package func reset() throws(SQLiteError) {
    for table in ["catalog_place", "mention", "label", "posting"] {
      try run("DELETE FROM \(table)")
    }
    try run(
      "UPDATE entry SET state = 0, session = NULL, version = NULL, labels = NULL, terms = NULL")
  }

  private func record(count: Int, of space: SpaceID, owner: AgentID?) throws(SQLiteError) {
    let name = ColumnValue.bytes(space.bytes)
    catalog.store.texts.recent.insert(count > 0 ? (count, owner) : (0, nil), of: space)
    guard count > 0 else { return try run("DELETE FROM cataloged WHERE space = ?", [name]) }
    try run(
      "INSERT OR REPLACE INTO cataloged VALUES (?, ?, ?)",
      [name, .bytes(owner?.bytes ?? []), .integer(Int64(count))])
  }

  // MARK: Evaluations

  /// Deletes the entry of a card whose text is no longer kept.
  package func remove(_ entry: CatalogEntry) throws(SQLiteError) {
    try removeLabels(entry)
    try unpost(entry)
    try run("DELETE FROM entry WHERE id = ?", [.integer(entry.id)])
    try classify(entry, isSuperseded: true)
  }

  /// Keeps superseded entries out of their space's count, and drops their vectors.
  private func classify(_ entry: CatalogEntry, isSuperseded: Bool) throws(SQLiteError) {
    guard isSuperseded != (entry.model == CatalogEntry.supersededModel) else { return }
    try run(
      "UPDATE entry SET model = ?, vector = NULL WHERE id = ?",
      [.integer(isSuperseded ? CatalogEntry.supersededModel : 0), .integer(entry.id)])
    let summary = try catalog.summary(of: entry.space)
    try record(
      count: summary.count + (isSuperseded ? -1 : 1), of: entry.space, owner: summary.owner)
  }

  /// Records that the text of a card cannot be read here.
  package func setUnreadable(
    _ entry: CatalogEntry, isLocked: Bool, isSuperseded: Bool, expires: UInt64
  ) throws(SQLiteError) {
    try removeLabels(entry)
    try unpost(entry)
    try classify(entry, isSuperseded: isSuperseded)
    let state: CatalogEntry.State =
      switch (isSuperseded, isLocked) {
      case (true, true): .supersededLocked
      case (true, false): .supersededAbsent
      case (false, true): .locked
      case (false, false): .absent
      }
    try clear(entry.id, state: state, expires: expires)
  }

  /// Stores the labels and terms of a text; returns whether the entry is ready, not hidden (K2).
  package func setReadable(
    _ entry: CatalogEntry, _ labels: EntryLabels, encrypted: [UInt8], isSuperseded: Bool,
    expires: UInt64
  ) throws(SQLiteError) -> Bool {
    try removeLabels(entry)
    try classify(entry, isSuperseded: isSuperseded)
    var labels = labels
    var isLast = !isSuperseded
    if isSuperseded {
      try unpost(entry)
      try clear(entry.id)
    } else if labels.version != 0 {
      let previous = try last(labels.version, in: entry.space)
      try insert(labels.version, labels.versionPosition, entry)
      isLast = try last(labels.version, in: entry.space)?.id == entry.id
      if isLast, let previous, previous.state == .ready { try mark(previous.id) }
    }
    if !isLast {
      labels.others = (labels.others + [labels.session, labels.version]).filter { $0 != 0 }.map(
        EntryLabels.superseded)
      labels.session = 0
      labels.version = isSuperseded ? 0 : labels.version
    }
    for label in labels.others { try insert(label, labels.position, entry) }
    if labels.session != 0 {
      let previous = try last(labels.session, in: entry.space)
      try insert(labels.session, labels.position, entry)
      if previous.map({ $0.labels.position < labels.position }) ?? true {
        if let previous {
          try delete(MemoryCatalog.sessionHeads, previous.labels.position, previous)
        }
        try insert(MemoryCatalog.sessionHeads, labels.position, entry)
      }
    }
    let state: CatalogEntry.State =
      if isLast { .ready } else if isSuperseded { .superseded } else { .hidden }
    let numbers = [
      state.rawValue, Int64(clamping: expires), labels.position.time, labels.position.sequence,
      labels.session, labels.version,
    ]
    try run(
      "UPDATE entry SET state = ?, expires = ?, time = ?, sequence = ?, session = ?, version = ?,"
        + " labels = ?, sealed = ? WHERE id = ?",
      numbers.map { .integer($0) } + [
        ColumnValue(packing: labels.others), .bytes(encrypted), .integer(entry.id),
      ])
    return isLast
  }

  /// Stores the vector of a model.
  package func setVector(_ encrypted: [UInt8], model: Int64, of id: Int64) throws(SQLiteError) {
    try run(
      "UPDATE entry SET model = ?, vector = ? WHERE id = ?"
        + " AND model != \(CatalogEntry.supersededModel)",
      [.integer(model), .bytes(encrypted), .integer(id)])
  }

  /// Deletes all that was derived from a text, and marks its entries as stale.
  func clearEntries(of memory: ColumnValue) throws(SQLiteError) {
    for entry in try catalog.entries("entry INDEXED BY entry_memory WHERE memory = ?", [memory]) {
      try removeLabels(entry)
      try unpost(entry)
      try clear(entry.id)
    }
  }

  /// Empties an entry whose labels and postings are deleted.
  func clear(
    _ id: Int64, state: CatalogEntry.State = .stale, expires: UInt64 = 0
  ) throws(SQLiteError) {
    try run(
      "UPDATE entry SET state = ?, expires = ?, time = NULL, sequence = NULL, session = NULL,"
        + " version = NULL, labels = NULL, sealed = NULL, vector = NULL, terms = NULL,"
        + " model = iif(model = \(CatalogEntry.supersededModel), model, 0) WHERE id = ?",
      [state.rawValue, Int64(clamping: expires), id].map { .integer($0) })
  }

  // MARK: Labels

  /// Deletes the labels of an entry (K1, K2).
  private func removeLabels(_ entry: CatalogEntry) throws(SQLiteError) {
    let labels = entry.labels
    for label in labels.others { try delete(label, labels.position, entry) }
    if labels.session != 0 {
      try delete(labels.session, labels.position, entry)
      try delete(MemoryCatalog.sessionHeads, labels.position, entry)
      if let head = try last(labels.session, in: entry.space) {
        try insert(MemoryCatalog.sessionHeads, head.labels.position, head)
      }
    }
    guard labels.version != 0 else { return }
    try delete(labels.version, labels.versionPosition, entry)
    if let head = try last(labels.version, in: entry.space), head.state == .hidden {
      try mark(head.id)
    }
  }

  private func last(_ label: Int64, in space: SpaceID) throws(SQLiteError) -> CatalogEntry? {
    try catalog.lastEntries(labeled: label, in: space, limit: 1).first
  }

  private func insert(
    _ label: Int64, _ position: ListPosition, _ entry: CatalogEntry
  ) throws(SQLiteError) {
    try run(
      "INSERT OR REPLACE INTO label VALUES (?, ?, ?, ?, ?, ?)", row(label, position, entry))
  }

  private func delete(
    _ label: Int64, _ position: ListPosition, _ entry: CatalogEntry
  ) throws(SQLiteError) {
    try run(
      "DELETE FROM label WHERE space = ? AND name = ? AND time = ? AND sequence = ? AND tie = ?"
        + " AND entry = ?", row(label, position, entry))
  }

  private func row(_ label: Int64, _ position: ListPosition, _ entry: CatalogEntry) -> [ColumnValue]
  {
    [.bytes(entry.space.bytes)]
      + [label, position.time, position.sequence, position.tiebreaker, entry.id].map {
        .integer($0)
      }
  }
}

extension EntryLabels {
  /// Versions are ordered by write time, not by event time.
  fileprivate var versionPosition: ListPosition {
    ListPosition(time: 0, sequence: position.sequence, tiebreaker: position.tiebreaker)
  }
}
