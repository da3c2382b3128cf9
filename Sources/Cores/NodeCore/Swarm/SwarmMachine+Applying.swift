internal import CausalClocks
internal import CoreKit
internal import Crypto
internal import GossipCore
internal import Primitives
internal import Records
internal import SwarmState

/// How the live tables follow the lanes: with a bounded effort in each turn, since one operation
/// can concern every answer to a question.
///
/// ```
/// gossip delivers ─► joins the batch ─► applied, some in each turn ─► all of it: handed out
/// ```
///
/// Until then nothing of the batch is on the disk, so a crash takes back all of it; no own bundle
/// is made, so that the batch ends; and readers see operations whole (I9 of `LiveTables`).
extension SwarmMachine {
  /// Whether the tables lack operations that gossip has delivered, or are at others that have
  /// waited for their rules.
  package var isApplying: Bool {
    applied.bundles < batch.bundles.count || tables.isTakingUp || tables.isExpiring
      || tables.hasUnwrittenScores
  }

  /// Whether the tables hold just the rows that what gossip has delivered leads to by the rules in
  /// force: then they are those of every other node with the same lanes.
  package var areTablesSettled: Bool {
    !isApplying && tables.rules >= rules && !tables.hasExcessWrites && !tables.hasPostponed
  }

  /// How long the rest of a turn has the loop for itself between two steps.
  static var applyingPause: TimeSpan { .microseconds(10) }

  /// Takes bundles that are now part of this node's history.
  mutating func take(_ bundles: [Verified<SignedBundle>]) {
    for bundle in bundles {
      let load = tables.answersJudged(by: bundle.value.operations)
      finality?.take(bundle.value, load: load)
      clock.observe(bundle.value.header.lastTime)
      batch.bundles.append(bundle.value)
    }
  }

  /// Brings the tables closer to the lanes, as far as this turn's effort goes.
  mutating func applyDelivered(at now: Moment, into effects: inout SwarmEffects) {
    tables.recentWrites.advance(to: now.wallMilliseconds)
    guard isApplying, !isReadingAnswers else { return }
    let before = batch.rows.count
    while isApplying, effort > 0, tables.wanted == nil {
      guard tables.takeUp(within: &effort, into: &batch.rows),
        tables.expire(within: &effort, into: &batch.rows)
      else { continue }
      guard applied.bundles < batch.bundles.count else {
        tables.writeDeferredScores(within: &effort, into: &batch.rows)
        break
      }
      let isWhole = tables.apply(
        batch.bundles[applied.bundles], from: &applied.operations, within: &effort,
        into: &batch.rows, prepared: &prepared)
      guard isWhole else { continue }
      effects.prepared.append(
        PreparedBundle(batch.bundles[applied.bundles], exchange(&prepared, with: [])))
      noteEscrows(in: batch.bundles[applied.bundles])
      applied = (applied.bundles + 1, 0)
    }
    batch.countRows()
    if tables.wanted != nil {
      wantAnswers(into: &effects)
    } else if isApplying {
      applyAt = applyAt ?? now.instant + SwarmMachine.applyingPause
    }
    guard batch.rows[before...].contains(where: { $0.table == LiveTables.memberSchema.number })
    else { return }
    hasMembersChanged = true
    effects.notices.append(.membersChanged)
  }

  /// Begins a turn's effort anew when it is time to go on.
  mutating func resumeApplying(at now: Moment) {
    guard let due = applyAt, due <= now.instant else { return }
    applyAt = nil
    effort = configuration.effortPerTurn
  }

  /// Takes out rows that the rules in force do not keep, as far as this turn's effort goes.
  private mutating func thinOut(at now: Moment) {
    if tables.rules < rules { tables.adopt(rules: rules) }
    guard tables.hasExcessWrites else { return }
    tables.thinOut(within: &effort, into: &batch.rows)
    batch.countRows()
    if tables.hasExcessWrites { applyAt = now.instant + SwarmMachine.applyingPause }
  }

  /// Begins with the next operations that have waited for their rules, if these are in force.
  mutating func takeUpPostponed(into effects: inout SwarmEffects) {
    guard !isApplying, tables.beginTakingUp(stored: durableOperations) else { return }
    wantAnswers(into: &effects)
  }

  /// Whether the last page of tombstones is not applied yet.
  package var isExpiring: Bool { nextExpired != nil || tables.isExpiring }

  mutating func beginExpiry(into effects: inout SwarmEffects) {
    guard let page = nextExpired, !isApplying, tables.beginExpiry(page) else { return }
    nextExpired = nil
    wantAnswers(into: &effects)
  }

  /// Hands out the turn's batch when the tables hold all of it.
  mutating func emitBatch(at now: Moment, into effects: inout SwarmEffects) {
    lazySync.isHolding = false
    guard !isApplying else { return }
    // First: thinning out may take many turns, and a batch without its sums is handed to nobody.
    guard layToRest(at: now) else { return }
    thinOut(at: now)
    effort = configuration.effortPerTurn
    lazySync.isHolding = holdsBatch(at: now)
    guard !batch.isEmpty, !lazySync.isHolding else { return }
    (applied, lazySync.due) = ((0, 0), now.instant + LazySync.interval)
    precondition(effects.batch == nil, "S3: a batch is handed out before the last one was taken")
    var positions: [LanePosition] = []
    for bundle in batch.bundles {
      let position = LanePosition(lane: bundle.header.lane, number: bundle.header.number)
      if let index = positions.firstIndex(where: { $0.lane == position.lane }) {
        positions[index] = position
      } else {
        positions.append(position)
      }
    }
    batch.heads = positions.compactMap { gossip.head(of: $0.lane) }
    tables.complete(&batch)
    noteDeclared()
    batchesInFlight.append((batch.sequence, positions, tables.counts.operations))
    let next = batch.sequence + 1
    effects.batch = batch
    batch = StorageBatch(sequence: next)
  }
}
