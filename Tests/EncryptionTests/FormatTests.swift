import ControlStorage
import Database
import Encryption
import Journal
import Platform
import Primitives
import Records
import StorageTestKit
import Testing

struct FormatTests {
  let vault: Vault

  init() throws { vault = try Vault() }

  @Test func `a transaction that spills and rewrites its pages is recovered without a sync`() throws
  {
    let writer = try vault.database.open(.writer, cacheBytes: 16_384)
    try writer.setDurability(.checkpoint)
    try writer.execute("BEGIN")
    for _ in 0..<300 { try writer.run("INSERT INTO item VALUES (zeroblob(2000))") }
    for number in 0..<300 {
      try writer.run(
        "UPDATE item SET content = ? WHERE rowid = ?",
        [.bytes(content(number)), .integer(Int64(number + 1))])
    }
    try writer.execute("COMMIT")
    #expect(try Vault(vault.files).rowCount() == 300)
    #expect(vault.files.keys.sorted() == ["keys", "test.db", "test.db-wal"] && !vault.leaksCanary)
  }

  @Test func `the frames of a rollback never overwrite another connection's commit`() throws {
    let first = try vault.database.open(.writer, cacheBytes: 16_384)
    try first.execute("BEGIN; INSERT INTO item VALUES (zeroblob(100000)); ROLLBACK")
    try vault.database.open(.writer).insert(0..<9)
    try first.insert(9..<10)
    #expect(try Vault(vault.files).rowCount() == 10)
  }

  @Test(arguments: ["ciphertext", "tag", "nonce", "key", "zeros", "moved", "foreign"])
  func `a modified page is corrupt, even after a key rotation`(change: String) throws {
    for name in ["test", "other"] {
      let writer = try SQLiteFile(
        path: "\(vault.path)/\(name).db", migrations: vault.database.migrations
      ).open(.writer)
      try writer.insert(0..<9)
      try writer.checkpointAndTruncate()
    }
    var bytes = TestFiles.read(vault.database.path)
    let page = 12_288..<16_384
    switch change {
    case "zeros": bytes[page] = ArraySlice(repeating: 0, count: page.count)
    case "moved": bytes[page] = bytes[16_384..<20_480]
    case "foreign": bytes[page] = TestFiles.read("\(vault.path)/other.db")[page]
    default: bytes[page.upperBound - (["tag": 20, "nonce": 8, "key": 2][change] ?? 99)] ^= 1
    }
    try TestFiles.write(bytes, to: vault.database.path)
    for _ in 0..<2 {
      let error = #expect(throws: SQLiteError.self) {
        try vault.database.open(.reader).rows("SELECT content FROM item")
      }
      #expect(error?.isCorruption == true && error?.message == "a page fails authentication")
      try vault.rotate()
    }
  }

  @Test func `a salvage reads pages and frames of a file that was set aside`() throws {
    do {
      let writer = try vault.database.open(.writer)
      try writer.insert(0..<90)
      try writer.checkpointAndTruncate()
      try writer.insert(90..<99)
    }
    let aside = Quarantine(directory: vault.path, timestamp: "1")
    try aside.move("test.db")
    try vault.rotate()
    var rows: [[UInt8]] = []
    try PageScan(aside.path(of: "test.db"), readsLog: true).forEachRecord {
      rows.append($0[0].blob)
    }
    #expect(rows.elementsEqual((0..<99).map(content)))
  }

  @Test func `a stored file is appended to and read at any offset`() throws {
    let file = try StoredFile(path: "\(vault.path)/parts", isNew: true)
    var (random, model) = (Xoshiro256(seed: 1), [UInt8]())
    for number in 0..<200 {
      if number % 5 == 4 { model.removeLast(random.next(below: 9_000)) }
      try file.append(content(number), at: model.count)
      model += content(number)
      let offset = random.next(below: model.count)
      let count = random.next(below: min(9_000, model.count - offset + 1))
      #expect(file.read(at: offset, count: count) == Array(model[offset..<offset + count]))
    }
    #expect(try StoredFile.read(file.path).elementsEqual(model))
    #expect(file.read(at: model.count - 1, count: 2) == nil && !vault.leaksCanary)
  }

  @Test func `conversion keeps rows, row IDs and frames, and is idempotent`() throws {
    let plain = try Vault(isEncrypted: false)
    try plain.database.open(.writer).insert(0..<30)
    try plain.database.open(.writer).execute("UPDATE item SET rowid = 1000 WHERE rowid = 30")
    let log = try plain.openLog()
    for number in 0..<270 { try log.append(number) }
    try log.close()
    #expect(plain.leaksCanary)
    try Keyring.create(in: plain.path, under: master)
    #expect(
      try !ControlStorage.inspect(plain.path).corruptions.isEmpty, "plaintext is not accepted")
    for _ in 0..<2 {
      try plain.database.encrypt(through: plain.database.path + ".copy")
      for name in plain.files.keys {
        guard let blocks = ControlStorage.headerBlocks(of: name) else { continue }
        try JournalFile.encrypt(
          "\(plain.path)/\(name)", headerBlocks: blocks, through: "\(plain.path)/\(name).copy")
      }
    }
    try plain.openLog().append(270)
    #expect(try plain.database.open(.reader).integer("SELECT max(rowid) FROM item") == 1_000)
    #expect(try plain.rowCount() == 30 && plain.entryCount() == 271 && !plain.leaksCanary)
  }

  @Test(arguments: [0, 10, 100, 4_096, 8_000]) func `one corrupt key file copy is tolerated`(
    offset: Int
  ) throws {
    try vault.database.open(.writer).insert(0..<1)
    try TestFiles.patch("\(vault.path)/keys", at: offset, canary)
    let keyring = try Keyring.open(vault.path)
    #expect(try vault.rowCount() == 1 && !keyring.isIntact)
    try keyring.rewrite()
    #expect(keyring.isIntact)
  }

  @Test func `a missing master key is not corruption, and no plaintext is written`() throws {
    for offset in [8, 4_104] {
      try TestFiles.patch("\(vault.path)/keys", at: offset, [1, 2, 3, 4])
    }
    let error = #expect(throws: SQLiteError.self) { try vault.database.open(.writer) }
    #expect(
      error?.isCorruptOrMismatched == false
        && error?.message.contains("master key 01020304") == true)
    #expect(throws: IOError.self) { try StoredFile.replace("\(vault.path)/marker", with: canary) }
    #expect(!vault.leaksCanary)
  }

  @Test func `an unrelated file named keys does not enable encryption`() throws {
    let other = try Vault(["keys": canary])
    #expect(try Keyring.covering("\(other.path)/data/log.db") == nil)
    #expect(try Keyring.covering("\(vault.path)/data/log.db") != nil)
    extendLifetime(other)
  }
}
