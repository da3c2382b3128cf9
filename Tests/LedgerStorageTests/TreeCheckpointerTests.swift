import Crypto
import Database
import Glibc
import LedgerStorage
import Merkle
import Platform
import Primitives
import Records
import StorageTestKit
import Telemetry
import Testing

/// The file of the tree over the rows, against a tree that is all in memory, and starts after a
/// kill at any moment.
@Suite struct TreeCheckpointerTests {
  /// A ledger whose rows change at random.
  private final class Book {
    let directory: TemporaryDirectory
    private var maker = ChainMaker()
    private let ledger: LedgerDatabase
    private var random: Xoshiro256
    private var rows: Set<Int64> = []
    private var keeper: TreeCheckpointer
    private let written = Monitor(0)
    private var writtenSeen = 0
    /// As a ledger has it.
    private(set) var tree = SparseMerkleTrie()
    /// All in memory.
    private(set) var plain = SparseMerkleTrie()
    private(set) var moves = 0

    init(seed: UInt64, roomLeft: UInt64 = 0) throws {
      directory = try TemporaryDirectory()
      random = Xoshiro256(seed: seed)
      ledger = try LedgerDatabase.open(directory)
      var options = TreeCheckpointer.Options()
      options.rowsMin = 400
      options.changesMax = 250
      options.roomLeft = roomLeft
      keeper = TreeCheckpointer(
        directory: directory.ledger, changeCount: 0, options: options, logger: .silent)
      keeper.onWritten = { [written] in written.update { $0 += 1 } }
    }

    /// Commits a block with so many changed rows.
    func commit(_ count: Int) throws {
      var transaction = LedgerTransaction.executing(maker.next())
      var edits = SortedMap<Digest, TrieEdit>()
      var places: Set<Int64> = []
      for _ in 0..<count { places.insert(Int64(random.next() % 4_000)) }
      transaction.rows = places.sorted().map { place in
        if rows.contains(place), random.next() % 8 == 0 {
          rows.remove(place)
          return Row(removing: [.integer(place), .bytes([])], from: TestTables.notes)
        }
        rows.insert(place)
        return TestTables.note(place, [], "\(random.next())")
      }
      for row in transaction.rows {
        let key = row.trieKey(columnCount: 2)
        edits[key] = TrieEdit(key: key, value: row.isRemoval ? nil : row.digest)
      }
      let changes = edits.entries.map(\.value)
      #expect(try tree.apply(changes) == plain.apply(changes))
      transaction.executed = transaction.executed.map {
        ExecutedState(
          height: $0.height, root: $0.root, rowsRoot: tree.root, lanesRoot: $0.lanesRoot)
      }
      keeper.complete(&transaction, changes, of: tree)
      try ledger.commit(transaction, durable: false)
      take(
        try keeper.committed(
          transaction, tree, rows: rows.count, height: transaction.executed[0].height))
    }

    private func take(_ moved: SparseMerkleTrie?) {
      guard let moved else { return }
      tree = moved
      moves += 1
      #expect(tree.root == plain.root && tree.count == rows.count)
    }

    /// Waits for the next file and takes it up.
    func waitForFile() throws {
      writtenSeen = written.wait { [writtenSeen] in $0 > writtenSeen ? $0 : nil }
      take(try keeper.takeUp(tree))
    }

    /// What a start finds after a kill at this moment, whatever `change` does to the files.
    func start(_ change: (String) throws -> Void = { _ in }) throws -> SparseMerkleTrie? {
      let copy = try TemporaryDirectory()
      mkdir(copy.ledger, 0o700)
      for name in TestFiles.names(in: directory.ledger) where name != "lock" {
        try TestFiles.write(
          TestFiles.read("\(directory.ledger)/\(name)"), to: "\(copy.ledger)/\(name)")
      }
      try change(copy.ledger)
      let ledger = try LedgerDatabase.open(copy)
      #expect(!TestFiles.exists("\(copy.ledger)/rows.tree.new"))
      let executed = try #require(try ledger.reads.executedTip())
      #expect(executed.rowsRoot == plain.root)
      let count = try ledger.reads.rowCount(inSteps: 64)
      #expect(count == rows.count)
      let countGivenUp = try ledger.reads.rowCount(inSteps: rows.count, unless: { true })
      #expect(countGivenUp == nil)
      let found = try TreeCheckpointer.tree(in: copy.ledger, executed, ledger.reads)
      try ledger.close()
      return found
    }

