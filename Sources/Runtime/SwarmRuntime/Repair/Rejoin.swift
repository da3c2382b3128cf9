internal import Journal
internal import Configuration
internal import Database
internal import LaneStorage
internal import Platform
internal import Telemetry

/// Why a node that holds lanes can go on only by a snapshot.
struct RejoinNeeded: Error, CustomStringConvertible {
  let description: String
  /// What the snapshot has to replace.
  let scope: RejoinScope
  /// Whether something of this host is at fault: that must not happen too often.
  var isFault = true
}

/// Has a node join again by a snapshot, when what it holds leads no further: its lanes begin after
/// a base, so rows or a ledger that are damaged cannot be made again from them, or all peers have
/// let go of what it lacks. In the first case a snapshot of its own does, if it has one, and only
/// what is damaged is replaced: nobody may have the final blocks that this node has.
///
/// ```
/// wanted ─► lanes, rows and ledger set aside ─► snapshot installed ─► rescued ─► done
/// ```
///
/// The key, the votes and the control log stay. What the lanes that were set aside hold beyond the
/// snapshot waits in `rescued.db`, as after a repair: nothing is lost that only this node has. Nor
/// are proofs of forks, without which it could end with the wrong side of one again.
///
/// The book is one small file, replaced as a whole; each step can be the last before a crash.
package enum Rejoin {

  /// Times within an hour beyond which a node does not try again by itself.
  static let countMax = 3
  private static let windowMilliseconds: UInt64 = 3_600_000

  /// What the book says.
  private struct Book {
    enum Stage: Equatable {
      case none
      case wanted
      /// Moved to names with this end.
      case aside(String)
    }

    var stage = Stage.none
    var scope = RejoinScope.all
    var reason = ""
    var times: [UInt64] = []
  }

  /// Writes down durably that a node must join again.
  static func note(
    _ needed: RejoinNeeded, _ setup: SwarmSetup
  ) throws {
    setup.logger.log(.error, "this node must rejoin from a snapshot", ["reason": "\(needed)"])
    var book = try book(at: setup.paths.rejoin)
    if book.stage == .none, needed.isFault { book.times.append(SystemClock.wallMilliseconds) }
    if book.stage == .none || book.stage == .wanted {
      book.stage = .wanted
      book.scope = needed.scope
      book.reason = String(needed.description.map { $0.isNewline ? " " : $0 })
      try write(book, setup)
    }
  }

  /// Sets aside what leads no further; true while a snapshot is to be fetched or was just made.
  static func begin(_ setup: SwarmSetup) throws -> Bool {
    let paths = setup.paths
    var book = try book(at: setup.paths.rejoin)
    if book.stage == .none { return false }
    if book.stage == .wanted {
      let start =
        SystemClock.wallMilliseconds - min(SystemClock.wallMilliseconds, windowMilliseconds)
      guard book.times.count(where: { $0 >= start }) <= countMax else {
        throw StartError(
          "\(book.reason); this node rejoined \(countMax) times within an hour, which "
            + "indicates another fault; find it, then remove \(setup.paths.rejoin) and start "
            + "the node again")
      }
      // What is there stays until it is known that the own snapshot is whole.
      let isAlone = book.scope != .all
      if isAlone, try OwnSnapshot.offer(paths, setup) == false {
        book.scope = .all
      }
      // Opening may have set corrupt rows aside within the same second.
      let files = [paths.swarm.own, paths.rows, paths.ledger.own].map {
        String($0.dropFirst(paths.root.count + 1))
      }
      book.stage = .aside(Quarantine(directory: paths.root, files: files).timestamp)
      try write(book, setup)
    }
    guard case .aside(let mark) = book.stage else { return false }
    try book.scope.setAside(paths, mark: mark)
    setup.logger.log(
      .warning, "set aside the data to be replaced", ["what": book.scope.rawValue, "mark": mark])
    return true
  }

  /// Takes what the lanes that were set aside hold beyond the snapshot, and ends.
  static func finish(_ setup: SwarmSetup) throws {
    var book = try book(at: setup.paths.rejoin)
    guard case .aside(let mark) = book.stage else { return }
    let directory = setup.paths.swarm.own
    let aside = "\(directory)\(Quarantine.infix)\(mark)"
    let log = "\(aside)/\(DatabaseFile.log.name)"
    if book.scope == .rows { try RepairLog(directory: directory).removeMarker() }
    if Files.exists(log) {
      try RescuedBundles.move(from: aside, into: directory)
      _ = try CarriedProofs.copy(from: log, into: directory)
      let count = try RescuedBundles.collect(from: log, into: directory)
      setup.logger.log(.info, "kept the bundles newer than the snapshot", ["bundles": "\(count)"])
    }
    book.stage = .none
    book.scope = .all
    book.reason = ""
    book.times = Array(book.times.suffix(2 * countMax))
    try write(book, setup)
  }

  /// The progress file of a data directory, if it keeps the node from starting.
  package static func unreadableFile(data: String) -> String? {
    let path = SwarmPaths(data: data).rejoin
    // The only error is that it cannot be read.
    return (try? book(at: path)) == nil ? path : nil
  }

  /// Whether the lanes of a closed data directory begin after a base, so that rows and ledger
  /// cannot be made from them. If they cannot be read, any node with a snapshot may have some.
  package static func hasBases(data: String) -> Bool { hasBases(SwarmPaths(data: data)) }

  static func hasBases(_ paths: SwarmPaths) -> Bool {
    LaneBases.exist(in: paths.swarm.own) ?? !paths.heightsServed.isEmpty
  }

  // MARK: The book

  private static func book(at path: String) throws -> Book {
    guard Files.exists(path) else { return Book() }
    // An unreadable file is refused below, with the remedy.
    let lines = String(decoding: (try? StoredFile.read(path)) ?? [], as: UTF8.self)
      .split(separator: "\n", omittingEmptySubsequences: false)
    var book = Book()
    var words = lines.first?.split(separator: " ") ?? []
    if let scope = words.last.flatMap({ RejoinScope(rawValue: String($0)) }) {
      book.scope = scope
      words.removeLast()
    }
    switch (words.first, words.count) {
    case ("none", 1): break
    case ("wanted", 1): book.stage = .wanted
    case ("aside", 2): book.stage = .aside(String(words[1]))
    // open set: what a file can hold
    default:
      throw StartError("\(path) cannot be read; remove it if this node's databases are intact")
    }
    book.reason = lines.count > 1 ? String(lines[1]) : ""
    book.times = lines.dropFirst(2).compactMap { UInt64($0) }
    return book
  }

  private static func write(_ book: Book, _ setup: SwarmSetup) throws {
    let stage =
      switch book.stage {
      case .none: "none"
      case .wanted: "wanted"
      case .aside(let mark): "aside \(mark)"
      }
    let lines =
      ["\(stage) \(book.scope.rawValue)", book.reason] + book.times.map { "\($0)" }
    try StoredFile.replace(
      setup.paths.rejoin, with: Array((lines.joined(separator: "\n") + "\n").utf8))
  }
}
