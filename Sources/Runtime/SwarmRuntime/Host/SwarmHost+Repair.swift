internal import Configuration
internal import CoreKit
internal import GossipCore
internal import LaneStorage
internal import NodeCore
internal import Platform
package import Primitives
internal import Reactor
internal import Records
internal import Telemetry

/// The reason to reopen a swarm in another lane.
struct NewLaneNeeded: Error {}

/// The reason to truncate a lane: the other branch of its fork became final.
struct ForkLost: Error {
  let after: LanePosition
}

/// Handling of corruption at run time.
extension SwarmHost {
  private static let rescueBatchSize = 64

  /// Closes the swarm to repair its lanes or rows.
  func repair(_ corruption: StorageCorruption) {
    logger.log(
      .error, "a database is corrupt",
      [
        "file": "\(setup.paths.swarm.installed)/\(corruption.file.name)",
        "found": corruption.findings.joined(separator: "; "),
      ])
    close(because: corruption)
  }

  /// Closes the swarm to rebuild its ledger.
  func repairLedger(_ corruption: LedgerCorruption) {
    logger.log(.error, "the ledger is corrupt", ["found": corruption.finding])
    close(because: corruption)
  }

  /// Closes the swarm to remove the tail of a lane from the log.
  func withdraw(after position: LanePosition) {
    guard isRunning else { return }
    logger.log(
      .error, "a node equivocated, and the bundle stored here is not the one that became final",
      ["lane": position.lane.digest.hexadecimal, "after": "\(position.number)"])
    close(because: ForkLost(after: position))
  }

  /// The oldest snapshot that may replace an intact ledger. An older one would erase verdicts.
  var rejoinHeightMin: UInt64 { authority == nil ? 0 : finality.executed.height }

  /// Closes the swarm to rejoin from a snapshot, because peers have pruned bundles that it lacks.
  func rejoin(_ lanes: [LaneID]) {
    guard isRunning, let lane = lanes.first else { return }
    close(
      because: RejoinNeeded(
        description:
          "every reachable peer has pruned bundles that this node lacks in \(lanes.count) "
          + "lanes, including lane \(lane.digest.short)", scope: .all, heightMin: rejoinHeightMin))
  }

  /// Closes the swarm to continue in a new lane. Peers accept the current lane's future-dated
  /// bundles only once their timestamps have passed, which would delay all later writes.
  func startNewLane(aheadBy milliseconds: UInt64) {
    guard isRunning, let stores else { return }
    let result = stores.storage.submitMeta(NodeConfiguration.epochKey, nil) {
      [inbox = stores.inbox] in
      inbox.call { $0.closeForNewLane(aheadBy: milliseconds) }
    }
    guard result == .busy else { return }
    loop.schedule(at: loop.now() + 1_000_000_000) { [inbox = stores.inbox] in
      inbox.call { $0.startNewLane(aheadBy: milliseconds) }
    }
  }

  /// Closes the swarm once the switch to a new lane is durable.
  private func closeForNewLane(aheadBy milliseconds: UInt64) {
    guard isRunning else { return }
    logger.log(
      .warning, "restarting with a new lane",
      [
        "reason": "writes made while its clock was \(TimeSpan.text(milliseconds: milliseconds)) "
          + "ahead replicate once their timestamps have passed; a new lane keeps new writes "
          + "from waiting for them"
      ])
    close(because: NewLaneNeeded())
  }

  /// Starts a scrub of all databases.
  package func beginScrub() {
    stores?.scrubber.scrubNow()
    memoryStore.isScrubRequested = true
    memories?.thread.scrubNow()
    stores?.storage.scrub { [logger] outcome in
      switch outcome {
      case .intact(let bytes):
        logger.log(.info, "database scrub found no corruption", ["bytes": "\(bytes)"])
      // Storage reports corruption separately.
      case .corrupt, .interrupted: break
      }
    }
  }

  /// Starts restoring the bundles that a repair salvaged, each once its predecessors are stored.
  func beginRescue() {
    do {
      guard let bundles = try RescuedBundles(directory: setup.paths.swarm.installed) else { return }
      let count = try bundles.count()
      logger.log(
        .info, "salvaged bundles are waiting for predecessors lost in a repair",
        ["bundles": "\(count)"])
      let timer = loop.makeTimer { [unowned self] in submitRescued() }
      rescue = Rescue(bundles: bundles, timer: timer, at: now)
      loop.arm(timer, at: loop.now() + Rescue.nanosecondsMin)
    } catch {
      logger.log(
        .error, "cannot read salvaged bundles; fetching them from peers", ["reason": "\(error)"])
    }
  }

  /// Submits the salvaged bundles that are ready to the verifier, as if they had been pulled.
  private func submitRescued() {
    guard var rescue else { return }
    do {
      if try rescue.bundles.removeIfEmpty() {
        logger.log(.info, "restored all salvaged bundles")
        self.rescue = nil
        return
      }
      // Use the durable heads, so that no bundle is deleted while its other copy is only in memory.
      var durableFrontier = Frontier()
      for (lane, head) in durableHeads.entries { durableFrontier[lane] = head.number }
      if !links.arePaused {
        let frozenLanes = machine.gossip.heads.map(\.lane).filter {
          machine.gossip.fault(of: $0) != nil
        }
        let frames = try rescue.bundles.next(
          holding: durableFrontier, limit: SwarmHost.rescueBatchSize, stopped: Set(frozenLanes))
        if !frames.isEmpty {
          stores?.verifier.submit(.frames(frames, from: .ownDisk, .pulled))
          rescue.submittedAt = now
        }
      }
      loop.arm(rescue.timer, at: loop.now() + rescue.nextDelay(holding: durableFrontier))
      self.rescue = rescue
    } catch {
      self.rescue = nil
      logger.log(
        .error, "cannot read salvaged bundles; fetching them from peers", ["reason": "\(error)"])
    }
  }
}

/// The bundles that a repair salvaged from beyond the corruption, and their polling state.
struct Rescue {
  /// The bounds of the polling delay.
  static let nanosecondsMin: UInt64 = 20_000_000
  private static let nanosecondsMax: UInt64 = 5_000_000_000

  let bundles: RescuedBundles
  let timer: TimerToken
  /// The last time that a bundle was ready, or else the start.
  var submittedAt: Instant
  private var durableFrontier = Frontier()
  private var nanoseconds = nanosecondsMin

  init(bundles: RescuedBundles, timer: TimerToken, at now: Instant) {
    self.bundles = bundles
    self.timer = timer
    submittedAt = now
  }

  /// Whether bundles are being restored, rather than waiting for lost ones.
  func isAdvancing(at now: Instant) -> Bool { now < submittedAt + .seconds(3) }

  /// Returns the delay until the next poll, which doubles while there is no progress.
  mutating func nextDelay(holding frontier: Frontier) -> UInt64 {
    nanoseconds =
      frontier == durableFrontier
      ? min(nanoseconds * 2, Rescue.nanosecondsMax) : Rescue.nanosecondsMin
    durableFrontier = frontier
    return nanoseconds
  }
}

extension TimeSpan {
  /// Formats a duration in the largest unit that yields a value of at least 2.
  package static func text(milliseconds: UInt64) -> String {
    let units: [(UInt64, String)] = [(86_400_000, "days"), (3_600_000, "hours"), (60_000, "min")]
    for (length, name) in units where milliseconds >= 2 * length {
      return "\(milliseconds / length) \(name)"
    }
    return "\(milliseconds / 1_000).\(milliseconds / 100 % 10) s"
  }
}
