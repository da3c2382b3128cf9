internal import Crypto
internal import Database
internal import Primitives
internal import Records
internal import Wire

/// The tables of `ledger.db`.
enum LedgerSchema {
  static let file = "ledger.db"

  /// Rows are stored in arrival order, with a unique index: their keys are random, so a table
  /// clustered by key would write a page for nearly every row.
  static let migrations = [
    Migration(
      version: 1,
      statements: [
        """
        CREATE TABLE meta (name TEXT NOT NULL PRIMARY KEY, bytes BLOB NOT NULL,
          checksum BLOB NOT NULL) STRICT, WITHOUT ROWID
        """,
        """
        CREATE TABLE blocks (height INTEGER PRIMARY KEY, hash BLOB NOT NULL UNIQUE,
          epoch INTEGER NOT NULL, view INTEGER NOT NULL, header BLOB NOT NULL, body BLOB NOT NULL,
          certificate BLOB, certificate_checksum BLOB) STRICT
        """,
        "CREATE INDEX blocks_certified ON blocks (height) WHERE certificate IS NOT NULL",
        """
        CREATE TABLE advances (lane BLOB NOT NULL, number INTEGER NOT NULL,
          height INTEGER NOT NULL, PRIMARY KEY (lane, number)) STRICT, WITHOUT ROWID
        """,
        """
        CREATE TABLE cut (lane BLOB NOT NULL PRIMARY KEY, number INTEGER NOT NULL,
          digest BLOB NOT NULL) STRICT, WITHOUT ROWID
        """,
        """
        CREATE TABLE executed (height INTEGER PRIMARY KEY, root BLOB NOT NULL,
          rows_root BLOB NOT NULL, lanes_root BLOB NOT NULL, checksum BLOB NOT NULL) STRICT
        """,
        """
        CREATE TABLE rows (table_number INTEGER NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL,
          digest BLOB NOT NULL, PRIMARY KEY (table_number, key)) STRICT
        """,
        """
        CREATE TABLE outcomes (lane BLOB NOT NULL, number INTEGER NOT NULL,
          height INTEGER NOT NULL, codes BLOB NOT NULL, checksum BLOB NOT NULL,
          PRIMARY KEY (lane, number)) STRICT, WITHOUT ROWID
        """,
        """
        CREATE TABLE epochs (epoch INTEGER PRIMARY KEY, parent BLOB NOT NULL,
          validators BLOB NOT NULL, handover BLOB, checksum BLOB NOT NULL) STRICT
        """,
      ]),
    // No checksum is needed: applied to the tree file, the edits must yield the executed root.
    Migration(
      version: 2,
      statements: [
        "CREATE TABLE tree_changes (height INTEGER PRIMARY KEY, edits BLOB NOT NULL) STRICT"
      ]),
    // `total` is the cumulative byte count through this height.
    Migration(
      version: 3,
      statements: [
        """
        CREATE TABLE events (height INTEGER PRIMARY KEY, total INTEGER NOT NULL,
          bytes BLOB NOT NULL, checksum BLOB NOT NULL) STRICT
        """
      ]),
    // A row's `height` is that of its last change, or 0 if the row predates the import or
    // migration. A pack's (`RowPack`) is the last height of its commit.
    Migration(
      version: 4,
      statements: [
        "ALTER TABLE rows ADD COLUMN height INTEGER DEFAULT 0",
        """
        CREATE TABLE packs (id INTEGER PRIMARY KEY, prefix BLOB NOT NULL, count INTEGER NOT NULL,
          height INTEGER NOT NULL, checksum BLOB NOT NULL, entries BLOB NOT NULL) STRICT
        """,
        "CREATE INDEX packs_by_prefix ON packs (prefix, count)",
        "CREATE INDEX packs_by_height ON packs (height)",
        "CREATE INDEX rows_by_height ON rows (table_number, height, key)",
      ]),
    Migration(
      version: 5,
      statements: [
        "CREATE INDEX open_questions ON rows (key) WHERE \(isOpenQuestion)",
        "CREATE INDEX facts_by_memory ON rows (\(factMemory)) WHERE \(isMemoryFact)",
      ]),
  ]

