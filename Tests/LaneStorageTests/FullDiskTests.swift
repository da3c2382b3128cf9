import Glibc
import LaneStorage
import Platform
import Records
import StorageTestKit
import Synchronization
import Testing

/// Storage on a small file system of its own, which only root can make.
struct FullDiskTests {
  @Test(.enabled(if: geteuid() == 0))
  func `a full disk holds writes up until there is room`() throws {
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
    let reports = Reports()
    let (storage, _) = try reports.open("\(path)/main", options: options)
    var maker = StepMaker(seed: 5)
    while !reserve.isReleased {
      try #require(storage.submit(maker.next()) == .accepted)
      try storage.flush()
    }
    #expect(changes.withLock { $0 } == [true])
    // What the reserve has given is taken by somebody else, so that nothing more can be written.
    _ = system("dd if=/dev/zero of='\(path)/filler' bs=4k 2>/dev/null")
    for _ in 0..<20 { try #require(storage.submit(maker.next()) == .accepted) }
    #expect(unlink("\(path)/filler") == 0)
    try storage.flush()
    #expect(reports.allFailures.isEmpty)
    reserve.end()
    try storage.close()
    let (again, recovery) = try Reports().open("\(path)/main")
    #expect(recovery.content.heads == maker.frontiers.last)
    try again.close()
  }
}
