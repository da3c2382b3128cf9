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
/// repair is counted, and too many within an hour stop the swarm instead.
enum SwarmRepair {
  /// Runs `body`, which reads live rows, and rethrows any invalid row as corruption.
  static func detectingCorruptRows<Value>(_ body: () throws -> Value) throws -> Value {
    do {
      return try body()
    } catch let error as SQLiteError where !error.isCorruption {
      throw error
    } catch let corruption as StorageCorruption {
      throw corruption
    } catch let failure as StorageFailure {
      // Buffered rows could not be committed, which storage reports itself.
      throw failure
    } catch let mismatch as AnswersChanged {
      // Only the tables can tell whether this is corruption.
      throw mismatch
    } catch {
      throw StorageCorruption(.state, ["\(error)"])
    }
  }

  /// Durably records the repair that an error requires, or rethrows it if it is not repairable.
  static func record(_ error: any Error, _ setup: SwarmSetup) throws {
    if let corruption = StorageCorruption(error) {
      return try setup.repairLog.record(corruption, atMilliseconds: SystemClock.wallMilliseconds)
    }
    if let corruption = LedgerCorruption(error) {
      return try LedgerRepair(setup).record(corruption)
    }
    switch error {
    case is NewLaneNeeded: break
    case let fork as ForkLost: _ = try setup.repairLog.record(withdrawalAfter: fork.after)
    case let corruption as MemoryCorruption:
      try MemoryStoreMonitor.mark(corruption.file, corruption.finding, setup)
    case let cause as RejoinNeeded: try Rejoin.record(cause, setup)
    case let error as OpenStorageError:
      guard case .rowsLost = error.reason else { throw error }
      try Rejoin.record(RejoinNeeded(description: error.description, scope: .rows), setup)
    // open set: errors of any swarm operation
    default: throw error
    }
  }

  /// Logs the start of the recorded repair, or rethrows the error if the disk is full.
  static func begin(after error: any Error, _ setup: SwarmSetup) throws {
    if !(error is NewLaneNeeded), DiskSpace.isFull(setup.paths.root) { throw error }
    setup.logger.log(.warning, "restarting to repair the node", ["swarm": setup.name])
  }

  /// Runs the repair that a marker requests. Throws after too many recent repairs.
  static func runIfMarked(_ setup: SwarmSetup) throws {
    let directory = setup.paths.swarm.installed
    let repairLog = RepairLog(directory: directory)
    guard let marker = try repairLog.marker() else { return }
    try checkRepairLimit("\(marker.corruption)", setup)
    if Rejoin.hasBases(setup.paths) {
      // Neither rows nor lanes below a base can be rebuilt from local data.
      try Rejoin.record(
        RejoinNeeded(
          description: "\(marker.corruption), and the start of its lanes has been pruned",
          scope: marker.corruption.file == .state ? .rows : .lanes,
          isLocalFault: marker.withdrawal == nil), setup)
      return
    }
    setup.logger.logCondition(
      .repairing, marker.corruption.findings.joined(separator: "; "),
      [LogField("file", "\(directory)/\(marker.corruption.file.name)")], at: .warning)
    let repair = DirectoryRepair(
      directory: directory, droppedMeta: [NodeConfiguration.epochKey],
      didAdvance: { setup.logger.report(.advanced) })
    guard let report = try repair.run() else { return }
    var fields = [LogField("setAside", report.quarantinedPaths.joined(separator: " "))]
    if let salvage = report.salvage {
      fields += [
        LogField("kept", "\(salvage.kept)"), LogField("rescued", "\(salvage.rescued)"),
        LogField("lost", "\(salvage.rejected)"), LogField("gaps", "\(salvage.gaps)"),
        LogField("withdrawn", "\(salvage.withdrawn)"),
      ]
    }
    setup.logger.log(.warning, "repaired the database; fetching missing data from peers", fields)
  }

  /// Throws if the node has repaired its databases too often within the last hour.
  static func checkRepairLimit(_ corruption: String, _ setup: SwarmSetup) throws {
    let repairLog = RepairLog(directory: setup.paths.swarm.installed)
    guard try repairLog.isExhausted(atMilliseconds: SystemClock.wallMilliseconds) else { return }
    throw StartError(
      "\(corruption); the databases in \(repairLog.directory) were repaired "
        + "\(RepairLog.repairsMax) times within an hour, so the disk or RAM of this host is "
        + "probably faulty; check them, then run: swarmoracle recover "
        + "\(ShellText.quoted(setup.configuration.directory)) --apply")
  }

}
