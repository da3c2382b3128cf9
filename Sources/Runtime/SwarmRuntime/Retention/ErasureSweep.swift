internal import Configuration
internal import CoreKit
internal import Database
internal import ExecutionCore
internal import GossipCore
internal import Journal
internal import LaneStorage
internal import NodeCore
internal import Operations
internal import Platform
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmState
internal import Telemetry

/// The removal of erased texts from one node's files
/// (docs/decisions/0066-erased-texts-leave-with-the-history.md).
///
/// Rows change with the erasure. The other copies go once it is older than `historySeconds`, and a
/// snapshot has been written anew without its texts:
///
/// ```
/// older snapshots ─► bundles ─► log.tail, WALs ─► events, the ledger's WAL ─► quarantined files
/// ```
///
/// Every step can be repeated, and a file records the last complete sweep. Confined to the loop
/// thread.
final class ErasureSweep {
  private enum Stage {
    case snapshots
    /// Waits for the pruner, and for the live tables to reach a height.
    case bundles(Frontier, height: UInt64)
    case laneJournals
    case ledger
    case quarantine
  }

  /// The minimum time between two blocks that are requested for a snapshot.
  private static let blockInterval = TimeSpan.seconds(5)

  private unowned let swarm: SwarmHost
  private let schedule: ErasureSchedule
  /// The sweep in progress, for the erasures up to a time.
  private var sweep: (through: UInt64, stage: Stage)?
  private var sweptThrough: UInt64 = 0
  private var isStepRunning = false
  private var nextSweepAt = Instant.origin
  private var nextBlockAt = Instant.origin

  init(of swarm: SwarmHost) {
    self.swarm = swarm
    schedule = ErasureSchedule(swarm.configuration.settings)
  }

  /// Whether it has work that should not wait for an idle tick.
  var isActive: Bool {
    switch sweep?.stage {
    case nil, .snapshots, .bundles: false
    case .laneJournals, .ledger, .quarantine: true
    }
  }

  /// Starts the next step, if one is due. `hasFinality` says whether blocks can be requested.
  func tick(hasFinality: Bool) {
    let erasures = swarm.finality.summary.erasures
    guard !erasures.isEmpty, let stores = swarm.stores else { return }
    let now = swarm.moment.wallMilliseconds
    if hasFinality, stores.snapshots.isRewriteDue(for: erasures, at: now) { requestBlock() }
    if sweep == nil, nextSweepAt <= swarm.now, now > schedule.sweep,
      let time = erasures.latestTime(notAfter: now - schedule.sweep), time > sweptThrough
    {
      sweep = (time, .snapshots)
    }
    guard let (time, stage) = sweep, !isStepRunning else { return }
    // Every write cleans its page, so the pages already on disk need it only once.
    let isFirst = sweptThrough == 0
    switch stage {
    case .snapshots: removeSnapshots(before: time, agedThrough: now - schedule.history, stores)
    case .bundles(let frontier, let height): awaitPruning(frontier, height: height)
    case .laneJournals:
      let completion = beginStep(then: .ledger, stores)
      stores.storage.clearJournals(cleaningPages: isFirst, completion: completion)
    case .ledger:
      let completion = beginStep(then: .quarantine, stores)
      _ = stores.worker.submit(.clearHistory(through: time, cleaningPages: isFirst, completion))
    // While writes are missing, a quarantined file may be their only copy.
    case .quarantine: finish(through: time, keepsQuarantine: !swarm.missingWrites.isEmpty)
    }
  }

  /// A snapshot needs a new block and its certificate, which an idle swarm does not make.
  private func requestBlock() {
    guard nextBlockAt <= swarm.now else { return }
    nextBlockAt = swarm.now + Self.blockInterval
    swarm.submit([.tick(Tick())], level: .final, deadlineMilliseconds: 30_000) { _ in }
  }

  private func removeSnapshots(before time: UInt64, agedThrough aged: UInt64, _ stores: SwarmStores)
  {
    isStepRunning = true
    let marker = swarm.setup.paths.sweepMarker
    swarm.read(as: .long) { [snapshots = stores.snapshots] reader -> (UInt64, Stage?) in
      let sweptThrough = Self.time(in: marker)
      guard sweptThrough < time, let oldest = snapshots.removeSnapshots(basedBefore: time) else {
        return (sweptThrough, nil)
      }
      var frontier = Frontier()
      let agedTime = HybridTime(milliseconds: aged, counter: 0)
      for (lane, number) in try reader.frontier(notAfter: agedTime).entries {
        frontier[lane] = min(number, oldest.cut[lane])
      }
      return (sweptThrough, .bundles(frontier, height: oldest.height))
    } end: { swarm, result in
      let driver = swarm.retention.erasures
      driver.isStepRunning = false
      guard case .success(let (sweptThrough, next)) = result else { return }
      driver.sweptThrough = sweptThrough
      driver.sweep = next.map { (time, $0) }
      if case .bundles(let frontier, _) = next { swarm.step(.historyAged(frontier)) }
    }
  }

  private func awaitPruning(_ frontier: Frontier, height: UInt64) {
    let lastExpiry = min(height, swarm.finality.summary.retention.lastExpiryHeight)
    let isDone = swarm.withMachine { machine in
      let hasAppliedExpiry = lastExpiry == 0 || lastExpiry < machine.tables.nextExpiryHeight
      return hasAppliedExpiry && machine.gossip.hasPruned(frontier)
    }
    if isDone { sweep?.stage = .laneJournals }
  }

  /// Returns the completion of a step, for any thread, which takes whether the stage is done.
  private func beginStep(then next: Stage, _ stores: SwarmStores) -> @Sendable (Bool) -> Void {
    isStepRunning = true
    return { [inbox = stores.inbox] isDone in
      inbox.call { swarm in
        swarm.retention.erasures.isStepRunning = false
        if isDone { swarm.retention.erasures.sweep?.stage = next }
      }
    }
  }

  private func finish(through time: UInt64, keepsQuarantine: Bool) {
    guard !keepsQuarantine else {
      sweep = nil
      nextSweepAt = swarm.now + .seconds(60)
      return
    }
    isStepRunning = true
    swarm.read(as: .long) { [paths = swarm.setup.paths] _ -> String? in
      do {
        // Repairs have salvaged what was readable, and rows cannot be deleted from a corrupt file.
        for path in paths.quarantined { try Files.removeTree(path) }
        try StoredFile.replace(paths.sweepMarker, with: Array("\(time)\n".utf8))
        return nil
      } catch {
        return "\(error)"
      }
    } end: { swarm, result in
      let driver = swarm.retention.erasures
      driver.isStepRunning = false
      guard case .success(let failure) = result else { return }
      driver.sweep = nil
      driver.nextSweepAt = swarm.now + SwarmHost.pruning(swarm.configuration.settings).interval
      if let failure {
        return swarm.logger.log(.error, "cannot remove erased texts", ["reason": failure])
      }
      driver.sweptThrough = time
      swarm.logger.log(
        .info, "removed erased texts from the files",
        ["erasedUntil": CalendarTime.text(milliseconds: time)])
    }
  }

  private static func time(in marker: String) -> UInt64 {
    // Without a readable marker, the sweep is repeated.
    let bytes = (try? StoredFile.read(marker)) ?? []
    return UInt64(String(decoding: bytes.dropLast(), as: UTF8.self)) ?? 0
  }
}
