internal import Glibc
internal import Platform
internal import Synchronization

/// The WAL index and the locks that the connections of one process to one database share
/// (sqlite.org/walformat.html). A `-shm` file would show page numbers and checksums.
///
/// One process, the *owner*, may write. Any other builds its own index from the log, and sees the
/// commits up to its latest opening. It *pins* the files meanwhile: the owner keeps appending, but
/// neither checkpoints nor restarts the log, as with any long read transaction.
final class SharedIndex: Sendable {
  /// The locks of one connection, a bit per slot.
  struct Held {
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
  private static let open = Mutex<[[UInt]: (index: SharedIndex, connections: Int)]>([:])

  private let identity: [UInt]
  private let state: Mutex<State>

  private init(_ file: DiskFile, _ identity: [UInt]) {
    self.identity = identity
    state = Mutex(State(file: file))
  }

  /// Adds a connection. Throws `EBUSY` for a writer while another process is the owner.
  static func join(_ file: DiskFile, asWriter: Bool) throws(IOError) -> SharedIndex {
    let identity = try file.status().identity
    return try open.withLock { (open) throws(IOError) in
      let (index, count) = open[identity] ?? (SharedIndex(file, identity), 0)
      if try index.admit(file, asWriter: asWriter) { index.invalidate() }
      open[identity] = (index, count + 1)
      return index
    }
  }

  /// Removes a connection.
  func leave() {
    SharedIndex.open.withLock { open in
      open[identity]?.connections -= 1
      guard open[identity]?.connections == 0 else { return }
      open[identity] = nil
      for byte in [SharedIndex.ownerByte, SharedIndex.pinByte] {
        // Closing releases it too, only later if a forked child shares the descriptor.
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
  func set(_ slots: Range<Int>, _ kind: DiskFile.ByteLock, _ held: inout Held) -> Bool {
    state.withLock { state in
      func others(_ slot: Int) -> Int {
        state.slots[slot] - (held.shared >> slot & 1) + (held.exclusive >> slot & 1)
      }
      for slot in slots where kind != .unlocked {
        if kind == .shared ? others(slot) < 0 : others(slot) != 0 { return false }
      }
      if kind == .exclusive, !held.excludesPins, SharedIndex.disturbsPins(slots, state) {
        // A locking error postpones the checkpoint, just as contention does.
        guard (try? state.file.lock(byte: SharedIndex.pinByte, .exclusive)) == true else {
          return false
        }
        (held.excludesPins, state.pinExclusions) = (true, state.pinExclusions + 1)
      }
      for slot in slots {
        state.slots[slot] = kind == .exclusive ? -1 : others(slot) + (kind == .shared ? 1 : 0)
      }
      let mask = 1 << slots.upperBound - 1 << slots.lowerBound
      held.shared = kind == .shared ? held.shared | mask : held.shared & ~mask
      held.exclusive = kind == .exclusive ? held.exclusive | mask : held.exclusive & ~mask
      // Released later than the slots: a restarted log gets its new header only after they are.
      if held.excludesPins, held.exclusive == 0 {
        (held.excludesPins, state.pinExclusions) = (false, state.pinExclusions - 1)
        // The next checkpoint releases it again.
        if state.pinExclusions == 0 {
          _ = try? state.file.lock(byte: SharedIndex.pinByte, .unlocked)
        }
      }
      return true
    }
  }

  private static func disturbsPins(_ slots: Range<Int>, _ state: borrowing State) -> Bool {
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
