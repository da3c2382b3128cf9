import ControlStorage
import Database
import Encryption
import Journal
import Platform
import Primitives
import StorageTestKit
import Testing

/// A model disk for one directory that loses power before every operation. Each unsynced sector,
/// file size and directory entry is independently old or new.
private struct VolatileDisk {
  let path: String
  var random: Xoshiro256
  var acknowledged = 0
  var crashes = 0
  private var names: [String: DiskFile] = [:]
  /// The files stay open, so that no inode is reused.
  private var contents: [UInt: (bytes: [UInt8], file: DiskFile)] = [:]
  private var durableWrite: (name: String, range: Range<Int>)?

  init(_ path: String, seed: UInt64) throws {
    (self.path, random) = (path, Xoshiro256(seed: seed))
    try apply(.sync(file: KeyFile.name))
    try apply(.syncDirectory)
  }

  private func listing() -> [String: DiskFile] {
    TestFiles.names(in: path).reduce(into: [:]) { $0[$1] = try? DiskFile(reading: "\(path)/\($1)") }
  }

  mutating func apply(_ operation: FileOperation) throws {
    switch operation {
    case .sync(let name):
      guard let file = listing()[name] else { return }
      contents[try file.status().inode] = (try file.read(at: 0, upTo: file.byteCount()), file)
    case .syncDirectory: names = listing()
    case .write(let name, let offset, let count, true):
      durableWrite = (name, offset..<offset + count)
    default: break
    }
  }

  /// Records that the last synchronous write has completed.
  mutating func completeWrite() throws {
    guard let (name, range) = durableWrite.take(), let file = listing()[name] else { return }
    try contents[file.status().inode]?.bytes.replaceSubrange(
      range, with: file.read(at: range.lowerBound, upTo: range.count))
  }

  mutating func crash() throws -> Vault {
    crashes += 1
    let (present, percent) = (listing(), [0, 50, 90][random.next(below: 3)])
    func survives() -> Bool { random.next(below: 100) < percent }
    var files: [String: [UInt8]] = [:]
    for name in Set(names.keys).union(present.keys).sorted() {
      guard let file = (survives() ? present : names)[name] else { continue }
      let (old, new) = try (
        contents[file.status().inode]?.bytes ?? [], file.read(at: 0, upTo: file.byteCount())
      )
      var bytes = old + repeatElement(0, count: max(0, new.count - old.count))
      for start in stride(from: 0, to: new.count, by: 512) where survives() {
        bytes[start..<min(start + 512, new.count)] = new[start...].prefix(512)
      }
      files[name] = Array(bytes.prefix(survives() ? new.count : old.count))
    }
    return try Vault(files)
  }
}

struct PowerLossTests {
  /// Returns an interception that checks recovery from a crash before each operation, and again
  /// after finishing the rotation on the crash image.
  private func crashing(
    _ disk: Monitor<VolatileDisk>, count: @escaping @Sendable (Vault) throws -> Int
  ) -> FileInterception {
    FileInterception { operation in
      disk.update { disk in
        do {
          let crashed = try disk.crash()
          let found = try count(Vault(crashed.files))
          #expect(found >= disk.acknowledged, "before \(operation)")
          try KeyRotation(.open(crashed.path)).finish()
          #expect(try count(Vault(crashed.files)) == found, "before \(operation)")
          try disk.completeWrite()
          try disk.apply(operation)
        } catch {
          Issue.record(error, "before \(operation)")
        }
      }
      return .proceed
    }
  }

  @Test(arguments: 1...UInt64(6)) func `a database keeps every acknowledged commit`(seed: UInt64)
    throws
  {
    let vault = try Vault()
    let disk = Monitor(try VolatileDisk(vault.path, seed: seed))
    let keyring = try Keyring.open(vault.path, interception: crashing(disk) { try $0.rowCount() })
    let writer = try vault.database.open(.writer, cacheBytes: 16_384)
    var (random, count) = (Xoshiro256(seed: seed, purpose: "work"), 0)
    func work() throws {
      let (isDurable, rows) = (random.next(below: 3) > 0, 1 + random.next(below: 3))
      try writer.setDurability(isDurable ? .commit : .checkpoint)
      try writer.insert(count..<count + rows)
      count += rows
      if isDurable { disk.update { $0.acknowledged = count } }
      if random.next(below: 3) == 0 {
        try writer.checkpointUnlessBlocked(truncating: random.next(below: 2) == 0)
      }
    }
    for _ in 0..<4 {
      try work()
      try KeyRotation(keyring) { count > 40 || (try? work()) != nil }.run()
    }
    #expect(try vault.rowCount() == count && disk.read { $0.crashes } > 100)
  }

  @Test(arguments: 1...UInt64(2)) func `a Raft log keeps every acknowledged entry`(seed: UInt64)
    throws
  {
    let vault = try Vault()
    let disk = Monitor(try VolatileDisk(vault.path, seed: seed))
    let interception = crashing(disk) { try $0.entryCount() }
    let rotation = KeyRotation(try .open(vault.path, interception: interception))
    for number in 0..<6 {
      let log = try vault.openLog(interception)
      try log.append(number)
      try log.close()
      disk.update {
        try? $0.completeWrite()
        $0.acknowledged = number + 1
      }
      try number.isMultiple(of: 2) ? rotation.begin() : rotation.finish()
    }
    #expect(try vault.entryCount() == 6 && disk.read { $0.crashes } > 100)
  }

  @Test(arguments: 1...UInt64(4)) func `a file whose removal is undone by a crash stays readable`(
    seed: UInt64
  )
    throws
  {
    let vault = try Vault()
    let disk = Monitor(try VolatileDisk(vault.path, seed: seed))
    let interception = crashing(disk) { crashed in
      defer { extendLifetime(crashed) }
      return try ["a", "b"].map { "\(crashed.path)/\($0)" }.filter(Files.exists).reduce(0) {
        try $0 + StoredFile.read($1).count
      }
    }
    for name in ["a", "b"] {
      try StoredFile.replace("\(vault.path)/\(name)", with: content(2))
      disk.update { try? $0.apply(.sync(file: name)) }
    }
    let rotation = KeyRotation(try .open(vault.path, interception: interception))
    try rotation.begin()
    try Files.removeIfPresent("\(vault.path)/a")
    try rotation.finish()
    #expect(try StoredFile.read("\(vault.path)/b") == content(2))
    extendLifetime(vault)
  }
}
