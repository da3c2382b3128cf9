import Glibc
import LaneStorage
import Platform
import Records
import StorageTestKit
import Synchronization
import Testing

/// Storage on a small dedicated file system, which only root can mount.
struct FullDiskTests {
  @Test(.enabled(if: geteuid() == 0))
  func `a full disk stalls writes until space is freed`() throws {
    let directory = try TemporaryDirectory()
    let path = directory.path
    // Not every container lets root do this.
    guard system("mount -t tmpfs -o size=6m none '\(path)' 2>/dev/null") == 0 else { return }
    defer { _ = system("umount -l '\(path)'") }
    let changes = Mutex([Bool]())
    let reserve = DiskReserve(directory: path, byteCount: 256 << 10) { isFull in
      changes.withLock { $0.append(isFull) }
    }
    #expect(!reserve.isReleased)
    var options = StorageOptions()
    options.reserve = reserve
    let reports = StorageObserver()
    let (storage, _) = try reports.open("\(path)/main", options: options)
    var generator = BatchGenerator(seed: 5)
    while !reserve.isReleased {
      try #require(storage.submit(generator.next()) == .accepted)
      try storage.flush()
    }
    #expect(changes.withLock { $0 } == [true])
    // Another process fills the space that the reserve released, so nothing more can be written.
    _ = system("dd if=/dev/zero of='\(path)/filler' bs=4k 2>/dev/null")
    for _ in 0..<20 { try #require(storage.submit(generator.next()) == .accepted) }
    #expect(unlink("\(path)/filler") == 0)
    try storage.flush()
    #expect(reports.allFailures.isEmpty)
    reserve.end()
    try storage.close()
    let (reopened, recovery) = try StorageObserver().open("\(path)/main")
    #expect(recovery.content.heads == generator.frontiers.last)
    try reopened.close()
  }
}
