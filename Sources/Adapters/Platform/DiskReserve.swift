internal import Synchronization

/// Room on a disk that is kept back for when it is full.
///
/// A write that finds no room is not lost: whoever writes waits here and tries again. The first to
/// come lets go of the reserve, which is enough for what is under way; its owner takes in nothing
/// new until there is room for the reserve again.
///
/// ```
/// kept ── a write finds no room ─► released ── there is room again ─► kept
///   └──────────────────── end ─────────┴─► ended
/// ```
package final class DiskReserve: Sendable {
  private enum Phase: Sendable {
    case kept
    case released
    /// Nobody waits any more: writes that find no room fail.
    case ended
  }

  /// The name of the file that takes up the room.
  package static let fileName = "reserve"
  /// How long a writer waits before it tries again.
  private static let pauseNanoseconds: UInt64 = 100_000_000

  private let path: String
  private let byteCount: Int
  private let phase: Monitor<Phase>
  private let restorer = Mutex<WorkerThread?>(nil)
  private let onChange: @Sendable (_ isFull: Bool) -> Void

  /// Takes the room in a directory that exists, or begins to wait for it.
  ///
  /// `onChange` is told whenever the disk turns out full or has room again, on any thread.
  package init(
    directory: String, byteCount: Int = 2 << 20,
    onChange: @escaping @Sendable (_ isFull: Bool) -> Void
  ) {
    path = "\(directory)/\(DiskReserve.fileName)"
    self.byteCount = byteCount
    self.onChange = onChange
    phase = Monitor(.kept)
    if !take() { _ = release() }
  }

  /// Whether the disk is full, so that nothing new should be taken in.
  package var isReleased: Bool { phase.read { $0 == .released } }

  /// Waits a moment for room; returns whether it is worth trying again.
  package func waitForRoom() -> Bool {
    release() || pause(DiskReserve.pauseNanoseconds)
  }

  /// Takes note that a write found no room, which its writer does not wait for.
  package func noteFull() { _ = release() }

  /// Lets writes that find no room fail from now on, because their owner stops.
  package func end() {
    phase.update { $0 = .ended }
  }

  /// Waits for a time; false as soon as the reserve has ended.
  private func pause(_ nanoseconds: UInt64) -> Bool {
    phase.wait(nanoseconds: nanoseconds) { $0 == .ended ? false : nil } ?? true
  }

  /// Gives the room free, once; returns whether this call did.
  private func release() -> Bool {
    let isFirst = phase.update { phase in
      guard case .kept = phase else { return false }
      phase = .released
      return true
    }
    guard isFirst else { return false }
    Files.discard(path)
    onChange(true)
    restorer.withLock { thread in
      thread?.join()
      thread = WorkerThread { [self] in restore() }
    }
    return true
  }

  /// Takes the room again as soon as there is enough.
  private func restore() {
    while pause(5 * DiskReserve.pauseNanoseconds) {
      guard take() else { continue }
      let isKept = phase.update { phase in
        guard case .released = phase else { return false }
        phase = .kept
        return true
      }
      if isKept { onChange(false) }
      return
    }
  }

  /// Reserves the room, unless that would leave less than as much again.
  private func take() -> Bool {
    var isTaken: Bool
    do {
      try DiskFile(path: path, isNew: false).reserve(byteCount)
      isTaken = DiskSpace(of: path).bytes >= UInt64(byteCount)
    } catch {
      // What else may be wrong with the directory shows where it is used.
      isTaken = !error.isDiskFull && !Files.exists(path)
    }
    if !isTaken { Files.discard(path) }
    return isTaken
  }
}

extension DiskReserve? {
  /// Does something that may find no room, again and again while it is worth waiting. What fails
  /// for want of room must have left everything as it was.
  package func whenRoom<Value, Failure: Error>(
    _ isFull: (Failure) -> Bool, _ body: () throws(Failure) -> Value
  ) throws(Failure) -> Value {
    while true {
      do throws(Failure) {
        return try body()
      } catch {
        guard let self, isFull(error), self.waitForRoom() else { throw error }
      }
    }
  }
}

/// What is left on a file system.
package struct DiskSpace: Sendable {
  /// Bytes that this process may still use.
  package let bytes: UInt64
  /// Whether no more files can be made.
  package let hasNoFiles: Bool

  /// Looks at the file system of a path; one that cannot be looked at counts as endless.
  package init(of path: String) {
    self =
      (try? Volume.perform("stat", at: path) { (files) throws(Errno) in try files.space(at: path) })
      ?? DiskSpace(bytes: .max, hasNoFiles: false)
  }

  package init(bytes: UInt64, hasNoFiles: Bool) {
    (self.bytes, self.hasNoFiles) = (bytes, hasNoFiles)
  }

  /// Whether hardly anything can be written in a directory. It is tried, since the free space of a
  /// file system says nothing about a quota.
  package static func isFull(_ directory: String) -> Bool {
    let space = DiskSpace(of: directory)
    if space.bytes < 1 << 20 || space.hasNoFiles { return true }
    do {
      let file = try DiskFile(creating: "\(directory)/probe-\(Files.uniqueSuffix)")
      Files.discard(file.path)
      try file.reserve(1 << 20)
      return false
    } catch { return error.isDiskFull }
  }
}
