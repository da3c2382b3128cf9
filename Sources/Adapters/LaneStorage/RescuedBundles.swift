package import Database
package import Platform
internal import Primitives
package import Records

/// Sound bundles that a repair found behind damage: they wait in `rescued.db` until what they build
/// on has come from a peer.
///
/// The owner asks for those that fit what it holds and takes them as if a peer had sent them. Once
/// all are held the file is removed.
package final class RescuedBundles {
  /// The file's name.
  package static let file = "rescued.db"

  private static let migrations = [
    Migration(
      version: 1,
      statements: [
        """
        CREATE TABLE rescued (
          id INTEGER PRIMARY KEY, lane BLOB NOT NULL, number INTEGER NOT NULL,
          header BLOB NOT NULL, signature BLOB NOT NULL, body BLOB NOT NULL,
          UNIQUE (lane, number)) STRICT
        """
      ])
  ]

  private let directory: String
  private let lanes: [LaneID]
  private var connection: SQLiteConnection?

  /// Opens what a repair has left in a directory; `nil` when there is nothing.
  package init?(directory: String) throws(SQLiteError) {
    self.directory = directory
    var database = RescuedBundles.database(in: directory)
    guard database.exists else { return nil }
    // A deletion that is lost is repeated: a sync would only hold up the owner.
    database.durability = .never
    let connection = try database.open(.writer)
    lanes = try connection.rows("SELECT DISTINCT lane FROM rescued") { Digest($0.bytes(0)) }
      .compactMap { $0.map(LaneID.init(digest:)) }
    self.connection = connection
  }

  static func database(in directory: String) -> SQLiteFile {
    SQLiteFile(path: "\(directory)/\(file)", migrations: migrations)
  }

  /// Takes every sound bundle of a set-aside `log.db` that the lanes of a closed directory do not
  /// hold; returns how many wait. What was taken before is not taken twice.
  package static func collect(
    from damaged: String, into directory: String
  ) throws -> Int {
    var held = Frontier()
    for (lane, place) in try LogWriter.places(
      in: DatabaseFile.log.file(in: directory).open(.reader))
    {
      held[lane] = place.number
    }
    do {
      var salvage = try LogSalvage(damaged: damaged, rescued: database(in: directory), held: held)
      _ = try salvage.run(droppingMeta: [])
    }
    guard let rescued = try RescuedBundles(directory: directory) else { return 0 }
    let count = try rescued.count()
    _ = try rescued.removeIfEmpty()
    return count
  }

  static func insert(
    _ stored: StoredBundle, of header: BundleHeader, into connection: SQLiteConnection
  ) throws(SQLiteError) {
    let insert = try connection.cached(
      """
      INSERT OR IGNORE INTO rescued (lane, number, header, signature, body)
      VALUES (?, ?, ?, ?, ?)
      """)
    try insert.run([
      .bytes(header.lane.digest.bytes), .integer(Int64(clamping: header.number)),
      .bytes(stored.header), .bytes(stored.signature), .bytes(stored.body),
    ])
  }

  /// How many bundles wait.
  package func count() throws(SQLiteError) -> Int {
    Int(try connection?.integer("SELECT count(*) FROM rescued") ?? 0)
  }

  /// Takes over what waits beside lanes that are set aside: it belongs to those that take their
  /// place. The database comes last, so that a crash in between leaves it where it is looked for.
  package static func carry(from aside: String, into directory: String) throws(IOError) {
    guard database(in: aside).exists else { return }
    try database(in: aside).move(to: database(in: directory).path)
  }

  /// Wire forms of up to `limit` bundles that continue what is held, in an order in which they can
  /// be taken; those that are held already are forgotten, and all of `stopped` lanes, which move no
  /// more or by what others agree on: peers give that.
  package func next(
    holding frontier: Frontier, limit: Int, stopped: Set<LaneID> = []
  ) throws(SQLiteError) -> [[UInt8]] {
    guard let connection else { return [] }
    var held = frontier
    for lane in stopped { held[lane] = UInt64(Int64.max) }
    try forget(upTo: held)
    var frames: [[UInt8]] = []
    var isMoving = true
    while isMoving {
      isMoving = false
      for lane in lanes {
        // One of each lane in turn: none keeps the others waiting.
        guard frames.count < limit,
          let frame = try due(lane, held[lane] + 1, held, connection)
        else { continue }
        held[lane] += 1
        frames.append(frame)
        isMoving = true
      }
    }
    return frames
  }

  /// The wire form of a bundle that waits and whose causes are held.
  private func due(
    _ lane: LaneID, _ number: UInt64, _ held: Frontier, _ connection: SQLiteConnection
  ) throws(SQLiteError) -> [UInt8]? {
    let stored = try connection.first(
      "SELECT header, signature, body FROM rescued WHERE lane = ? AND number = ?",
      [.bytes(lane.digest.bytes), .integer(Int64(clamping: number))]
    ) { StoredBundle($0, from: 0) }
    // Bytes that went bad here too are a peer's to send.
    guard let stored,
      let bundle = try? stored.decoded(at: LanePosition(lane: lane, number: number)),
      bundle.header.context.allSatisfy({ held[$0.lane] >= $0.number })
    else { return nil }
    return stored.wireForm
  }

  private func forget(upTo frontier: Frontier) throws(SQLiteError) {
    guard let connection else { return }
    for lane in lanes {
      try connection.run(
        "DELETE FROM rescued WHERE lane = ? AND number <= ?",
        [.bytes(lane.digest.bytes), .integer(Int64(clamping: frontier[lane]))])
    }
  }

  /// Closes the file and removes it when nothing waits any more; whether it did.
  package func removeIfEmpty() throws -> Bool {
    guard try count() == 0 else { return false }
    connection = nil
    try RescuedBundles.database(in: directory).remove()
    return true
  }
}
