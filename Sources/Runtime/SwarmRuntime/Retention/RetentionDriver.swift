internal import BFTCore
internal import Configuration
internal import ControlCore
internal import CoreKit
internal import ExecutionCore
internal import NodeCore
internal import Operations
internal import Platform
internal import Primitives
internal import Reactor
internal import Records
internal import ServiceKit
internal import Telemetry

/// The driver of a swarm's retention on one node. Questions *expire*; other history is *purged*.
///
/// On every tick it applies the ledger's removals to the live tables, and prunes the node's blocks.
/// On a validator it also votes for the swarm's setting and, in rotation, proposes what is due.
///
/// The host makes a new driver whenever it opens its stores. Confined to the loop thread.
final class RetentionDriver {
  private static let activeTickNanoseconds: UInt64 = 100_000_000
  private static let idleTickNanoseconds: UInt64 = 1_000_000_000

  unowned let swarm: SwarmHost
  let erasures: ErasureSweep
  let rulings: RulingDriver
  var proposals = ProposalProgress()
  var liveTables = LiveTableProgress()
  var blocks = BlockProgress()

  private var timer: TimerToken?
  private var safeguard = ExpiryGuard()
  private var hasObservedClock = false
  /// The first time that the purge cutoff was needed.
  private var purgeStart: Instant?
  /// An instant up to which this node has the writes of every member.
  private var completeAsOf: Instant?
  /// The time by which a peer that was silent has reported its frontier again.
  private var resyncedAt = Instant.origin

  init(of swarm: SwarmHost) {
    self.swarm = swarm
    erasures = ErasureSweep(of: swarm)
    rulings = RulingDriver(of: swarm)
  }

  /// Schedules the first tick.
  func start() {
    timer = swarm.loop.schedule(at: swarm.loop.now() + 1) { [weak swarm] in
      swarm?.retention.tick()
    }
  }

  func stop() { timer.take().map(swarm.loop.cancel) }

  /// The retention state of the last executed block.
  var finalState: Retention { swarm.finality.summary.retention }

  /// The period for which this node votes. Raft alone must not expire a signed swarm's questions.
  var periodSeconds: UInt64 {
    let seconds = swarm.settings[.retentionSeconds]
    guard swarm.authority != nil, seconds > 0 else { return seconds }
    guard let minimum = swarm.configuration.settings.signedRetentionSecondsMin else { return 0 }
    return max(seconds, UInt64(minimum))
  }

  /// Cluster time never goes back, so it keeps a jump after the host clock has been corrected.
  var clockMilliseconds: UInt64 { min(swarm.wallMilliseconds, swarm.moment.wallMilliseconds) }

  /// Whether removals are paused because the clock has jumped ahead.
  var isPaused: Bool {
    safeguard.isPaused(at: swarm.now, periodSeconds: periodSeconds, grace: absence)
  }

  /// The first height that an exporter still needs.
  var heldHeight: UInt64 {
    let holding = finalState.exporters.entries.filter {
      safeguard.isHolding($0.key, at: swarm.now, grace: absence)
    }
    return holding.map(\.value.height).min() ?? .max
  }

  /// The registered exporters that have used up half of the retention period.
  var exporterLag: String? {
    let seconds = periodSeconds
    let state = finalState
    let lagging = state.exporters.entries.filter {
      seconds > 0 && !state.isCaughtUp($0.value)
        && $0.value.completeMilliseconds + 500 * seconds < swarm.wallMilliseconds
    }
    guard !lagging.isEmpty else { return nil }
    return lagging.map { name, exporter in
      "exporter \(name) has nothing after"
        + " \(CalendarTime.text(milliseconds: exporter.completeMilliseconds))"
        + (exporter.height < state.height ? ", and retention has overtaken it" : "")
    }.joined(separator: "; ")
  }

  /// Advances the time that purging applies its period to, and returns both; `nil` if purging is
  /// off. That time stops while a member is away, for up to `absenceSeconds`, since it may have a
  /// retry of a request.
  func advancePurgeCutoff() -> (seconds: UInt64, milliseconds: UInt64)? {
    let start = purgeStart ?? swarm.now
    purgeStart = start
    guard swarm.settings.isOn(.retentionScope), periodSeconds > 0, !isPaused, let validators
    else { return nil }
    let agreedSeconds = finalState.purgeSeconds(among: validators)
    guard agreedSeconds > 0 else { return nil }
    updateCompleteness()
    let now = swarm.now
    let lag = now.since(min(completeAsOf ?? start, now))
    guard completeAsOf != nil || lag >= absence else { return nil }
    let clock = clockMilliseconds
    let time = clock - min(min(lag, absence).nanoseconds / 1_000_000, clock)
    return (max(agreedSeconds, periodSeconds), time / 1_000 * 1_000)
  }

