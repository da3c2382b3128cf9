internal import Primitives

/// Sessions and their unacknowledged results, used to deduplicate retried commands (Lee, Park,
/// Kejriwal, Matsushita and Ousterhout, "Implementing Linearizability at Large Scale and Low
/// Latency", SOSP 2015; Ongaro 2014, section 6.3).
///
/// The least recently used session is evicted. So that its commands are not mistaken for new ones,
/// the table keeps the highest index at which an evicted session was used: an unknown session
/// opened before that index may have been evicted.
struct SessionTable: Sendable {
  struct Session: Sendable {
    /// The index of its latest command.
    var lastUsed: UInt64
    /// Commands with a lower sequence number are acknowledged.
    var acknowledgedBelow: UInt64
    /// The results of unacknowledged commands, by sequence number.
    var results = ChunkedMap<UInt64, ControlResult>()
  }

  /// The result of the duplicate check.
  enum Admission {
    /// The command has not been applied, or has no session.
    case fresh
    /// The command was already applied, with this result.
    case duplicate(ControlResult)
    /// The command may be a duplicate, or its session is full.
    case refused(ControlRefusal)
  }

  /// The sessions by number.
  private(set) var sessions = ChunkedMap<UInt64, Session>()
  /// The number of results across all sessions.
  private(set) var resultCount = 0
  /// The highest index at which an evicted session was used.
  private(set) var evictedThrough: UInt64 = 0

  init(evictedThrough: UInt64 = 0) {
    self.evictedThrough = evictedThrough
  }

  /// Checks whether the command at `index` is a duplicate, and marks its session as used.
  mutating func admit(
    _ command: ControlCommand, index: UInt64, _ bounds: ControlBounds,
    into notices: inout [ControlNotice]
  ) -> Admission {
    if command.session.number == 0 { return .fresh }
    let position = sessions.search(command.session.number)
    guard position.isFound else {
      if command.session.openedAt < evictedThrough { return .refused(.sessionExpired) }
      sessions.insert(
        command.session.number,
        Session(lastUsed: index, acknowledgedBelow: command.acknowledgedBelow), at: position)
      if sessions.count > bounds.sessions {
        evictOldest(except: command.session.number, into: &notices)
      }
      return .fresh
    }
    sessions[position].lastUsed = index
    if command.acknowledgedBelow > sessions[position].acknowledgedBelow {
      sessions[position].acknowledgedBelow = command.acknowledgedBelow
      resultCount -= sessions[position].results.removeAll(below: command.acknowledgedBelow)
    }
    if command.sequence < sessions[position].acknowledgedBelow { return .refused(.stale) }
    if let result = sessions[position].results[command.sequence] { return .duplicate(result) }
    if sessions[position].results.count >= bounds.resultsPerSession {
      return .refused(.tooManyUnacknowledged)
    }
    return .fresh
  }

  /// Stores the result of a command that was admitted as fresh.
  mutating func record(
    _ result: ControlResult, of command: ControlCommand, _ bounds: ControlBounds,
    into notices: inout [ControlNotice]
  ) {
    if command.session.number == 0 { return }
    let position = sessions.search(command.session.number)
    let slot = sessions[position].results.search(command.sequence)
    sessions[position].results.insert(command.sequence, result, at: slot)
    resultCount += 1
    while resultCount > bounds.results {
      evictOldest(except: command.session.number, into: &notices)
    }
  }

  /// Appends a session from a snapshot. Numbers must ascend.
  mutating func append(_ number: UInt64, _ session: Session) {
    sessions.append(number, session)
    resultCount += session.results.count
  }

  /// Evicts the least recently used session.
  private mutating func evictOldest(except current: UInt64, into notices: inout [ControlNotice]) {
    var oldest: (number: UInt64, lastUsed: UInt64)?
    for (number, session) in sessions where number != current {
      if session.lastUsed < oldest?.lastUsed ?? .max { oldest = (number, session.lastUsed) }
    }
    guard let oldest, let session = sessions.removeValue(forKey: oldest.number) else {
      preconditionFailure("only session \(current) is left to evict, with \(resultCount) results")
    }
    resultCount -= session.results.count
    evictedThrough = max(evictedThrough, session.lastUsed)
    notices.append(.sessionForgotten(number: oldest.number))
  }
}
