package import Database
internal import Migrations
package import Platform
internal import Primitives
package import Records

/// Valid bundles that a repair found after a corrupt one. They wait in `rescued.db` until a peer
/// has supplied their dependencies.
///
/// The owner fetches those that extend its frontier and processes them as if a peer had sent them.
/// The file is removed once all are stored.
package final class RescuedBundles {
  package static let file = "rescued.db"

  private let directory: String
  private let lanes: [LaneID]
  private var connection: SQLiteConnection?

  /// Opens a directory's `rescued.db`; `nil` if there is none.
  package init?(directory: String) throws(SQLiteError) {
    self.directory = directory
    var database = RescuedBundles.database(in: directory)
    guard database.exists else { return nil }
    // A lost deletion is simply repeated, so a sync would only block the owner.
    database.durability = .never
    let connection = try database.open(.writer)
    lanes = try connection.rows("SELECT DISTINCT lane FROM rescued") { Digest($0.bytes(0)) }
      .compactMap { $0.map(LaneID.init(digest:)) }
    self.connection = connection
  }

  static func database(in directory: String) -> SQLiteFile {
    SQLiteFile(path: "\(directory)/\(file)", migrations: LaneMigrations.rescued)
  }

  /// Collects every valid bundle of a set-aside `log.db` that a closed directory's lanes lack, and
  /// returns the number pending. Idempotent.
  package static func collect(
    from corrupt: String, into directory: String
  ) throws -> Int {
    var localFrontier = Frontier()
    for (lane, entry) in try LogWriter.entries(
      in: DatabaseFile.log.file(in: directory).open(.reader))
    {
      localFrontier[lane] = entry.number
    }
    do {
      var salvage = try LogSalvage(
        corrupt: corrupt, rescueDatabase: database(in: directory), storedFrontier: localFrontier)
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

  /// Returns the number of pending bundles.
  package func count() throws(SQLiteError) -> Int {
    Int(try connection?.integer("SELECT count(*) FROM rescued") ?? 0)
  }

  /// Moves the pending bundles of a set-aside directory into its replacement. The database file
  /// moves last, so that a retry after a crash still finds it.
  package static func move(from oldDirectory: String, into directory: String) throws(IOError) {
    guard database(in: oldDirectory).exists else { return }
    try database(in: oldDirectory).move(to: database(in: directory).path)
  }

  /// Returns up to `limit` encoded bundles that extend `frontier`, in causal order. Deletes the
  /// bundles that `frontier` covers, and all of the `stopped` lanes, which advance only by
  /// consensus, with bundles from peers.
  package func next(
    holding frontier: Frontier, limit: Int, stopped: Set<LaneID> = []
  ) throws(SQLiteError) -> [[UInt8]] {
    guard let connection else { return [] }
    var localFrontier = frontier
    for lane in stopped { localFrontier[lane] = UInt64(Int64.max) }
    try remove(upTo: localFrontier)
    var frames: [[UInt8]] = []
    var madeProgress = true
    while madeProgress {
      madeProgress = false
      for lane in lanes {
        // Round-robin, so that no lane starves the others.
        guard frames.count < limit,
          let frame = try readyFrame(lane, localFrontier[lane] + 1, localFrontier, connection)
        else { continue }
        localFrontier[lane] += 1
        frames.append(frame)
        madeProgress = true
      }
    }
    return frames
  }

  /// Returns a pending bundle's encoding if its dependencies are satisfied.
  private func readyFrame(
    _ lane: LaneID, _ number: UInt64, _ localFrontier: Frontier, _ connection: SQLiteConnection
  ) throws(SQLiteError) -> [UInt8]? {
    let stored = try connection.first(
      "SELECT header, signature, body FROM rescued WHERE lane = ? AND number = ?",
      [.bytes(lane.digest.bytes), .integer(Int64(clamping: number))]
    ) { StoredBundle($0, from: 0) }
    // A bundle that is corrupt here too must come from a peer.
    guard let stored,
      let bundle = try? stored.decoded(at: LanePosition(lane: lane, number: number)),
      bundle.header.context.allSatisfy({ localFrontier[$0.lane] >= $0.number })
    else { return nil }
    return stored.wireForm
  }

  private func remove(upTo frontier: Frontier) throws(SQLiteError) {
    guard let connection else { return }
    for lane in lanes {
      try connection.run(
        "DELETE FROM rescued WHERE lane = ? AND number <= ?",
        [.bytes(lane.digest.bytes), .integer(Int64(clamping: frontier[lane]))])
    }
  }

  /// Closes and removes the file if no bundle is pending; returns whether it did.
  package func removeIfEmpty() throws -> Bool {
    guard try count() == 0 else { return false }
    connection = nil
    try RescuedBundles.database(in: directory).remove()
    return true
  }
}
