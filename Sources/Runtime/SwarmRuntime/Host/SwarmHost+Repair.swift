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
struct LaneLeft: Error {}

/// The reason to withdraw the end of a lane: another version of it became final.
struct ForkLost: Error {
  let after: LanePosition
}

/// What a node does about damage while it runs.
extension SwarmHost {
  /// Rescued bundles that are handed on at once.
  private static let rescueCount = 64

  /// Closes the swarm to repair its lanes or rows.
  func repair(_ damage: StorageCorruption) {
    logger.log(
      .error, "a database is corrupt",
      [
        "file": "\(setup.paths.swarm.own)/\(damage.file.name)",
        "found": damage.findings.joined(separator: "; "),
      ])
    close(because: damage)
  }

  /// Closes the swarm to rebuild its ledger.
  func repairLedger(_ damage: LedgerDamage) {
    logger.log(.error, "the ledger is corrupt", ["found": damage.finding])
    close(because: damage)
  }

  /// Closes the swarm to take the end of a lane out of the log.
  func withdraw(after place: LanePosition) {
    guard isRunning else { return }
    logger.log(
      .error, "a node equivocated, and the bundle stored here is not the one that became final",
      ["lane": place.lane.digest.hexadecimal, "after": "\(place.number)"])
    close(because: ForkLost(after: place))
  }

  /// Ends serving to join again by a snapshot: peers have let go of what this node lacks.
  func joinAgain(_ lanes: [LaneID]) {
    guard isRunning, let lane = lanes.first else { return }
    close(
      because: RejoinNeeded(
        description:
          "every reachable peer has pruned bundles that this node lacks in \(lanes.count) "
          + "lanes, including lane \(lane.digest.short)", scope: .all))
  }

  /// Ends serving to go on in a new lane: others take what this one holds when its time has come,
  /// and would not take sooner what follows.
  func leaveLane(endingAhead milliseconds: UInt64) {
    guard isRunning, let stores else { return }
    let result = stores.storage.submitMeta(NodeConfiguration.epochKey, nil) {
      [inbox = stores.inbox] in
      inbox.call { $0.endServing(inLaneAhead: milliseconds) }
    }
    guard result == .busy else { return }
    loop.schedule(at: loop.now() + 1_000_000_000) { [inbox = stores.inbox] in
      inbox.call { $0.leaveLane(endingAhead: milliseconds) }
    }
  }

  /// It is written down that a new lane is to begin.
  private func endServing(inLaneAhead milliseconds: UInt64) {
    guard isRunning else { return }
    logger.log(
      .warning, "restarting with a new lane",
      [
        "reason": "writes made while its clock was \(TimeSpan.text(milliseconds: milliseconds)) "
          + "ahead replicate once their timestamps have passed; a new lane keeps new writes "
          + "from waiting for them"
      ])
    close(because: LaneLeft())
  }

  /// Has the databases read through now.
  package func beginScrub() {
    stores?.scrubber.scrubNow()
    memoryStore.isScrubRequested = true
    memories?.thread.scrubNow()
    stores?.storage.scrub { [logger] outcome in
      switch outcome {
      case .intact(let bytes):
        logger.log(.info, "database scrub found no corruption", ["bytes": "\(bytes)"])
      // Told by whoever takes note of it.
      case .corrupt, .interrupted: break
      }
    }
  }

  /// Begins to take what a repair found behind damage, as soon as what it builds on is there.
  func beginRescue() {
    do {
      guard let bundles = try RescuedBundles(directory: setup.paths.swarm.own) else { return }
      let count = try bundles.count()
      logger.log(
        .info, "salvaged bundles are waiting for predecessors lost in a repair",
        ["bundles": "\(count)"])
      let timer = loop.makeTimer { [unowned self] in takeRescued() }
      rescue = Rescue(bundles: bundles, timer: timer)
      loop.arm(timer, at: loop.now() + Rescue.nanosecondsMin)
    } catch {
      logger.log(
        .error, "cannot read salvaged bundles; fetching them from peers", ["reason": "\(error)"])
    }
  }

  /// Gives the verifier what fits now, as if it had been asked for.
  private func takeRescued() {
    guard var rescue else { return }
    do {
      if try rescue.bundles.removeIfEmpty() {
        logger.log(.info, "restored all salvaged bundles")
        self.rescue = nil
        return
      }
      // What is on the disk, so that nothing is forgotten that is in memory only.
      var held = Frontier()
      for (lane, head) in durableHeads.entries { held[lane] = head.number }
      if !links.arePaused {
        let stopped = machine.gossip.heads.map(\.lane).filter {
          machine.gossip.fault(of: $0) != nil
        }
        let frames = try rescue.bundles.next(
          holding: held, limit: SwarmHost.rescueCount, stopped: Set(stopped))
        if !frames.isEmpty { stores?.verifier.submit(.frames(frames, from: .ownDisk, .pulled)) }
      }
      loop.arm(rescue.timer, at: loop.now() + rescue.pause(holding: held))
      self.rescue = rescue
    } catch {
      self.rescue = nil
      logger.log(
        .error, "cannot read salvaged bundles; fetching them from peers", ["reason": "\(error)"])
    }
  }
}

/// What a repair found behind damage, and when it is looked at again.
struct Rescue {
  /// The shortest and the longest pause.
  static let nanosecondsMin: UInt64 = 20_000_000
  private static let nanosecondsMax: UInt64 = 5_000_000_000

  let bundles: RescuedBundles
  let timer: TimerToken
  private var held = Frontier()
  private var nanoseconds = nanosecondsMin

  init(bundles: RescuedBundles, timer: TimerToken) {
    self.bundles = bundles
    self.timer = timer
  }

  /// How long to wait until the next look: longer each time that nothing has moved.
  mutating func pause(holding frontier: Frontier) -> UInt64 {
    nanoseconds =
      frontier == held ? min(nanoseconds * 2, Rescue.nanosecondsMax) : Rescue.nanosecondsMin
    held = frontier
    return nanoseconds
  }
}

extension TimeSpan {
  /// A length of time in the largest unit of which there are two at least.
  package static func text(milliseconds: UInt64) -> String {
    let units: [(UInt64, String)] = [(86_400_000, "days"), (3_600_000, "hours"), (60_000, "min")]
    for (length, name) in units where milliseconds >= 2 * length {
      return "\(milliseconds / length) \(name)"
    }
    return "\(milliseconds / 1_000).\(milliseconds / 100 % 10) s"
  }
}
