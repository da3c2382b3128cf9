internal import Glibc
internal import Platform

/// The WAL index and the locks that the connections of one process to one database share
/// (sqlite.org/walformat.html). A `-shm` file would show page numbers and checksums.
///
/// One process, the *owner*, may write. Every other process builds its own index from the log, and
/// sees the commits made before it last opened the database. Such a reader *pins* the files with a
/// shared lock: the owner keeps appending, but neither checkpoints nor restarts the log, as with
/// any long read transaction.
final class SharedIndex: Sendable {
  /// The locks of one connection, a bit per slot.
  struct HeldLocks {
    fileprivate var shared = 0
    fileprivate var exclusive = 0
    fileprivate var excludesPins = false
  }

  private struct State {
    var regions: [AlignedBuffer] = []
    /// The readers of each slot, or -1 for a writer.
    var slots = [Int](repeating: 0, count: SharedIndex.slotCount)
    var file: DiskFile
    var isOwner = false
    var pinExclusions = 0
  }

  static let writerSlot = 0
  static let fileSlots = 8..<9
  static let slotCount = 9
  private static let backfillSlots = 3..<4
  private static let restartSlots = 4..<8
  /// SQLite's own pending byte, so that other programs find the database locked.
  private static let ownerByte = 1 << 30
  private static let pinByte = 0
  private static let registry = ProcessGlobal<[[UInt]: (index: SharedIndex, connections: Int)]>([:])

  private let identity: [UInt]
  private let state: Lock<State>

  private init(_ file: DiskFile, _ identity: [UInt]) {
    self.identity = identity
    state = Lock(State(file: file))
  }

  /// Adds a connection. Throws `EBUSY` for a writer while another process is the owner.
  static func join(_ file: DiskFile, asWriter: Bool) throws(IOError) -> SharedIndex {
    let identity = try file.status().identity
    return try registry.withLock { (registry) throws(IOError) in
      let (index, count) = registry[identity] ?? (SharedIndex(file, identity), 0)
      if try index.admit(file, asWriter: asWriter) { index.invalidate() }
      registry[identity] = (index, count + 1)
      return index
    }
  }

  /// Removes a connection.
  func leave() {
    SharedIndex.registry.withLock { registry in
      registry[identity]?.connections -= 1
      guard registry[identity]?.connections == 0 else { return }
      registry[identity] = nil
      for byte in [SharedIndex.ownerByte, SharedIndex.pinByte] {
        // Closing also releases the lock, though later if a forked child shares the descriptor.
        _ = try? state.withLock { $0.file }.lock(byte: byte, .unlocked)
      }
    }
  }

  func region(_ number: Int, byteCount: Int) -> UnsafeMutableRawPointer {
    state.withLock { state in
      while state.regions.count <= number {
        state.regions.append(AlignedBuffer(byteCount: byteCount))
      }
      return state.regions[number]
    }.start
  }

  /// Erases both copies of the header, so that SQLite rebuilds the index from the log.
  func invalidate() { state.withLock { $0.regions.first?.fill([UInt8](repeating: 0, count: 96)) } }

  /// Sets a connection's lock on some slots; returns false on a conflict.
  func set(_ slots: Range<Int>, _ kind: DiskFile.ByteLock, _ locks: inout HeldLocks) -> Bool {
    state.withLock { state in
      func otherHolders(_ slot: Int) -> Int {
        state.slots[slot] - (locks.shared >> slot & 1) + (locks.exclusive >> slot & 1)
      }
      for slot in slots where kind != .unlocked {
        if kind == .shared ? otherHolders(slot) < 0 : otherHolders(slot) != 0 { return false }
      }
      if kind == .exclusive, !locks.excludesPins, SharedIndex.conflictsWithPins(slots, state) {
        // A locking error postpones the checkpoint, just as contention does.
        guard (try? state.file.lock(byte: SharedIndex.pinByte, .exclusive)) == true else {
          return false
        }
        locks.excludesPins = true
        state.pinExclusions += 1
      }
      for slot in slots {
        let ownHolders = kind == .shared ? 1 : 0
        state.slots[slot] = kind == .exclusive ? -1 : otherHolders(slot) + ownHolders
      }
      let mask = 1 << slots.upperBound - 1 << slots.lowerBound
      locks.shared = kind == .shared ? locks.shared | mask : locks.shared & ~mask
      locks.exclusive = kind == .exclusive ? locks.exclusive | mask : locks.exclusive & ~mask
      // The pin lock outlasts the slot locks, because SQLite writes a restarted log's header only
      // after releasing them.
      if locks.excludesPins, locks.exclusive == 0 {
        locks.excludesPins = false
        state.pinExclusions -= 1
        // If unlocking fails, the next checkpoint retries it.
        if state.pinExclusions == 0 {
          _ = try? state.file.lock(byte: SharedIndex.pinByte, .unlocked)
        }
      }
      return true
    }
  }

  private static func conflictsWithPins(_ slots: Range<Int>, _ state: borrowing State) -> Bool {
    // The header has the number of frames at offset 16.
    slots == backfillSlots
      || slots == restartSlots
        && state.regions.first?.start.load(fromByteOffset: 16, as: UInt32.self) != 0
  }

  /// Acquires ownership or the pin; returns whether another process may have committed before.
  private func admit(_ file: DiskFile, asWriter: Bool) throws(IOError) -> Bool {
    try state.withLock { (state) throws(IOError) in
      if state.isOwner { return false }
      guard asWriter else {
        return try state.file.lock(byte: SharedIndex.pinByte, .shared, waiting: true)
      }
      guard try file.lock(byte: SharedIndex.ownerByte, .exclusive) else {
        throw IOError("lock", file.name, code: EBUSY)
      }
      try state.file.lock(byte: SharedIndex.pinByte, .unlocked)
      (state.file, state.isOwner) = (file, true)
      return true
    }
  }
}
