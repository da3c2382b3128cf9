internal import Platform
internal import Synchronization

/// Moves a long write-ahead log into its database on a thread of its own while the writer goes on.
///
/// Another connection never moves all of a log that is appended to without a pause, which would
/// grow without bound. So the writer moves what is left, which is short, and its next commit starts
/// the log anew. A reader that holds a moment holds all of this up.
///
/// ```
/// idle ──long log──► wanted ──thread──► moved ──writer──► idle
///                           ──held up──────────────────► idle
/// ```
///
/// The thread never begins with a log that is moved completely: before version 3.51.3 SQLite could
/// damage the database when a commit started such a log anew at that moment.
package final class Checkpointer: Sendable {
  private enum Phase: Sendable {
    case idle
    /// The log is to be moved; it had so many pages after the writer's last commit.
    case wanted(pages: Int)
    case moved
    case failed(SQLiteError)
    case stopping
  }

  /// Rounds after which the writer has to move what is left, however much.
  private static let roundsMax = 4

  private let phase: Monitor<Phase>
  private let pagesMax: Int
  private let thread: WorkerThread

  /// Starts the thread.
  ///
  /// - Parameters:
  ///   - file: the database.
  ///   - pagesMax: pages in the log from which on they are moved.
  /// - Throws: what SQLite says when the database cannot be opened.
  package init(_ file: SQLiteFile, pagesMax: Int) throws(SQLiteError) {
    let mover = LogMover(try file.open(.checkpointer))
    let phase = Monitor(Phase.idle)
    self.phase = phase
    self.pagesMax = pagesMax
    thread = WorkerThread {
      WorkerThread.writeGently()
      while Checkpointer.isWanted(phase) {
        let outcome = mover.move(leaving: pagesMax / 8, rounds: Checkpointer.roundsMax) {
          phase.read { if case .wanted(let pages) = $0 { pages } else { 0 } }
        }
        phase.update { phase in
          switch outcome {
          case .failure(let error): phase = .failed(error)
          case .success(let isMoved):
            if case .wanted = phase { phase = isMoved ? .moved : .idle }
          }
        }
      }
    }
  }

  deinit { stop() }

  /// Has the log moved when it is long, or finishes that. To be called between the writer's
  /// transactions.
  ///
  /// - Returns: whether a checkpoint was finished.
  /// - Throws: what SQLite says, also to the thread before; nobody knows then what the disk holds.
  package func advance(_ writer: SQLiteConnection) throws(SQLiteError) -> Bool {
    switch phase.read({ $0 }) {
    case .idle:
      if writer.walPages >= pagesMax { phase.update { $0 = .wanted(pages: writer.walPages) } }
      return false
    case .wanted:
      phase.update { if case .wanted = $0 { $0 = .wanted(pages: writer.walPages) } }
      return false
    case .moved:
      try writer.checkpointUnlessBlocked()
      phase.update { $0 = .idle }
      return true
    case .failed(let error): throw error
    case .stopping: return false
    }
  }

  /// Ends the thread, after what it is moving; the second call does nothing.
  package func stop() {
    phase.update { phase in
      if case .failed = phase { return }
      phase = .stopping
    }
    thread.join()
  }

  /// Why the thread has ended by itself, if it has.
  package var failure: SQLiteError? {
    phase.read { phase in
      if case .failed(let error) = phase { error } else { nil }
    }
  }

  private static func isWanted(_ phase: Monitor<Phase>) -> Bool {
    phase.wait { phase in
      switch phase {
      case .wanted: true
      case .stopping, .failed: false
      case .idle, .moved: nil
      }
    }
  }
}

/// The connection that moves the log.
package final class LogMover: Sendable {
  private let connection: Mutex<SQLiteConnection>

  /// Takes a connection of its own.
  package init(_ connection: sending SQLiteConnection) {
    self.connection = Mutex(connection)
  }

  /// Moves the log until no more than some pages are left, and syncs the database, so that the
  /// writer has little to sync; false when a reader holds it up.
  ///
  /// `written` says how many pages the writer's log has by now: what SQLite says of a round is how
  /// many there were when it began.
  package func move(
    leaving few: Int, rounds: Int, written: () -> Int
  ) -> Result<Bool, SQLiteError> {
    connection.withLock { connection in
      do throws(SQLiteError) {
        var moved = 0
        for _ in 0..<rounds {
          guard let round = try connection.checkpointUnlessBlocked() else { return .success(false) }
          if written() - round.movedPages <= few { break }
          if round.movedPages == moved { return .success(false) }
          moved = round.movedPages
        }
        try connection.syncDatabase()
        return .success(true)
      } catch {
        return .failure(error)
      }
    }
  }
}

extension SQLiteConnection {
  /// Moves the log as far as readers allow, or with `truncating` all of it, and empties it.
  ///
  /// - Returns: `nil` when another connection is in the way or the database has no room to grow.
  ///   The log then stays: longer, but no less sound.
  /// - Throws: `SQLiteError` for any other failure.
  @discardableResult package func checkpointUnlessBlocked(
    truncating: Bool = false
  ) throws(SQLiteError) -> Checkpoint? {
    do throws(SQLiteError) {
      guard truncating else { return try checkpointPassively() }
      try checkpointAndTruncate()
      return Checkpoint(logPages: 0, movedPages: 0)
    } catch {
      guard error.isBusy || error.isDiskFull else { throw error }
      return nil
    }
  }
}