  private var absence: TimeSpan { .seconds(UInt64(swarm.configuration.settings.absenceSeconds)) }

  private var validators: ValidatorSet? { swarm.withMachine { $0.finality?.engine.validators } }

  /// Whether this node has caught up with a chain that is finalizing blocks.
  var isFollowingFinality: Bool {
    swarm.node.catchUp.isCaughtUp && swarm.finalityBlocker == nil
  }

  /// Whether this node is a validator and has caught up.
  var isActiveValidator: Bool {
    isFollowingFinality && validators?.index(of: swarm.configuration.node) != nil
  }

  /// Runs the work that is due and schedules the next tick.
  private func tick() {
    let isActive = periodSeconds > 0 || areLiveTablesBehind || erasures.isActive
    let delay = isActive ? Self.activeTickNanoseconds : Self.idleTickNanoseconds
    timer = swarm.loop.schedule(at: swarm.loop.now() + delay) { [weak swarm] in
      BackgroundJob.expiry.hold { swarm?.retention.tick() }
    }
    // A lost ledger begins at the version of the genesis, which may be below the floor.
    if swarm.isRunning { rejoinIfBlocksArePruned() }
    // Last, so that rulings that are always due cannot keep tombstones from their turn.
    defer { rulings.tick() }
    guard swarm.isRunning, swarm.hasReachedFloor else { return }
    updateLiveTables()
    updateSafeguard()
    pruneBlocks()
    erasures.tick(hasFinality: isFollowingFinality)
    voteOrPropose()
  }

  private func voteOrPropose() {
    let localNode = swarm.configuration.node
    let seconds = periodSeconds
    let vote = finalState.votes[localNode] ?? 0
    guard seconds > 0 || vote > 0, !proposals.isInFlight else { return }
    // A node that is catching up may have an outdated setting.
    guard isActiveValidator, let validators else { return }
    let coversAll = seconds > 0 && swarm.settings.isOn(.retentionScope)
    let voteCoversAll = finalState.purgeVotes[localNode] != nil
    guard vote == seconds, voteCoversAll == coversAll else {
      return propose([.vote(seconds: seconds, coversAll: coversAll)])
    }
    let agreedSeconds = finalState.seconds(among: validators)
    guard agreedSeconds > 0, !isPaused else { return }
    // The proposer rotates every second, so that no validator can withhold expiry.
    let proposer = validators.members[Int(swarm.wallMilliseconds / 1_000) % validators.count]
    if proposer == localNode { proposeDueRows(after: max(seconds, agreedSeconds)) }
  }

  private func updateSafeguard() {
    let seconds = periodSeconds
    let now = swarm.now
    let time = swarm.wallMilliseconds
    let state = finalState
    let vote = state.votes[swarm.configuration.node] ?? 0
    if !hasObservedClock, vote > 0 {
      // A start a whole period after the last block cannot be told from one with a wrong clock.
      let last = swarm.withMachine { $0.finality?.engine.finalizedTimestamp ?? 0 }
      if last + 1_000 * vote <= time { _ = safeguard.observe(now, milliseconds: last) }
    }
    hasObservedClock = true
    let hasJumped = safeguard.observe(now, milliseconds: time)
    if hasJumped, max(seconds, vote) > 0 {
      swarm.logger.log(.warning, "expiry is paused", ["reason": "the clock has jumped ahead"])
    }
    // Without finality, no report arrives.
    let expectsReports = seconds > 0 && isFollowingFinality
    let overdue = state.exporters.entries.filter { _, exporter in
      expectsReports && !state.isCaughtUp(exporter)
        && max(exporter.reportMilliseconds, exporter.completeMilliseconds) + 1_000 * seconds <= time
    }
    safeguard.observe(now, overdue: overdue.map(\.key))
  }

  /// Advances `completeAsOf` if every member is connected.
  private func updateCompleteness() {
    // A connection outlives the start of a partition by its idle timeout.
    let silences = MemoryReplicator.replicaCandidates(of: swarm)
      .filter { !$0.isRemoved && $0.node != swarm.configuration.node }
      .map { swarm.links.silence(of: $0.node) }
    guard !silences.contains(nil), let caughtUp = swarm.node.catchUp.completeAsOf else { return }
    let now = swarm.now
    let silence = silences.compactMap(\.self).max() ?? .zero
    if silence > .seconds(1) { resyncedAt = now + silence + .seconds(5) }
    guard caughtUp >= resyncedAt, now >= .origin + silence else { return }
    completeAsOf = min(caughtUp, .origin + now.since(.origin + silence))
  }
}