    /// The database as a start leaves it: one file.
    func database() throws -> [UInt8] {
      let copy = try TemporaryDirectory()
      mkdir(copy.ledger, 0o700)
      for name in ["ledger.db", "ledger.db-wal"] {
        try TestFiles.write(
          TestFiles.read("\(directory.ledger)/\(name)"), to: "\(copy.ledger)/\(name)")
      }
      try LedgerDatabase.open(copy).close()
      return TestFiles.read("\(copy.ledger)/ledger.db")
    }

    func close() throws {
      keeper.stop()
      try ledger.close()
    }
  }

  /// How a start finds out that rows are not those of the tree.
  private enum Finding: Hashable {
    case damaged, otherTree, missing, older
  }

  /// What a start says of a ledger all of whose rows stay in memory; `nil` when they are those of
  /// the tree.
  private static func finding(in directory: TemporaryDirectory) throws -> Finding? {
    do {
      let ledger = try LedgerDatabase.open(directory)
      let executed = try #require(try ledger.reads.executedTip())
      guard let tree = try TreeCheckpointer.tree(in: directory.ledger, executed, ledger.reads)
      else {
        return .otherTree
      }
      if try ledger.reads.rowCount() != tree.count { return .missing }
      var leaves: [TrieSummary.Leaf] = []
      try ledger.reads.forEachRow(exceptOf: []) { row in
        leaves.append(TrieSummary.Leaf(key: row.trieKey(columnCount: 2), value: row.digest))
      }
      leaves.sort { $0.key < $1.key }
      guard try tree.contains(leaves) else { return .older }
      #expect(leaves.count == tree.count)
      return nil
    } catch let error as LedgerError where error.isDamage {
      return .damaged
    }
  }

  @Test func `whichever page a disk forgets to write, a start does not believe its rows`() throws {
    let book = try Book(seed: 8)
    while book.plain.count < 400 { try book.commit(60) }
    try book.waitForFile()
    let before = try book.database()
    try book.commit(30)
    let after = try book.database()
    let tree = TestFiles.read("\(book.directory.ledger)/rows.tree")
    var findings: [Finding?: Int] = [:]
    for start in stride(from: 0, to: before.count, by: 4_096) {
      let page = before[start..<(start + 4_096)]
      if page == after[start..<(start + 4_096)] { continue }
      var bytes = after
      bytes.replaceSubrange(start..<(start + 4_096), with: page)
      let directory = try TemporaryDirectory()
      mkdir(directory.ledger, 0o700)
      try TestFiles.write(bytes, to: "\(directory.ledger)/ledger.db")
      try TestFiles.write(tree, to: "\(directory.ledger)/rows.tree")
      findings[try TreeCheckpointerTests.finding(in: directory), default: 0] += 1
    }
    #expect(findings[.older, default: 0] > 0)
    #expect(findings[.damaged, default: 0] > 0)
    #expect(findings[.missing, default: 0] > 0)
    try book.close()
  }

  @Test func `a file that does not fit is not begun, and the tree stays in memory`() throws {
    let book = try Book(seed: 3, roomLeft: .max)
    while book.plain.count < 400 { try book.commit(60) }
    try book.waitForFile()
    #expect(book.moves == 0)
    let names = TestFiles.names(in: book.directory.ledger)
    #expect(!names.contains { $0.hasPrefix("rows.tree") })
    try book.commit(60)
    #expect(book.tree.root == book.plain.root)
    try book.close()
  }

