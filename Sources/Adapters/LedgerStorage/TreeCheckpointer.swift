package import Merkle
internal import Platform
internal import Synchronization
package import Telemetry

/// Keeps the tree over the rows of a large ledger in a file, so that memory holds only hashes of
/// its lower parts.
///
/// ```
/// many changes ─► copy ─► a thread writes the next file ─► what changed meanwhile ─► in its place
/// ```
///
/// Every commit stores what it changes in the tree until a file has that, too. So a start finds the
/// tree by the file and what is stored, whatever two steps a crash came between, and the root says
/// whether it has. When it has not, the rows lead to it.
///
/// Small ledgers have no file, and store nothing for it.
package struct TreeCheckpointer {
  /// When files are written.
  package struct Options: Sendable {
    /// Rows from which on there is a file.
    package var rowsMin = SparseMerkleTrie.residentLeavesMax
    /// The changes that a start has to apply, in all but the largest ledgers.
    package var changesMax = 393_216
    /// Bytes of the disk that a file leaves to others.
    package var roomLeft = TreeFile.roomLeft

    package init() {}

    /// The changes after which the next file is written. That writes all leaves again, so each
    /// change pays for at least two, and in the largest ledgers for 64.
    func changesDue(rows: Int) -> Int {
      min(rows / 2, max(changesMax, rows / 64))
    }
  }

  /// Commits after a failure until the next attempt.
  private static let pause = 64

  private struct GivenUp: Error {}

  /// A file on its way, as its thread sees it.
  private final class Attempt: Sendable {
    let result = Mutex<Result<SparseMerkleTrie, any Error>?>(nil)
    let isGivenUp = Atomic(false)
  }

  private struct Writing {
    let height: UInt64
    let attempt: Attempt
    let thread: WorkerThread
    /// What changed since the copy was taken.
    var changes: [TrieEdit] = []
  }

  /// Called when a file is written, on its thread.
  package var onWritten: @Sendable () -> Void = {}
  private let directory: String
  private let options: Options
  private let logger: Logger
  private var writing: Writing?
  /// Changes that are stored beside the file.
  private var changeCount: Int
  private var pausedCommits = 0
  /// A file's height up to which no stored change is needed.
  private var settledHeight: UInt64?

  /// Takes care of the ledger in a directory, which has stored so many changes beside its file.
  package init(
    directory: String, changeCount: Int, options: Options = Options(), logger: Logger
  ) {
    self.directory = directory
    self.changeCount = changeCount
    self.options = options
    self.logger = logger
  }

  /// Finds the tree that was executed; `nil` when there is no file, or none that leads to it.
  package static func tree(
    in directory: String, _ executed: ExecutedState, _ reads: LedgerReads
  ) throws -> SparseMerkleTrie? {
    // Whatever is wrong with the file, the rows lead to the tree.
    guard var tree = try? TreeFile.tree(in: directory), let file = tree.file as? TreeFile,
      file.height <= executed.height
    else { return nil }
    let changes = try reads.treeChanges(after: file.height)
    guard (try? tree.apply(inOrder: changes)) != nil else { return nil }
    return tree.root == executed.rowsRoot ? tree : nil
  }

  // MARK: Commits

  /// Adds to a commit what it has to store of the tree, which is still the one before it.
  package mutating func complete(
    _ transaction: inout LedgerTransaction, _ changes: [TrieEdit], of tree: SparseMerkleTrie
  ) {
    transaction.treeHeight = settledHeight
    settledHeight = nil
    if writing != nil || tree.file is TreeFile { transaction.treeChanges = changes }
  }

  /// Takes note of a commit that is stored, and of the ledger after it.
  ///
  /// - Returns: the same tree from a newer file, to take its place; `nil` most of the time.
  /// - Throws: `TrieFileError` when the file is damaged.
  package mutating func committed(
    _ transaction: LedgerTransaction, _ tree: SparseMerkleTrie, rows: Int, height: UInt64
  ) throws(TrieFileError) -> SparseMerkleTrie? {
    changeCount += transaction.treeChanges.count
    writing?.changes += transaction.treeChanges
    pausedCommits = max(0, pausedCommits - 1)
    if writing != nil { return try takeUp(tree) }
    let isLarge = rows >= options.rowsMin
    // The scratch file has an edit per block for a row that a commit changes once.
    let editCount = (tree.file as? TreeFile)?.edits.count ?? 0
    let isBehind = max(changeCount, editCount / 4) >= options.changesDue(rows: rows)
    if pausedCommits == 0, tree.file is TreeFile ? isBehind : isLarge { begin(tree, height) }
    return nil
  }

  private mutating func begin(_ tree: SparseMerkleTrie, _ height: UInt64) {
    let attempt = Attempt()
    let thread = WorkerThread(isBackground: true) { [directory, options, onWritten] in
      let result = Result {
        try TreeFile.write(tree, height: height, in: directory, roomLeft: options.roomLeft) {
          if attempt.isGivenUp.load(ordering: .relaxed) { throw GivenUp() }
        }
      }
      attempt.result.withLock { $0 = result }
      onWritten()
    }
    writing = Writing(height: height, attempt: attempt, thread: thread)
  }

  /// Gives the present tree from the file that was being written; `nil` while it is.
  package mutating func takeUp(
    _ tree: SparseMerkleTrie
  ) throws(TrieFileError) -> SparseMerkleTrie? {
    guard let writing, let result = writing.attempt.result.withLock({ $0 }) else { return nil }
    writing.thread.join()
    self.writing = nil
    switch result {
    case .success(var next):
      try next.apply(inOrder: writing.changes)
      guard next.root == tree.root else {
        throw TrieFileError("the file of height \(writing.height) contains a different tree")
      }
      changeCount = writing.changes.count
      settledHeight = writing.height
      return next
    case .failure(let fault as TrieFileError): throw fault
    case .failure(let error):
      pausedCommits = TreeCheckpointer.pause
      logger.log(
        .warning, "cannot write the ledger's Merkle tree; keeping it in memory",
        ["reason": "\(error)"])
      return nil
    }
  }

  /// Gives up the file that is being written: before the ledger is closed.
  package mutating func stop() {
    writing?.attempt.isGivenUp.store(true, ordering: .relaxed)
    writing?.thread.join()
    writing = nil
  }
}
