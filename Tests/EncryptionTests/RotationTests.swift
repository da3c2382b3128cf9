import ControlStorage
import Database
import Encryption
import Journal
import Platform
import StorageTestKit
import Testing

struct RotationTests {
  let vault: Vault

  init() throws { vault = try Vault() }

  @Test func `commits survive the retirement of the key with which their log began`() throws {
    let writer = try vault.database.open(.writer)
    try writer.insert(0..<5)
    // An open read transaction keeps the log from being restarted, so the writer appends.
    let reader = try vault.database.open(.reader)
    try reader.beginRead()
    _ = try reader.isEmpty()
    let before = writer.walPages
    for _ in 0..<7 {
      _ = try writer.checkpointPassively()
      try vault.rotate()
    }
    try writer.insert(5..<6)
    #expect(writer.walPages > before)
    #expect(try Vault(vault.files).rowCount() == 6)
    #expect(try reader.integer("SELECT count(*) FROM item") == 5)
    let keys = try Keyring.open(vault.path).keys
    #expect(keys.number == 8 && !keys.isRotating && !vault.leaksCanary)
  }

  @Test(arguments: [0, 1, 3])
  func `a frame under a retired key is an error, not the end of the log`(unit: Int) throws {
    try vault.database.open(.writer).insert(0..<5)
    let range = UnitLayout.log.offset(of: unit)..<UnitLayout.log.offset(of: unit + 1)
    let old = try #require(vault.files["test.db-wal"])[range]
    try vault.rotate()
    try TestFiles.patch(vault.database.path + "-wal", at: range.lowerBound, Array(old))
    #expect(
      #expect(throws: SQLiteError.self) { try Vault(vault.files).rowCount() }?.isCorruptOrMismatched
        == true)
  }

  @Test func `a torn frame still ends the log after its key is retired`() throws {
    for number in 0..<2 { try vault.database.open(.writer).insert(number..<number + 1) }
    let log = vault.database.path + "-wal"
    try TestFiles.patch(log, at: Int(Files.byteCount(of: log)) - 999, canary)
    try vault.rotate()
    #expect(try Vault(vault.files).rowCount() == 1)
  }

  @Test func `a stale rekey journal does not replace newer pages`() throws {
    let writer = try vault.database.open(.writer)
    try writer.insert(0..<20)
    try writer.checkpointAndTruncate()
    #expect(throws: KeyRotation.Cancelled.self) {
      try KeyRotation(.open(vault.path)) { Files.byteCount(of: "\(vault.path)/rekey") == 0 }.run()
    }
    try writer.insert(20..<30)
    try writer.checkpointAndTruncate()
    let crashed = try Vault(vault.files)
    try crashed.rotate()
    #expect(try crashed.rowCount() == 30)
  }

  @Test func `files written, read and renamed during a rotation lose nothing`() throws {
    let rounds = Monitor(0)
    let rotation = Computation { [vault] in
      defer { rounds.update { $0 = .max } }
      for round in 0..<40 {
        try vault.rotate()
        rounds.update { $0 = round }
      }
      return true
    }
    let (writer, log) = try (vault.database.open(.writer, cacheBytes: 16_384), vault.openLog())
    try StoredFile.replace("\(vault.path)/moved.0", with: content(2))
    var count = 0
    while count < 400, count < 20 || rounds.read({ $0 }) < .max {
      try writer.insert(count..<count + 1)
      try log.append(count)
      if count % 7 == 0 { _ = try writer.checkpointPassively() }
      if count % 31 == 0 { try writer.checkpointAndTruncate() }
      if count % 5 == 0 { #expect(try writer.quickCheck().isEmpty) }
      try Files.move("\(vault.path)/moved.\(count)", to: "\(vault.path)/moved.\(count + 1)")
      count += 1
    }
    _ = try rotation.value()
    try log.close()
    let copy = try Vault(vault.files)
    #expect(try StoredFile.read("\(copy.path)/moved.\(count)") == content(2))
    #expect(try copy.rowCount() == count && copy.entryCount() == count)
  }

  @Test func `an unlinked file stays readable while it is open`() throws {
    try StoredFile.replace("\(vault.path)/tree", with: canary)
    let file = try StoredFile(reading: "\(vault.path)/tree")
    try Files.remove(file.path)
    for _ in 0..<3 { try vault.rotate() }
    #expect(file.read(at: 0, count: canary.count) == canary)
  }
}