  @Test func `a file that is given up leaves nothing behind, and the one before stays`() throws {
    struct GivenUp: Error {}
    let directory = try TemporaryDirectory()
    let keys = (0..<20_000 as Range<UInt64>).map { Digest(words: $0 << 48, $0, 0, 0) }
    var tree = SparseMerkleTrie(keys.map { TrieSummary.Leaf(key: $0, value: $0) })
    tree = try TreeFile.write(tree, height: 1, in: directory.path, roomLeft: 0)
    #expect(TreeFile.finding(in: directory.path) == nil)
    let first = TestFiles.read("\(directory.path)/rows.tree")
    _ = try tree.apply([TrieEdit(key: keys[0], value: nil)])
    for steps in 0...1 {
      var left = steps
      #expect(throws: GivenUp.self) {
        try TreeFile.write(tree, height: 2, in: directory.path, roomLeft: 0) {
          guard left > 0 else { throw GivenUp() }
          left -= 1
        }
      }
      #expect(TestFiles.names(in: directory.path) == ["rows.tree"])
      #expect(TestFiles.read("\(directory.path)/rows.tree") == first)
    }
  }

  @Test(arguments: [true, false])
  func `edits go to an unlinked file, or stay in memory if that fails`(isWritable: Bool) throws {
    let directory = try TemporaryDirectory()
    var random = Xoshiro256(seed: 1)
    let keys = (0..<8_000).map { _ in Digest(words: random.next(), 0, 0, 0) }
    var plain = SparseMerkleTrie(keys[..<4_000].sorted().map { TrieSummary.Leaf(key: $0, value: $0) })
    var tree = try TreeFile.write(plain, height: 1, in: directory.path, roomLeft: 0)
    if !isWritable { try Files.makeDirectory("\(directory.path)/rows.edits.new") }
    var copies: [SparseMerkleTrie] = []
    for round in 0..<10 {
      let edits = keys.filter { _ in random.next() % 4 == 0 }.sorted().map {
        TrieEdit(key: $0, value: random.next() % 5 == 0 ? nil : keys[round])
      }
      #expect(try tree.apply(edits) == plain.apply(edits) && tree.root == plain.root)
      copies.append(tree)
    }
    #expect((tree.file?.editLog?.append([]) != nil) == isWritable)
    #expect(TestFiles.names(in: directory.path).count == (isWritable ? 1 : 2))
    let next = try TreeFile.write(tree, height: 2, in: directory.path, roomLeft: 0)
    #expect(next.root == plain.root)
    for copy in copies + [next] { try copy.checkFile() }
  }

  @Test func `who checks a ledger that nobody uses hears of its tree`() throws {
    let book = try Book(seed: 2)
    while book.plain.count < 400 { try book.commit(60) }
    try book.waitForFile()
    try book.commit(20)
    try book.close()
    let path = "\(book.directory.ledger)/rows.tree"
    #expect(TreeFile.finding(in: book.directory.ledger) == nil)
    let whole = TestFiles.read(path)
    for place in [70, whole.count / 2, whole.count - 60, whole.count - 20, whole.count - 30] {
      var bytes = whole
      bytes[place] ^= 1
      try TestFiles.write(bytes, to: path)
      #expect(TreeFile.finding(in: book.directory.ledger) != nil, "byte \(place)")
    }
    try TreeFile.remove(from: book.directory.ledger)
    #expect(TreeFile.finding(in: book.directory.ledger) == nil)
  }

  @Test(arguments: 1...3 as ClosedRange<UInt64>)
  func `files change no root and no proof, and a start finds the tree after any commit`(
    seed: UInt64
  ) throws {
    let book = try Book(seed: seed)
    try book.commit(60)
    // Small ledgers have no file.
    #expect(try book.start() == nil)
    while book.plain.count < 400 { try book.commit(60) }
    try book.waitForFile()
    for _ in 0..<60 {
      try book.commit(40)
      let found = try #require(try book.start())
      #expect(found.root == book.plain.root && found.count == book.plain.count)
      for place in stride(from: Int64(0), to: 4_000, by: 397) {
        let key = Row.trieKey(table: TestTables.notes.number, [.integer(place), .bytes([])])
        #expect(try book.tree.proof(of: key) == book.plain.proof(of: key))
        #expect(try found.proof(of: key) == book.plain.proof(of: key))
      }
    }
    #expect(book.moves > 1)
    try book.close()
  }

  @Test func `a kill between any two steps of writing a file loses nothing`() throws {
    let book = try Book(seed: 9)
    while book.plain.count < 400 { try book.commit(60) }
    try book.waitForFile()
    let first = TestFiles.read("\(book.directory.ledger)/rows.tree")
    try book.commit(300)
    let root = book.plain.root
    // The next file is begun by that commit; here it comes to its name before it is taken up.
    func expectFound(_ change: (String) throws -> Void = { _ in }) throws {
      #expect(try book.start(change)?.root == root)
    }
    try expectFound { try TestFiles.write(first, to: "\($0)/rows.tree") }
    for share in [0, 1, 2, 3] {
      try expectFound { directory in
        try TestFiles.write(first, to: "\(directory)/rows.tree")
        let part = first.prefix(first.count * share / 3)
        try TestFiles.write(Array(part), to: "\(directory)/rows.tree.new")
      }
    }
    try book.waitForFile()
    #expect(book.moves == 2)
    #expect(TestFiles.read("\(book.directory.ledger)/rows.tree") != first)
    try expectFound()
    // An older file comes back: what it lacks is stored as long as no commit let go of it.
    try expectFound { try TestFiles.write(first, to: "\($0)/rows.tree") }
    try book.commit(1)
    #expect(try book.start()?.root == book.plain.root)
    #expect(try book.start { try TestFiles.write(first, to: "\($0)/rows.tree") } == nil)
    try book.close()
  }

  @Test func `a large ledger of version 1 is brought forward, and its rows lead to the tree`()
    throws
  {
    let book = try Book(seed: 6)
    while book.plain.count < 400 { try book.commit(60) }
    try book.waitForFile()
    let found = try book.start { directory in
      unlink("\(directory)/rows.tree")
      // What later versions added, taken away again, is version 1.
      let connection = try SQLiteFile(path: "\(directory)/ledger.db").open(.writer)
      try connection.execute("DROP TABLE tree_changes")
      try connection.execute("DROP TABLE events")
      try connection.execute("DROP TABLE packs")
      try connection.execute("DROP INDEX rows_by_height")
      try connection.execute("ALTER TABLE rows DROP COLUMN height")
      try connection.execute("PRAGMA user_version = 1")
    }
    #expect(found == nil)
    try book.close()
  }

  @Test func `a file that is not what was written is no tree, or tells when it is read`() throws {
    let book = try Book(seed: 4)
    while book.plain.count < 400 { try book.commit(60) }
    try book.waitForFile()
    let whole = TestFiles.read("\(book.directory.ledger)/rows.tree")
    let sections = 64 * book.plain.count
    #expect(whole.count > sections + 32)
    var faults = 0
    for place in stride(from: 0, to: whole.count, by: 211) {
      var bytes = whole
      bytes[place] ^= 0x10
      let found = try book.start { try TestFiles.write(bytes, to: "\($0)/rows.tree") }
      guard place < sections else {
        // The height may be any but a later one: what comes after it is applied once more.
        #expect(found == nil || found?.root == book.plain.root)
        continue
      }
      // A section of one leaf is read at once.
      guard var tree = found else { continue }
      faults += 1
      #expect(tree.root == book.plain.root)
      let key = Digest(whole[(place / 64 * 64)..<(place / 64 * 64 + 32)])
      let edit = TrieEdit(key: try #require(key), value: nil)
      #expect(throws: TrieFileError.self) { try tree.apply([edit]) }
    }
    #expect(faults > 100)
    for count in [0, 31, 32, sections, whole.count - 1] {
      let found = try book.start { directory in
        try TestFiles.write(Array(whole.prefix(count)), to: "\(directory)/rows.tree")
      }
      #expect(found == nil)
    }
    try book.close()
  }
}
