internal import Database
internal import Operations
internal import Primitives
internal import Records

/// A scratch database of the cards (memory metadata) in a chain of archives, so that checking and
/// restoring memories uses constant RAM.
final class CardIndex {
  private let database: SQLiteConnection

  /// Creates the database in a directory that the caller removes.
  init(in directory: String) throws {
    // Nothing here has to survive a crash, so the one transaction is never committed.
    database = try SQLiteFile(path: "\(directory)/cards.db").open(.bulk, cacheBytes: 16 << 20)
    for statement in [
      """
      CREATE TABLE fact (memory BLOB, space BLOB, time INTEGER, lane BLOB, number INTEGER,
        place INTEGER, operation BLOB, PRIMARY KEY (memory, space, lane, number, place))
        WITHOUT ROWID
      """,
      """
      CREATE TABLE missing (memory BLOB, space BLOB, digest BLOB, form INTEGER,
        PRIMARY KEY (memory, space)) WITHOUT ROWID
      """,
    ] {
      try database.execute(statement)
    }
  }

  /// Stores a fact about a memory.
  func add(_ fact: MemoryFact, about memory: MemoryID, in space: SpaceID) throws {
    let stamp = fact.stamp
    try database.run(
      "INSERT OR IGNORE INTO fact VALUES (?, ?, ?, ?, ?, ?, ?)",
      [
        .bytes(memory.bytes), .bytes(space.bytes), .integer(Int64(bitPattern: stamp.time.raw)),
        .bytes(stamp.lane.digest.bytes), .integer(Int64(bitPattern: stamp.number)),
        .integer(Int64(stamp.index)), .bytes(SwarmOperation.memory(fact.operation).encoded),
      ])
  }

  /// Marks as missing the content of each card that `retainedCard` returns for the facts about a
  /// memory; returns the number marked.
  func markMissing(_ retainedCard: (MemoryID, SpaceID, [MemoryFact]) -> MemoryMetadata?) throws
    -> Int
  {
    var group: [MemoryFact] = []
    var count = 0
    func closeGroup() throws {
      defer { group = [] }
      guard let memory = group.first?.operation.memory, let space = group.first?.operation.space,
        let card = retainedCard(memory, space, group)
      else { return }
      count += 1
      try database.run(
        "INSERT INTO missing VALUES (?, ?, ?, ?)",
        [
          .bytes(memory.bytes), .bytes(space.bytes), .bytes(card.digest.bytes),
          .integer(Int64(card.form.rawValue)),
        ])
    }
    let rows = try database.prepare(
      "SELECT time, lane, number, place, operation FROM fact ORDER BY memory, space")
    while try rows.step() {
      guard case .memory(let operation) = try SwarmOperation(decoding: rows.bytes(4)),
        let lane = Digest(rows.bytes(1))
      else { continue }
      let first = group.first?.operation
      if first?.memory != operation.memory || first?.space != operation.space { try closeGroup() }
      let stamp = OperationStamp(
        time: HybridTime(raw: rows.unsigned(0)), lane: LaneID(digest: lane),
        number: rows.unsigned(2), index: Int(rows.integer(3)))
      group.append(MemoryFact(stamp: stamp, operation: operation))
    }
    try closeGroup()
    return count
  }

  /// Returns the kind of a memory whose content with this digest is missing; otherwise `nil`.
  func form(ofMissing memory: MemoryID, in space: SpaceID, digest: Digest) throws -> MemoryForm? {
    try database.integer(
      "SELECT form FROM missing WHERE memory = ? AND space = ? AND digest = ?",
      [.bytes(memory.bytes), .bytes(space.bytes), .bytes(digest.bytes)]
    ).flatMap { MemoryForm(rawValue: UInt8(clamping: $0)) }
  }

  /// Marks a memory's content as found.
  func markFound(_ memory: MemoryID, in space: SpaceID) throws {
    try database.run(
      "DELETE FROM missing WHERE memory = ? AND space = ?",
      [.bytes(memory.bytes), .bytes(space.bytes)])
  }

  /// Returns the spaces with missing content, ascending.
  func incompleteSpaces() throws -> [SpaceID] {
    var spaces: Set<SpaceID> = []
    let rows = try database.prepare("SELECT space FROM missing")
    while try rows.step() {
      if let space = SpaceID(rows.bytes(0)) { spaces.insert(space) }
    }
    return spaces.sorted()
  }
}
