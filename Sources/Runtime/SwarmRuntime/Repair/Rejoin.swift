internal import Journal
internal import Configuration
internal import Database
internal import LaneStorage
internal import Platform
internal import Telemetry

/// The error that a node with existing lanes can continue only from a snapshot.
struct RejoinNeeded: Error, CustomStringConvertible {
  let description: String
  /// The data that the snapshot must replace.
  let scope: RejoinScope
  /// Whether this host is at fault, which counts toward the limit on rejoins.
  var isLocalFault = true
  /// The height below which snapshots are refused.
  var heightMin: UInt64 = 0
}

/// Recovery from a snapshot when the local data is insufficient: either the lanes are pruned, so
/// that corrupt rows or a corrupt ledger cannot be rebuilt from them, or all peers have pruned
/// bundles that the node lacks. In the first case the node uses its own snapshot, if it has one,
/// and replaces only the corrupt data, because it may hold the only copy of some final blocks.
///
/// ```
/// requested ─► lanes, rows and ledger set aside ─► snapshot installed ─► rescued ─► done
/// ```
///
/// The key, the vote journal and the Raft log are kept. Bundles newer than the snapshot move to
/// `rescued.db`, as after a repair, so data that only this node has is not lost. Fork proofs and
/// hidden answers are kept too.
///
/// Progress is stored in one small, atomically replaced file, so a crash after any step is safe.
package enum Rejoin {

  /// The maximum number of automatic rejoins per hour.
  static let attemptsMax = 3
  private static let windowMilliseconds: UInt64 = 3_600_000

  /// The content of the progress file.
  private struct State {
    enum Stage: Equatable {
      case none
      case requested
      /// The old files are renamed with this suffix.
      case setAside(String)
    }

    var stage = Stage.none
    var scope = RejoinScope.all
    var reason = ""
    var times: [UInt64] = []
    var heightMin: UInt64 = 0
  }

  /// Durably records that the node must rejoin.
  static func record(
    _ cause: RejoinNeeded, _ setup: SwarmSetup
  ) throws {
    setup.logger.log(.error, "this node must rejoin from a snapshot", ["reason": "\(cause)"])
    var state = try state(at: setup.paths.rejoin)
    if state.stage == .none, cause.isLocalFault {
      state.times.append(SystemClock.wallMilliseconds)
    }
    if state.stage == .none || state.stage == .requested {
      state.stage = .requested
      state.scope = cause.scope
      state.heightMin = max(state.heightMin, cause.heightMin)
      state.reason = String(cause.description.map { $0.isNewline ? " " : $0 })
      try write(state, setup)
    }
  }

  /// Returns `RejoinNeeded.heightMin` of the rejoin in progress.
  static func heightMin(_ setup: SwarmSetup) throws -> UInt64 {
    try state(at: setup.paths.rejoin).heightMin
  }

  /// Sets the unusable data aside. Returns true while a rejoin is in progress.
  static func begin(_ setup: SwarmSetup) throws -> Bool {
    let paths = setup.paths
    var state = try state(at: setup.paths.rejoin)
    if state.stage == .none { return false }
    if state.stage == .requested {
      let start =
        SystemClock.wallMilliseconds - min(SystemClock.wallMilliseconds, windowMilliseconds)
      guard state.times.count(where: { $0 >= start }) <= attemptsMax else {
        throw StartError(
          "\(state.reason); this node rejoined \(attemptsMax) times within an hour, which "
            + "indicates another fault; find it, then remove \(setup.paths.rejoin) and start "
            + "the node again")
      }
      // Keep the existing data until the node's own snapshot is known to be intact.
      if state.scope != .all {
        let isStaged = try OwnSnapshot.stage(paths, setup)
        if !isStaged { state.scope = .all }
      }
      // Opening may have set corrupt rows aside within the same second.
      let files = [paths.swarm.installed, paths.rows, paths.ledger.installed].map {
        String($0.dropFirst(paths.root.count + 1))
      }
      state.stage = .setAside(Quarantine(directory: paths.root, files: files).timestamp)
      try write(state, setup)
    }
    guard case .setAside(let suffix) = state.stage else { return false }
    try state.scope.setAside(paths, suffix: suffix)
    setup.logger.log(
      .warning, "set aside the data to be replaced", ["what": state.scope.rawValue, "mark": suffix])
    return true
  }

  /// Salvages the bundles newer than the snapshot from the old lanes, and completes the rejoin.
  static func finish(_ setup: SwarmSetup) throws {
    var state = try state(at: setup.paths.rejoin)
    guard case .setAside(let suffix) = state.stage else { return }
    let directory = setup.paths.swarm.installed
    let oldDirectory = "\(directory)\(Quarantine.infix)\(suffix)"
    let log = "\(oldDirectory)/\(DatabaseFile.log.name)"
    if state.scope == .rows { try RepairLog(directory: directory).removeMarker() }
    if Files.exists(log) {
      try RescuedBundles.move(from: oldDirectory, into: directory)
      try CarriedRecords.copy(from: log, into: directory)
      let count = try RescuedBundles.collect(from: log, into: directory)
      setup.logger.log(.info, "kept the bundles newer than the snapshot", ["bundles": "\(count)"])
    }
    state.stage = .none
    state.scope = .all
    state.reason = ""
    state.heightMin = 0
    state.times = Array(state.times.suffix(2 * attemptsMax))
    try write(state, setup)
  }

  /// The progress file of a data directory, if it keeps the node from starting.
  package static func unreadableFile(data: String) -> String? {
    let path = SwarmPaths(data: data).rejoin
    // The only error is that it cannot be read.
    return (try? state(at: path)) == nil ? path : nil
  }

  /// Whether the lanes of a closed data directory are pruned, so that rows and ledger cannot be
  /// rebuilt from them. Unreadable lanes count as pruned if the node has a snapshot.
  package static func hasBases(data: String) -> Bool { hasBases(SwarmPaths(data: data)) }

  static func hasBases(_ paths: SwarmPaths) -> Bool {
    LaneBases.exist(in: paths.swarm.installed) ?? !paths.heightsServed.isEmpty
  }

  // MARK: The progress file

  private static func state(at path: String) throws -> State {
    guard Files.exists(path) else { return State() }
    // An unreadable file is rejected below, with the remedy.
    let lines = String(decoding: (try? StoredFile.read(path)) ?? [], as: UTF8.self)
      .split(separator: "\n", omittingEmptySubsequences: false)
    var state = State()
    var words = lines.first?.split(separator: " ") ?? []
    if let scope = words.last.flatMap({ RejoinScope(rawValue: String($0)) }) {
      state.scope = scope
      words.removeLast()
    }
    switch (words.first, words.count) {
    case ("none", 1): break
    case ("wanted", 1): state.stage = .requested
    case ("aside", 2): state.stage = .setAside(String(words[1]))
    // open set: arbitrary file content
    default:
      throw StartError("\(path) cannot be read; remove it if this node's databases are intact")
    }
    state.reason = lines.count > 1 ? String(lines[1]) : ""
    state.times = lines.dropFirst(2).compactMap { UInt64($0) }
    state.heightMin =
      lines.dropFirst(2).first { $0.hasPrefix("from ") }.flatMap { UInt64($0.dropFirst(5)) } ?? 0
    return state
  }

  private static func write(_ state: State, _ setup: SwarmSetup) throws {
    let stage =
      switch state.stage {
      case .none: "none"
      case .requested: "wanted"
      case .setAside(let suffix): "aside \(suffix)"
      }
    let lines =
      ["\(stage) \(state.scope.rawValue)", state.reason] + state.times.map { "\($0)" }
      + (state.heightMin > 0 ? ["from \(state.heightMin)"] : [])
    try StoredFile.replace(
      setup.paths.rejoin, with: Array((lines.joined(separator: "\n") + "\n").utf8))
  }
}
