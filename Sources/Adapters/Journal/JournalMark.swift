internal import Crypto
internal import Encryption
package import Platform
internal import Synchronization
internal import Wire

/// A store's durable high-water mark, kept beside its directory. A store that ends before its mark
/// has lost acknowledged data, which no torn write explains.
///
/// The mark is written between each sync and its acknowledgement, so every version is a valid lower
/// bound. It need not be durable: it survives a process crash, and after a power loss it is at most
/// a few seconds old.
package final class JournalMark: Sendable {
  /// The suffix appended to the directory's name.
  package static let suffix = ".mark"

  private static let syncDelay: UInt64 = 1_000_000_000
  private static let (byteCount, countersMax) = (128, 8)
  private static let format = BlockFormat(magic: "SOMARK01", .storedValues)

  private let file: DiskFile
  private let encryptedFile: EncryptedFile?
  /// The time of the first write since the last sync, or 0.
  private let dirtySince = Atomic<UInt64>(0)

  /// Opens the mark of a locked directory; `nil` on a disk that is too full for it.
  package init?(of directory: String) throws(IOError) {
    if Self.read(of: directory) == nil { try Self.remove(of: directory) }
    do { file = try DiskFile(path: directory + Self.suffix, isNew: false) } catch
      where error.isDiskFull
    { return nil }
    encryptedFile = try EncryptedFile(ifCovered: file)
  }

  /// Reads the counters, padded with zeros to eight. With a concurrent writer, call this before
  /// reading the store.
  package static func read(of directory: String) -> [UInt64]? {
    // A missing or corrupt mark gives no bound.
    let bytes = (try? StoredFile.read(directory + suffix)) ?? []
    return format.decode(bytes, byteCount: byteCount) { span, cursor in
      var counters: [UInt64] = []
      for _ in 0..<countersMax { counters.append(try cursor.readUInt64(span)) }
      return counters
    }
  }

  /// Removes the mark of a store that is recreated.
  package static func remove(of directory: String) throws(IOError) {
    try Files.removeIfPresent(directory + suffix)
  }

  /// Records the store's own counters.
  package func write(_ counters: [UInt64]) throws(IOError) {
    let bytes = Self.format.encode(byteCount: Self.byteCount) { writer in
      for counter in counters { writer.write(counter) }
    }
    do {
      if let encryptedFile {
        try encryptedFile.write(bytes, stride: bytes.count, at: 0)
      } else {
        try file.write(bytes, at: 0)
      }

    } catch  where error.isDiskFull {
      // The previous mark is still a valid lower bound.
      return
    }
    let now = SystemClock.nanoseconds
    let dirtyTime = dirtySince.compareExchange(expected: 0, desired: now, ordering: .relaxed)
      .original
    // A saturated store is never idle.
    if dirtyTime > 0, now - dirtyTime > 5 * Self.syncDelay { try sync() }
  }

  /// The `idleDelay` after which the store calls `sync`.
  package var idleDelay: UInt64? { dirtySince.load(ordering: .relaxed) > 0 ? Self.syncDelay : nil }

  /// Syncs a write that is a second old, or returns the monotonic time at which its sync is due.
  package func syncIfDue() throws(IOError) -> UInt64? {
    let dirtyTime = dirtySince.load(ordering: .relaxed)
    guard dirtyTime > 0 else { return nil }
    guard SystemClock.nanoseconds - dirtyTime >= Self.syncDelay else {
      return dirtyTime + Self.syncDelay
    }
    try sync()
    return nil
  }

  /// Makes the last write durable.
  package func sync() throws(IOError) {
    if dirtySince.exchange(0, ordering: .relaxed) > 0 { try file.sync() }
  }
}
