internal import AgentService
internal import Configuration
internal import Glibc
internal import LaneStorage
internal import OperationCore
internal import Reactor
internal import Synchronization
internal import Telemetry

/// Repairs a node's databases before they are opened, and begins anew when they turn out damaged.
///
/// ```
/// found ─► marker ─► requests end ─► close ─► exec ─► repair ─► open ─► replay ─► peers ─► rescue
/// ```
///
/// The process is replaced by itself: whatever damaged bytes have led to in memory is gone, and
/// who watches the process sees neither its end nor another number.
enum NodeRepair {
  /// The directory of the swarm's databases.
  static func directory(_ configuration: NodeConfiguration) -> String {
    "\(configuration.dataDirectory)/\(NodeProgram.swarmName)"
  }

  /// How the databases are opened.
  static func storageOptions(_ configuration: NodeConfiguration) -> StorageOptions {
    var options = StorageOptions()
    options.scrubSeconds = configuration.settings.scrubSeconds
    options.longReaderCount = DecisionQueue.worksMax
    return options
  }

  /// Runs `body`, which reads live rows; whatever is wrong with one of them is damage.
  static func findingDamagedRows<Value>(_ body: () throws -> Value) throws -> Value {
    do {
      return try body()
    } catch let error as SQLiteError where !error.isCorruption {
      throw error
    } catch let damage as StorageDamage {
      throw damage
    } catch let moved as AnswersMoved {
      // Only the tables know whether that is damage.
      throw moved
    } catch {
      throw StorageDamage(.state, ["\(error)"])
    }
  }

  /// Why only a snapshot helps; `nil` when something else does.
  static func needOfSnapshot(_ error: any Error) -> RejoinNeeded? {
    switch error {
    case let error as RejoinNeeded: error
    case let error as OpenStorageError:
      if case .rowsLost = error.reason {
        RejoinNeeded(description: error.description, scope: .rows)
      } else {
        nil
      }
    // open set: errors of everything that a start does
    default: nil
    }
  }

  /// Begins anew to join again by a snapshot; returns the exit code only when that fails.
  static func rejoin(
    _ needed: RejoinNeeded, _ configuration: NodeConfiguration, _ logger: Logger
  ) -> Int32 {
    do {
      try Rejoin.note(needed, configuration, logger)
    } catch {
      logger.log(
        .error, "that could not be recorded", [LogField("reason", "\(error)")])
      return 1
    }
    return beginAnew(logger)
  }

  /// Does what a marker asks for, unless that was so often lately that something else is wrong.
  static func carryOut(_ configuration: NodeConfiguration, _ logger: Logger) throws {
    let directory = directory(configuration)
    let books = RepairLog(directory: directory)
    guard let marker = try books.marker() else { return }
    try requireFewRepairs("\(marker.damage)", configuration)
    if Rejoin.hasBases(data: configuration.dataDirectory) {
      // Neither rows nor lanes below a base can be made from what is held.
      try Rejoin.note(
        RejoinNeeded(
          description: "\(marker.damage), and the start of its lanes has been pruned",
          scope: marker.damage.file == .state ? .rows : .lanes,
          isFault: marker.withdrawal == nil), configuration, logger)
      return
    }
    logger.tell(
      .repairing, marker.damage.findings.joined(separator: "; "),
      [LogField("file", "\(directory)/\(marker.damage.file.name)")], at: .warning)
    let repair = DirectoryRepair(
      directory: directory, droppedMeta: [NodeConfiguration.epochKey],
      didAdvance: { logger.report(.advanced) })
    guard let report = try repair.run() else { return }
    var fields = [LogField("setAside", report.setAside.joined(separator: " "))]
    if let salvage = report.salvage {
      fields += [
        LogField("kept", "\(salvage.kept)"), LogField("rescued", "\(salvage.rescued)"),
        LogField("lost", "\(salvage.rejected)"), LogField("gaps", "\(salvage.gaps)"),
        LogField("withdrawn", "\(salvage.withdrawn)"),
      ]
    }
    logger.log(.warning, "repaired the database; fetching missing data from peers", fields)
  }

  /// Refuses to start a node that has repaired its databases too often lately.
  static func requireFewRepairs(_ damage: String, _ configuration: NodeConfiguration) throws {
    let books = RepairLog(directory: directory(configuration))
    guard try books.isExhausted(atMilliseconds: WallClock.milliseconds()) else { return }
    throw StartError(
      "\(damage); the databases in \(books.directory) were repaired "
        + "\(RepairLog.repairsMax) times within an hour, so the disk or RAM of this host is "
        + "probably faulty; check them, then run: swarmoracle recover "
        + "\(ShellText.quoted(configuration.directory)) --apply")
  }

  /// Writes down what is damaged; false, with a line in the log, when that cannot be done.
  static func note(
    _ damage: StorageDamage, _ configuration: NodeConfiguration, _ logger: Logger
  ) -> Bool {
    do {
      try RepairLog(directory: directory(configuration)).note(
        damage, atMilliseconds: WallClock.milliseconds())
      return true
    } catch {
      logger.log(
        .error, "found corruption but could not record it",
        [LogField("damage", damage.description), LogField("reason", "\(error)")])
      return false
    }
  }

  /// Begins anew as the same process; returns the exit code only when that fails.
  static func restart(
    after damage: StorageDamage, _ configuration: NodeConfiguration, _ logger: Logger
  ) -> Int32 {
    guard note(damage, configuration, logger) else { return 1 }
    return beginAnew(logger)
  }

  /// Replaces the process by itself; returns the exit code only when that fails.
  static func beginAnew(_ logger: Logger) -> Int32 {
    logger.log(.warning, "restarting to repair the node")
    logger.flush()
    do {
      // Whatever the libraries left open must not outlive them.
      try Descriptors.closeOnReplacement()
    } catch {
      logger.log(.error, "the node could not restart", [LogField("reason", "\(error)")])
      return 1
    }
    var arguments: [UnsafeMutablePointer<CChar>?] = CommandLine.arguments.map { strdup($0) }
    arguments.append(nil)
    execv("/proc/self/exe", &arguments)
    logger.log(
      .error, "the node could not restart", [LogField("reason", SystemText.describe(errno))])
    return 1
  }
}

/// The first damage that any thread has found.
final class DamageSlot: Sendable {
  private let slot = Mutex<StorageDamage?>(nil)
  private let leftForLater = Atomic(false)

  /// Whether the node was told to end, so that the next start is to repair.
  var isLeftForLater: Bool {
    get { leftForLater.load(ordering: .relaxed) }
    set { leftForLater.store(newValue, ordering: .relaxed) }
  }

  /// Takes note, of the lanes before the rows.
  func note(_ damage: StorageDamage) {
    slot.withLock { known in
      if known == nil || known?.file == .state && damage.file == .log { known = damage }
    }
  }

  /// What storage calls on any thread: takes note, and has the node repair.
  func report(on loop: EventLoop, to slot: NodeSlot) -> @Sendable (StorageDamage) -> Void {
    let damages = loop.makeMailbox(limit: 16) { (found: [StorageDamage]) in
      if let damage = found.first { slot.node?.main.repair(damage) }
    }
    return { [self] found in
      note(found)
      // A full mailbox holds others already, which end the node as well.
      _ = damages.post(found)
    }
  }

  /// What was found, if anything was.
  var first: StorageDamage? { slot.withLock { $0 } }
}
