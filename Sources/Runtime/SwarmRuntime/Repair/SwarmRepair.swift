internal import Configuration
internal import Database
internal import LaneStorage
internal import Platform
internal import ServiceKit
internal import SwarmState
internal import Telemetry

/// The repair of a closed swarm. All of it blocks.
///
/// ```
/// found ─► requests end ─► marker ─► close ─► repair ─► open ─► replay ─► peers ─► rescue
/// ```
///
/// The marker is durable, so the next start finishes a repair that a crash has interrupted. Every
/// repair is counted, and too many within an hour end the swarm instead.
enum SwarmRepair {
  /// Runs `body`, which reads live rows; whatever is wrong with one of them is damage.
  static func findingDamagedRows<Value>(_ body: () throws -> Value) throws -> Value {
    do {
      return try body()
    } catch let error as SQLiteError where !error.isCorruption {
      throw error
    } catch let damage as StorageCorruption {
      throw damage
    } catch let failure as StorageFailure {
      // Buffered rows could not be committed, which storage reports itself.
      throw failure
    } catch let moved as AnswersChanged {
      // Only the tables know whether that is damage.
      throw moved
    } catch {
      throw StorageCorruption(.state, ["\(error)"])
    }
  }

  /// Records durably which repair an error calls for; throws the error when none helps.
  static func record(_ error: any Error, _ setup: SwarmSetup) throws {
    if let damage = StorageCorruption(error) {
      return try setup.repairLog.record(damage, atMilliseconds: SystemClock.wallMilliseconds)
    }
    if let damage = LedgerDamage(error) { return try LedgerRepair(setup).note(damage) }
    switch error {
    case is LaneLeft: break
    case let lost as ForkLost: _ = try setup.repairLog.record(withdrawalAfter: lost.after)
    case let damage as MemoryDamage: try MemoryStoreWatch.mark(damage.file, damage.finding, setup)
    case let needed as RejoinNeeded: try Rejoin.note(needed, setup)
    case let error as OpenStorageError:
      guard case .rowsLost = error.reason else { throw error }
      try Rejoin.note(RejoinNeeded(description: error.description, scope: .rows), setup)
    // open set: errors of everything that a swarm does
    default: throw error
    }
  }

  /// Announces the repair of what was recorded; throws the error when the disk has no room for it.
  static func begin(after error: any Error, _ setup: SwarmSetup) throws {
    if !(error is LaneLeft), DiskSpace.isFull(setup.paths.root) { throw error }
    setup.logger.log(.warning, "restarting to repair the node", ["swarm": setup.name])
  }

  /// Does what a marker asks for, unless that was so often lately that something else is wrong.
  static func carryOut(_ setup: SwarmSetup) throws {
    let directory = setup.paths.swarm.own
    let books = RepairLog(directory: directory)
    guard let marker = try books.marker() else { return }
    try requireFewRepairs("\(marker.corruption)", setup)
    if Rejoin.hasBases(setup.paths) {
      // Neither rows nor lanes below a base can be made from what is held.
      try Rejoin.note(
        RejoinNeeded(
          description: "\(marker.corruption), and the start of its lanes has been pruned",
          scope: marker.corruption.file == .state ? .rows : .lanes,
          isFault: marker.withdrawal == nil), setup)
      return
    }
    setup.logger.tell(
      .repairing, marker.corruption.findings.joined(separator: "; "),
      [LogField("file", "\(directory)/\(marker.corruption.file.name)")], at: .warning)
    let repair = DirectoryRepair(
      directory: directory, droppedMeta: [NodeConfiguration.epochKey],
      didAdvance: { setup.logger.report(.advanced) })
    guard let report = try repair.run() else { return }
    var fields = [LogField("setAside", report.setAside.joined(separator: " "))]
    if let salvage = report.salvage {
      fields += [
        LogField("kept", "\(salvage.kept)"), LogField("rescued", "\(salvage.rescued)"),
        LogField("lost", "\(salvage.rejected)"), LogField("gaps", "\(salvage.gaps)"),
        LogField("withdrawn", "\(salvage.withdrawn)"),
      ]
    }
    setup.logger.log(.warning, "repaired the database; fetching missing data from peers", fields)
  }

  /// Refuses to start a node that has repaired its databases too often lately.
  static func requireFewRepairs(_ damage: String, _ setup: SwarmSetup) throws {
    let books = RepairLog(directory: setup.paths.swarm.own)
    guard try books.isExhausted(atMilliseconds: SystemClock.wallMilliseconds) else { return }
    throw StartError(
      "\(damage); the databases in \(books.directory) were repaired "
        + "\(RepairLog.repairsMax) times within an hour, so the disk or RAM of this host is "
        + "probably faulty; check them, then run: swarmoracle recover "
        + "\(ShellText.quoted(setup.configuration.directory)) --apply")
  }

}
