internal import ControlCore
package import CoreKit
internal import Primitives
internal import RaftCore

/// A local query that awaits its response.
struct PendingRead: Sendable {
  /// The condition that a read waits for.
  enum Wait: Hashable, Sendable {
    /// Raft's read index.
    case index
    /// A leader, or the retry time.
    case leader(retryAt: Instant)
    /// The state reaching a revision.
    case revision(UInt64)
  }

  let request: ControlRequestID
  let query: ControlQuery
  let deadline: Instant
  var wait: Wait
}

extension ControlPlane {
  mutating func read(
    _ request: ControlRequestID, _ query: ControlQuery, _ level: ControlReadLevel,
    deadline: Instant, at now: Moment, into effects: inout ControlPlaneEffects
  ) {
    switch level {
    case .local:
      reply(to: request, query, isFresh: false, at: now, into: &effects)
      return
    case .after(let revision) where state.revision >= revision:
      reply(to: request, query, isFresh: false, at: now, into: &effects)
      return
    case .after, .linearizable: break
    }
    guard reads.count < configuration.readsMax else {
      counters.overloaded += 1
      effects.replies.append((request, .overloaded))
      return
    }
    let number = nextRequestNumber
    nextRequestNumber += 1
    var pending = PendingRead(request: request, query: query, deadline: deadline, wait: .index)
    if case .after(let revision) = level { pending.wait = .revision(revision) }
    reads[number] = pending
    armReadTimer(due: deadline)
    if case .linearizable = level {
      raft.handle(
        .read(requestID: RaftRequestID.read(number).value), at: now, into: &raftEffects)
    }
  }

  private mutating func armReadTimer(due: Instant) {
    readsDue = min(readsDue ?? due, due)
  }

  private func reply(
    to request: ControlRequestID, _ query: ControlQuery, isFresh: Bool, at now: Moment,
    into effects: inout ControlPlaneEffects
  ) {
    let freshness = ControlFreshness(
      staleMilliseconds: isFresh ? 0 : staleMilliseconds(at: now), index: raft.applied,
      leader: leaderNode)
    effects.replies.append((request, .answer(state.evaluate(query), freshness)))
  }

  /// Returns the time since this node last knew that it was up to date; `nil` if it never was.
  package func staleMilliseconds(at now: Moment) -> UInt64? {
    freshAt.map { now.instant.since($0).nanoseconds / 1_000_000 }
  }

  /// Handles Raft's response to a read.
  mutating func handleOutcome(
    _ outcome: RaftOutcome, ofRead number: UInt64, at now: Moment,
    into effects: inout ControlPlaneEffects
  ) {
    guard let read = reads[number], read.wait == .index else { return }
    switch outcome {
    case .readable(let index):
      precondition(raft.applied >= index, "C3: a read at \(index) before it is applied")
      reads[number] = nil
      reply(to: read.request, read.query, isFresh: true, at: now, into: &effects)
    case .readFailed, .notLeader, .dropped, .busy:
      let retryAt = now.instant + .milliseconds(25)
      reads[number]?.wait = .leader(retryAt: retryAt)
      armReadTimer(due: retryAt)
    case .appended: preconditionFailure("a read was answered as a command")
    }
  }

  /// Immediately retries the reads that wait for a leader.
  mutating func retryReads(at now: Moment) {
    for entry in reads.entries {
      guard case .leader = entry.value.wait else { continue }
      reads[entry.key]?.wait = .index
      raft.handle(
        .read(requestID: RaftRequestID.read(entry.key).value), at: now, into: &raftEffects)
    }
  }

  /// Completes the reads whose revision has been applied.
  mutating func releaseReads(at now: Moment, into effects: inout ControlPlaneEffects) {
    for entry in reads.entries {
      guard case .revision(let revision) = entry.value.wait, state.revision >= revision else {
        continue
      }
      reads[entry.key] = nil
      reply(to: entry.value.request, entry.value.query, isFresh: false, at: now, into: &effects)
    }
  }

  /// Fails reads that have timed out, and retries those that had no leader.
  mutating func expireReads(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard let due = readsDue, due <= now.instant else { return }
    readsDue = nil
    for entry in reads.entries {
      if entry.value.deadline <= now.instant {
        reads[entry.key] = nil
        counters.unavailable += 1
        effects.replies.append((entry.value.request, .unavailable(leader: leaderNode)))
        continue
      }
      armReadTimer(due: entry.value.deadline)
      guard case .leader(let retryAt) = entry.value.wait else { continue }
      if retryAt <= now.instant {
        reads[entry.key]?.wait = .index
        raft.handle(
          .read(requestID: RaftRequestID.read(entry.key).value), at: now, into: &raftEffects)
      } else {
        armReadTimer(due: retryAt)
      }
    }
  }
}
