package import Merkle
internal import Platform
internal import Synchronization
package import Telemetry

/// Checkpoints the row trie of a large ledger to a file, so that memory holds only hashes of its
/// lower parts.
///
/// ```
/// many changes ─► copy ─► a thread writes the next file and applies newer changes ─► swap
/// ```
///
/// Every commit stores its trie edits until a file includes them. So after a crash at any step,
/// startup restores the trie from the file and the stored edits, and verifies its root. On a
/// mismatch it rebuilds the trie from the rows.
///
/// Small ledgers have no file, and store no edits.
package struct TreeCheckpointer {
  /// The checkpoint thresholds.
  package struct Options: Sendable {
    /// The minimum row count for using a file.
    package var rowsMin = SparseMerkleTrie.residentLeavesMax
    /// The maximum number of changes that startup replays after a crash.
    package var changesMax = 393_216
    /// The disk space that a checkpoint must leave free.
    package var freeBytesMin = TreeFile.freeBytesMin

    package init() {}

    /// Returns the number of changes that triggers a checkpoint. A checkpoint rewrites all leaves,
    /// so the write amplification is at least 2, and 64 in the largest ledgers.
    func changeThreshold(rows: Int) -> Int {
      min(rows / 2, max(changesMax, rows / 64))
    }
  }

  /// Commits after a failure until the next attempt.
  private static let retryDelayCommits = 64
  private static let catchUpRounds = 4
  /// The longest delay of a shutdown for writing the index.
  private static let closeNanosecondsMax: UInt64 = 3_000_000_000

  private struct Cancelled: Error {}

  /// The state shared with the checkpoint thread.
  private final class Attempt: Sendable {
    let result = Lock<Result<SparseMerkleTrie, any Error>?>(nil)
    let isCancelled = Atomic(false)
    /// The edits that the new trie lacks.
    let backlog = Lock<[TrieEdit]>([])

    func catchUp(_ tree: inout SparseMerkleTrie) throws(TrieFileError) {
      try tree.apply(inOrder: backlog.withLock { exchange(&$0, with: []) })
    }
  }

  private struct PendingWrite {
    let height: UInt64
    let attempt: Attempt
    let thread: WorkerThread
    /// The number of edits since the copy was taken.
    var changeCount = 0
  }

  /// Called on the checkpoint thread when a write ends.
  package var onWritten: @Sendable () -> Void = {}
  private let directory: String
  private let options: Options
  private let logger: Logger
  private var pending: PendingWrite?
  /// The number of stored changes that the file lacks.
  private var changeCount: Int
  private var commitsUntilRetry = 0
  /// The height of a new checkpoint, up to which stored changes can be deleted.
  private var checkpointHeight: UInt64?

  /// `changeCount` is the number of changes stored since the last checkpoint.
  package init(
    directory: String, changeCount: Int, options: Options = Options(), logger: Logger
  ) {
    self.directory = directory
    self.changeCount = changeCount
    self.options = options
    self.logger = logger
  }

  /// Restores the executed trie; `nil` if the file is missing or does not yield its root.
  package static func tree(
    in directory: String, _ executed: ExecutedState, _ reads: LedgerReads
  ) throws -> SparseMerkleTrie? {
    // After any error the trie is rebuilt from the rows.
    guard var tree = try? TreeFile.tree(in: directory), let file = tree.file as? TreeFile,
      file.height <= executed.height
    else { return nil }
    let changes = try reads.treeChanges(after: file.height)
    guard (try? tree.apply(inOrder: changes)) != nil else { return nil }
    return tree.root == executed.rowsRoot ? tree : nil
  }

  // MARK: Commits

  /// Adds the trie's records to a transaction. `tree` is the trie before that transaction.
  package mutating func complete(
    _ transaction: inout LedgerTransaction, _ changes: [TrieEdit], of tree: SparseMerkleTrie
  ) {
    transaction.treeHeight = checkpointHeight
    checkpointHeight = nil
    if pending != nil || tree.file is TreeFile { transaction.treeChanges = changes }
  }

  /// Records a stored commit, and starts or finishes a checkpoint if one is due.
  ///
  /// - Returns: an equal trie backed by a newer file, to replace `tree`; usually `nil`.
  /// - Throws: `TrieFileError` if the file is corrupt.
  package mutating func committed(
    _ transaction: LedgerTransaction, _ tree: SparseMerkleTrie, rows: Int, height: UInt64
  ) throws(TrieFileError) -> SparseMerkleTrie? {
    changeCount += transaction.treeChanges.count
    pending?.changeCount += transaction.treeChanges.count
    pending?.attempt.backlog.withLock { $0 += transaction.treeChanges }
    commitsUntilRetry = max(0, commitsUntilRetry - 1)
    if pending != nil { return try finishCheckpoint(tree) }
    let isLarge = rows >= options.rowsMin
    // The scratch file logs a row's edit once per block, but a commit counts it only once.
    let file = tree.file as? TreeFile
    let count = max(changeCount, (file?.edits.count ?? 0) / 4)
    let isFileDue =
      file == nil
      ? isLarge : count + (file?.index?.editCount ?? 0) >= options.changeThreshold(rows: rows)
    if commitsUntilRetry == 0, isFileDue || count >= options.changesMax {
      begin(tree, height, isIndexOnly: !isFileDue)
    }
    return nil
  }

  private mutating func begin(_ tree: SparseMerkleTrie, _ height: UInt64, isIndexOnly: Bool) {
    let attempt = Attempt()
    let thread = WorkerThread(isBackground: true) { [directory, options, onWritten] in
      let result = Result {
        var next = try TreeFile.write(
          tree, height: height, in: directory, isIndexOnly: isIndexOnly,
          freeBytesMin: options.freeBytesMin
        ) {
          if attempt.isCancelled.load(ordering: .relaxed) { throw Cancelled() }
        }
        // Each round leaves less for the execution thread.
        for _ in 0..<Self.catchUpRounds { try attempt.catchUp(&next) }
        return next
      }
      attempt.result.withLock { $0 = result }
      onWritten()
    }
    pending = PendingWrite(height: height, attempt: attempt, thread: thread)
  }

  /// Returns the current trie backed by the new file; `nil` while the write runs, or if it failed.
  package mutating func finishCheckpoint(
    _ tree: SparseMerkleTrie
  ) throws(TrieFileError) -> SparseMerkleTrie? {
    guard let pending, let result = pending.attempt.result.withLock({ $0 }) else { return nil }
    pending.thread.join()
    self.pending = nil
    switch result {
    case .success(var next):
      try pending.attempt.catchUp(&next)
      guard next.root == tree.root else {
        throw TrieFileError("the file of height \(pending.height) contains a different tree")
      }
      changeCount = pending.changeCount
      checkpointHeight = pending.height
      return next
    case .failure(let fault as TrieFileError): throw fault
    case .failure(let error):
      commitsUntilRetry = TreeCheckpointer.retryDelayCommits
      logger.log(
        .warning, "cannot write the ledger's Merkle tree; keeping it in memory",
        ["reason": "\(error)"])
      return nil
    }
  }

  /// Stops, and writes the index of the committed tree, so that the next startup replays no change.
  package mutating func close(_ tree: SparseMerkleTrie, height: UInt64) {
    let deadline = SystemClock.nanoseconds + Self.closeNanosecondsMax
    let last = pending
    stop()
    var tree = tree
    // A write that has completed has replaced the file of `tree`.
    if case .success(let next)? = last?.attempt.result.withLock({ $0 }) {
      tree = next
      // After any error, startup replays the stored changes.
      guard (try? last?.attempt.catchUp(&tree)) != nil else { return }
    }
    guard let file = tree.file as? TreeFile, file.height < height || file.index == nil else {
      return
    }
    // As above.
    _ = try? TreeFile.write(tree, height: height, in: directory, isIndexOnly: true) {
      if SystemClock.nanoseconds > deadline { throw Cancelled() }
    }
  }

  /// Cancels the write in flight. Call it before closing the ledger.
  package mutating func stop() {
    pending?.attempt.isCancelled.store(true, ordering: .relaxed)
    pending?.thread.join()
    pending = nil
  }
}
