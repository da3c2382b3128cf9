/// A ballast file that reserves disk space for when the disk fills up.
///
/// A write that finds the disk full waits here and retries. The first one releases the reserve,
/// which suffices for the writes in flight; the owner accepts no new work until the reserve is
/// restored.
///
/// ```
/// reserved ── disk full ─► released ── space available ─► reserved
///   └─────────── end ─────────┴─► ended
/// ```
package final class DiskReserve: Sendable {
  private enum Phase: Sendable {
    case reserved
    case released
    /// Writes to a full disk fail instead of waiting.
    case ended
  }

  /// The name of the ballast file.
  package static let fileName = "reserve"
  private static let retryDelayNanoseconds: UInt64 = 100_000_000

  private let path: String
  private let byteCount: Int
  private let phase: Monitor<Phase>
  private let restorer = Lock<WorkerThread?>(nil)
  private let onChange: @Sendable (_ isFull: Bool) -> Void

  /// Allocates the reserve in an existing directory, or starts waiting for the space.
  ///
  /// `onChange` is called on any thread when the disk fills up or has space again.
  package init(
    directory: String, byteCount: Int = 2 << 20,
    onChange: @escaping @Sendable (_ isFull: Bool) -> Void
  ) {
    path = "\(directory)/\(DiskReserve.fileName)"
    self.byteCount = byteCount
    self.onChange = onChange
    phase = Monitor(.reserved)
    if !allocate() { _ = release() }
  }

  /// Whether the disk is full, so that no new work should be accepted.
  package var isReleased: Bool { phase.read { $0 == .released } }

  /// Waits briefly for space; returns whether the caller should retry.
  package func waitForSpace() -> Bool {
    release() || pause(DiskReserve.retryDelayNanoseconds)
  }

  /// Reports a full disk without waiting for space.
  package func reportFull() { _ = release() }

  /// Makes writes to a full disk fail from now on, for shutdown.
  package func end() {
    phase.update { $0 = .ended }
  }

  /// Waits for a time; false as soon as the reserve has ended.
  private func pause(_ nanoseconds: UInt64) -> Bool {
    phase.wait(nanoseconds: nanoseconds) { $0 == .ended ? false : nil } ?? true
  }

  /// Frees the reserve unless it is already released; returns whether this call did.
  private func release() -> Bool {
    let isFirst = phase.update { phase in
      guard case .reserved = phase else { return false }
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

  /// Reallocates the reserve as soon as there is enough space.
  private func restore() {
    while pause(5 * DiskReserve.retryDelayNanoseconds) {
      guard allocate() else { continue }
      let isRestored = phase.update { phase in
        guard case .released = phase else { return false }
        phase = .reserved
        return true
      }
      if isRestored { onChange(false) }
      return
    }
  }

  /// Allocates the reserve, unless less than its size would remain free.
  private func allocate() -> Bool {
    var isAllocated: Bool
    do {
      try DiskFile(path: path, isNew: false).reserve(byteCount)
      isAllocated = DiskSpace(of: path).bytes >= UInt64(byteCount)
    } catch {
      // Other errors surface when the directory is used.
      isAllocated = !error.isDiskFull && !Files.exists(path)
    }
    if !isAllocated { Files.discard(path) }
    return isAllocated
  }
}

extension DiskReserve? {
  /// Runs `body`, and retries while the disk is full and the reserve has not ended. An attempt that
  /// fails on a full disk must have no effect.
  package func retryWhileFull<Value, Failure: Error>(
    _ isFull: (Failure) -> Bool, _ body: () throws(Failure) -> Value
  ) throws(Failure) -> Value {
    while true {
      do throws(Failure) {
        return try body()
      } catch {
        guard let self, isFull(error), self.waitForSpace() else { throw error }
      }
    }
  }
}

/// The free space of a file system.
package struct DiskSpace: Sendable {
  /// Bytes that this process may still use.
  package let bytes: UInt64
  package let isOutOfInodes: Bool

  /// Queries the file system of a path; on error the space counts as unlimited.
  package init(of path: String) {
    self =
      (try? Volume.perform("stat", at: path) { (files) throws(Errno) in try files.space(at: path) })
      ?? DiskSpace(bytes: .max, isOutOfInodes: false)
  }

  package init(bytes: UInt64, isOutOfInodes: Bool) {
    self.bytes = bytes
    self.isOutOfInodes = isOutOfInodes
  }

  /// Whether less than 1 MiB can be written in a directory. Probes with an allocation, since free
  /// space does not reflect quotas.
  package static func isFull(_ directory: String) -> Bool {
    let space = DiskSpace(of: directory)
    if space.bytes < 1 << 20 || space.isOutOfInodes { return true }
    do {
      let file = try DiskFile(creating: "\(directory)/probe-\(Files.uniqueSuffix)")
      Files.discard(file.path)
      try file.reserve(1 << 20)
      return false
    } catch { return error.isDiskFull }
  }
}