  // These read the encoded row. With a test of `table_number`, SQLite would prepare a statement
  // again whenever it is bound to a table.
  /// A row of `question_state` whose last column, `settled`, is 0.
  static let isOpenQuestion = "substr(value, 1, 2) = x'2100' AND substr(value, -8, 1) = x'00'"
  static let isMemoryFact = "substr(value, 1, 2) = x'0e00'"
  static let factMemory = "substr(value, 84, 16)"

  /// The database in a ledger's directory.
  static func database(in directory: String) -> SQLiteFile {
    SQLiteFile(path: "\(directory)/\(file)", migrations: migrations)
  }

  /// Encodes the tables that a file is created with. All rows share one SQL table, so adding tables
  /// changes nothing; only releases of protocol version 1 compare this with their own.
  static func definition(of tables: [TableSchema]) -> [UInt8] {
    var writer = WireWriter()
    for table in tables.sorted(by: { $0.number < $1.number }) {
      writer.write(table.number)
      writer.writeText(table.name)
      writer.writeVariable(UInt64(table.keyColumnCount))
      writer.writeVariable(UInt64(table.columns.count))
      for column in table.columns {
        writer.writeText(column.name)
        switch column.type {
        case .integer: writer.write(UInt8(1))
        case .text: writer.write(UInt8(2))
        case .bytes: writer.write(UInt8(3))
        }
      }
    }
    return writer.bytes
  }
}

/// A 16-byte digest of a record and its key, stored with records that no block or row hash
/// protects.
struct LedgerChecksum {
  private var writer = WireWriter()

  init(_ table: String) {
    writer.writeText(table)
  }

  func adding(_ bytes: [UInt8]) -> LedgerChecksum {
    var next = self
    next.writer.writeBytes(bytes)
    return next
  }

  func adding(_ number: UInt64) -> LedgerChecksum {
    var next = self
    next.writer.write(number)
    return next
  }

  var bytes: [UInt8] { Array(Blake2b.hash(writer.bytes, .ledgerRecord).bytes.prefix(16)) }

  static func value(_ name: String, _ bytes: [UInt8]) -> [UInt8] {
    LedgerChecksum("meta").adding(Array(name.utf8)).adding(bytes).bytes
  }

  static func certificate(_ hash: [UInt8], _ certificate: [UInt8]) -> [UInt8] {
    LedgerChecksum("blocks").adding(hash).adding(certificate).bytes
  }

  static func executed(_ height: UInt64, _ roots: [UInt8]) -> [UInt8] {
    LedgerChecksum("executed").adding(height).adding(roots).bytes
  }

  static func outcome(
    _ lane: [UInt8], _ number: UInt64, _ height: UInt64, _ codes: [UInt8]
  ) -> [UInt8] {
    LedgerChecksum("outcomes").adding(lane).adding(number).adding(height).adding(codes).bytes
  }

  static func events(_ height: UInt64, _ total: UInt64, _ bytes: [UInt8]) -> [UInt8] {
    LedgerChecksum("events").adding(height).adding(total).adding(bytes).bytes
  }

  static func epoch(
    _ epoch: UInt64, _ parent: [UInt8], _ validators: [UInt8], _ handover: [UInt8]
  ) -> [UInt8] {
    LedgerChecksum("epochs").adding(epoch).adding(parent).adding(validators).adding(handover)
      .bytes
  }
}

/// The database's metadata. Storage's own keys start with a dot; the owner's do not.
enum LedgerMeta {
  /// The chain ID.
  static let chain = ".chain"
  /// The row schemas.
  static let tables = ".tables"
  /// Present after a clean shutdown.
  static let clean = ".clean"
  /// The first height of a pruned or imported ledger: eight little-endian bytes.
  static let firstHeight = ".first"
  /// The executed height from which rows record their change height: eight little-endian bytes.
  static let floor = ".floor"

  static func write(
    _ name: String, _ bytes: [UInt8]?, _ connection: SQLiteConnection
  ) throws(SQLiteError) {
    guard let bytes else {
      try connection.run("DELETE FROM meta WHERE name = ?", [.text(name)])
      return
    }
    try connection.cached(
      """
      INSERT INTO meta VALUES (?, ?, ?)
      ON CONFLICT (name) DO UPDATE SET bytes = excluded.bytes, checksum = excluded.checksum
      """
    ).run([.text(name), .bytes(bytes), .bytes(LedgerChecksum.value(name, bytes))])
  }
}
