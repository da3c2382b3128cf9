internal import Database
internal import Platform
internal import Records
internal import Synchronization

/// The thread-safe writer of `log.db` and its tail.
///
/// A small group becomes durable in `TailJournal` with one write, and moves to the database with
/// the next flush, or when a reader needs it.
final class LogStore: Sendable {
  /// The time for which groups bypass the tail after a reader forces a flush, since more reads tend
  /// to follow.
  private static let bypassNanoseconds: UInt64 = 1_000_000_000

  /// Safe: the connection is used only under the lock, and no result refers to it.
  private struct State: @unchecked Sendable {
    var log: LogWriter?
    var tail: TailJournal?
    /// The steps that only the tail has, without their rows.
    var pending: [StorageBatch] = []
    var failure: StorageFailure?
    var onFailure: (@Sendable (StorageFailure) -> Void)?
  }

  /// The number of transactions that stored groups.
  let commits = Atomic<UInt64>(0)
  private let directory: String
  private let reserve: DiskReserve?
  private let state: Lock<State>
  private let hasPending = Atomic(false)
  private let bypassUntil = Atomic<UInt64>(0)

  init(_ log: LogWriter, in directory: String, reserve: DiskReserve?) {
    self.directory = directory
    self.reserve = reserve
    state = Lock(State(log: log))
  }

  func report(to onFailure: @escaping @Sendable (StorageFailure) -> Void) {
    state.withLock { $0.onFailure = onFailure }
  }

  /// Closes the files.
  func release() { state.withLock { $0 = State() } }

  /// Makes a group durable, in the tail if it is small and `mayUseTail` is set.
  func commit(_ group: [StorageBatch], mayUseTail: Bool) throws(StorageFailure) {
    guard group.contains(where: \.affectsLog) else { return }
    let bundles = group.flatMap(\.bundles)
    let isSmall =
      group.allSatisfy { $0.proofs.isEmpty && $0.withheld.isEmpty && $0.released.isEmpty }
      && bundles.reduce(0) { $0 + $1.header.bodyByteCount + 256 + 48 * $1.header.context.count }
        <= TailJournal.groupBytesMax
    guard mayUseTail, isSmall, SystemClock.nanoseconds >= bypassUntil.load(ordering: .relaxed)
    else {
      return try write(.log) { state throws(SQLiteError) in try store(group, &state) }
    }
    try write(.log) { state throws(SQLiteError) in
      while try !withTail(&state, { tail throws(IOError) in try tail.append(bundles) }) {
        try store([], &state)
        try withTail(&state) { tail throws(IOError) in try tail.restart() }
      }
      for step in group {
        var lanes = StorageBatch(sequence: step.sequence)
        (lanes.bundles, lanes.heads, lanes.tiles) = (step.bundles, step.heads, step.tiles)
        state.pending.append(lanes)
      }
      hasPending.store(true, ordering: .releasing)
    }
  }

  /// Moves the tail into the database.
  func flush(forReader: Bool = false) throws(StorageFailure) {
    guard hasPending.load(ordering: .acquiring) else { return }
    if forReader {
      bypassUntil.store(SystemClock.nanoseconds + LogStore.bypassNanoseconds, ordering: .relaxed)
    }
    try write(.log) { state throws(SQLiteError) in try store([], &state) }
  }

  /// Runs `body` on the database, which may lack the tail.
  func withWriter<Value: Sendable>(
    _ step: StorageFailure.Step, _ body: (LogWriter) throws(SQLiteError) -> Value
  ) throws(StorageFailure) -> Value {
    try write(step) { state throws(SQLiteError) in
      guard let log = state.log else { preconditionFailure("a closed log is written") }
      return try body(log)
    }
  }

  private func store(_ group: [StorageBatch], _ state: inout State) throws(SQLiteError) {
    try state.log?.commit(state.pending + group)
    state.pending = []
    hasPending.store(false, ordering: .releasing)
    commits.add(1, ordering: .relaxed)
  }

  private func withTail<Value>(
    _ state: inout State, _ body: (inout TailJournal) throws(IOError) -> Value
  ) throws(SQLiteError) -> Value {
    do throws(IOError) {
      var tail =
        if let tail = state.tail { tail } else { try TailJournal(creatingIn: Directory(directory)) }
      defer { state.tail = tail }
      return try body(&tail)
    } catch { throw SQLiteError(error) }
  }

  /// Runs a write, waiting while the disk is full. Nothing is written after any other error.
  private func write<Value: Sendable>(
    _ step: StorageFailure.Step, _ body: (inout State) throws(SQLiteError) -> Value
  ) throws(StorageFailure) -> Value {
    try state.withLock { state throws(StorageFailure) in
      if let failure = state.failure { throw failure }
      guard state.log != nil else { throw StorageFailure(.closed) }
      do throws(SQLiteError) {
        return try reserve.retryWhileFull(\.isDiskFull) { () throws(SQLiteError) in try body(&state)
        }
      } catch {
        state.failure = StorageFailure(step, error)
        state.onFailure?(StorageFailure(step, error))
        throw StorageFailure(step, error)
      }
    }
  }
}
