import ModelDisk
import Platform
import Testing

struct DurabilityTests {
  private func tree(_ path: String) -> [String] {
    Files.namesIfReadable(in: path).flatMap { name in
      [name] + tree("\(path)/\(name)").map { "\(name)/\($0)" }
    }
  }

  @Test func `every change to a directory entry is durable when the call returns`() throws {
    let disk = ModelDisk()
    let root = disk.root
    let changes: [() throws -> Void] = [
      { try Files.makeDirectory("\(root)/a/b") }, { try Files.create("\(root)/a/b/one", [1]) },
      { try DiskFile(path: "\(root)/two", isNew: true).sync() },
      { try Files.replace("\(root)/a/three", with: [3]) },
      { try Files.link("\(root)/two", to: "\(root)/a/four") },
      { try Files.copyTree("\(root)/a", to: "\(root)/c") },
      { try Files.moveIfPresent("\(root)/a/b/one", to: "\(root)/c/one") },
      { try Files.removeDirectory("\(root)/a/b") },
      { try Files.removeIfPresent("\(root)/two") }, { try Directory("\(root)/a").remove("four") },
      { try Files.removeTree("\(root)/c") },
    ]
    for change in changes {
      let before = tree(root)
      try change()
      let survived = withExtendedLifetime(disk.snapshot.afterPowerLoss()) { tree($0.root) }
      #expect(survived != before && survived == tree(disk.root))
    }
  }

  @Test func `after a failed sync only a rewrite makes the data durable`() throws {
    let disk = ModelDisk()
    let durable = {
      withExtendedLifetime(disk.snapshot.afterPowerLoss()) { Files.contents(of: "\($0.root)/a") }
    }
    let file = try DiskFile(path: "\(disk.root)/a", isNew: true)
    try file.write([1], at: 0)
    disk.onSync { _ in .fail }
    #expect(throws: IOError.self) { try file.sync() }
    disk.onSync(nil)
    try file.sync()
    #expect(durable() == [] && file.read(at: 0, count: 1) == [1])
    try file.rewrite()
    #expect(durable() == [1])
  }

  @Test func `the watchdog sees an operation for as long as it is outstanding`() throws {
    let (disk, seen) = (ModelDisk(), Monitor<UInt64>(0))
    let volume = Volume.containing(disk.root)
    disk.onSync { _ in
      seen.update { $0 = volume.stallNanoseconds }
      return .perform
    }
    try Files.syncDirectory(disk.root)
    disk.onSync(nil)
    #expect(seen.read { $0 } > 0 && volume.stallNanoseconds == 0)
  }
}
