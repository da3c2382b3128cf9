internal import Synchronization

/// A mounted directory tree with its `FileSystem` and an I/O stall watchdog. While retained, it
/// serves the paths under its root; all other paths go to the host file system.
package final class Volume: Sendable {
  private struct Mount {
    weak var volume: Volume?
  }

  /// The start time of an outstanding operation, or 0 if the slot is free.
  private final class Slot: Sendable {
    let start = Atomic<UInt64>(0)
  }

  private static let mounts = ProcessGlobal<[Mount]>([])

  let fileSystem: any FileSystem
  private let root: String
  private let slots: [Slot]

  init(root: String, _ fileSystem: any FileSystem, slotCount: Int) {
    self.root = root
    self.fileSystem = fileSystem
    slots = (0..<slotCount).map { _ in Slot() }
  }

  /// Mounts a file system, by default the one that already serves `root`.
  package static func mount(_ fileSystem: (any FileSystem)? = nil, at root: String) -> Volume {
    let volume = Volume(
      root: Files.resolve("", in: root), fileSystem ?? containing(root).fileSystem, slotCount: 64)
    mounts.withLock { $0 = $0.filter { $0.volume != nil } + [Mount(volume: volume)] }
    return volume
  }

  /// Returns the latest mount that covers a path.
  package static func containing(_ path: String) -> Volume {
    let path = path + "/"
    return mounts.withLock { $0.compactMap(\.volume) }.last { path.utf8.starts(with: $0.root.utf8) }
      ?? System.rootVolume
  }

  /// Whether other processes can see the files.
  package var isHostBacked: Bool { fileSystem is HostFileSystem }

  /// The age of the oldest outstanding operation; 0 without one.
  package var stallNanoseconds: UInt64 {
    let oldest = slots.lazy.map { $0.start.load(ordering: .relaxed) }.filter { $0 > 0 }.reduce(
      UInt64.max, min)
    let now = SystemClock.nanoseconds
    return now - min(now, oldest)
  }

  /// Runs an operation under the watchdog. If no slot is free it goes untracked, since older
  /// operations already reveal a stall.
  func perform<Value>(_ verb: String, _ name: String, _ body: () throws(Errno) -> Value)
    throws(IOError) -> Value
  {
    let now = slots.isEmpty ? 0 : SystemClock.nanoseconds
    let slot = slots.first {
      $0.start.compareExchange(expected: 0, desired: now, ordering: .relaxed).exchanged
    }
    defer { slot?.start.store(0, ordering: .relaxed) }
    do { return try body() } catch { throw IOError(verb, name, code: error.code) }
  }

  /// Runs an operation on the file system of a path, under its watchdog.
  static func perform<Value>(
    _ verb: String, at path: String, _ body: (any FileSystem) throws(Errno) -> Value
  ) throws(IOError) -> Value {
    let volume = containing(path)
    return try volume.perform(verb, path) { () throws(Errno) in try body(volume.fileSystem) }
  }
}
