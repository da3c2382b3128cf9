internal import CoreKit
internal import GossipCore
internal import Primitives
internal import Records

/// The last bundle of a lane at each consistency level, as far as this node knows.
private struct LaneLevels {
  let local: UInt64
  let quorum: UInt64
  let final: UInt64

  /// Whether a bundle has a level. Being final does not give it `quorum` (S2): the validators that
  /// hold it may be a minority of the voters.
  func has(_ level: WriteLevel, _ number: UInt64) -> Bool {
    switch level {
    case .local: number <= local
    case .quorum: number <= quorum
    case .final: number <= final
    }
  }

  /// The highest level up to `limit` that a bundle has.
  func level(of number: UInt64, upTo limit: WriteLevel) -> WriteLevel? {
    WriteLevel.allCases.last { $0 <= limit && has($0, number) }
  }
}

extension SwarmMachine {
  /// Returns all levels of a lane at once, since each non-mutating call during a step copies the
  /// whole machine.
  private func levels(of lane: LaneID) -> LaneLevels {
    LaneLevels(
      local: gossip.synced(lane), quorum: quorumSynced(lane), final: finality?.executed(lane) ?? 0)
  }

  /// Returns the last bundle of `lane` known to be durable on a majority of voters (S2).
  ///
  /// Acknowledgements from a peer with a newer voter set do not count. A voter change is in a
  /// majority's logs before it commits; so if a majority acknowledged without knowing of one, this
  /// node's voter set was still current at that time.
  private func quorumSynced(_ lane: LaneID) -> UInt64 {
    var least = cluster.voterSets.isEmpty ? 0 : UInt64.max
    for voters in cluster.voterSets {
      var numbers = voters.map { voter in
        voter == node ? gossip.synced(lane) : gossip.quorumSynced(lane, by: voter)
      }
      numbers.sort(by: >)
      least = min(least, numbers[numbers.count / 2])
    }
    return least
  }

  /// Reports the writes whose level is reached.
  mutating func completeWaiters(into effects: inout SwarmEffects) {
    waitersDue = false
    guard !waiters.isEmpty else { return }
    var levelsByLane = SortedMap<LaneID, LaneLevels>()
    var pendingCount = 0
    for index in waiters.indices {
      let position = waiters[index].position
      if levelsByLane[position.lane] == nil {
        levelsByLane[position.lane] = levels(of: position.lane)
      }
      if let levels = levelsByLane[position.lane], levels.has(waiters[index].level, position.number)
      {
        effects.notices.append(
          .write(
            waiters[index].identifier, .reached(waiters[index].level, waiters[index].operations)))
      } else {
        waiters.swapAt(pendingCount, index)
        pendingCount += 1
      }
    }
    waiters.removeSubrange(pendingCount...)
  }

  /// Reports the writes that have timed out. Their outcome is unknown, except for those that
  /// are still queued whole, which are never written.
  mutating func expireWrites(at now: Moment, into effects: inout SwarmEffects) {
    completeWaiters(into: &effects)
    expireQueue(at: now, into: &effects)
    expireWaiters(at: now, into: &effects)
    let queueDeadline = queue.lazy.filter { !$0.isOverdue }.map(\.deadline).min()
    let waiterDeadline = waiters.lazy.map(\.deadline).min()
    nextExpiry = [queueDeadline, waiterDeadline].compactMap(\.self).min()
  }

  private mutating func expireQueue(at now: Moment, into effects: inout SwarmEffects) {
    guard queue.contains(where: { $0.deadline <= now.instant }) else { return }
    var pendingWrites: [QueuedWrite] = []
    // Only the parts at the head of the queue can continue a write that has begun.
    var hasBegun = true
    for var write in queue {
      if !write.isContinuation { hasBegun = false }
      if hasBegun, write.deadline <= now.instant, !write.isOverdue {
        write.isOverdue = true
        effects.notices.append(.write(write.identifier, .undecided(reached: nil, [])))
      }
      if write.deadline > now.instant || hasBegun {
        pendingWrites.append(write)
        continue
      }
      recordDequeued(write)
      self.reveals.release(write.answers)
      effects.notices.append(.write(write.identifier, .overloaded))
    }
    queue = pendingWrites
  }

  private mutating func expireWaiters(at now: Moment, into effects: inout SwarmEffects) {
    var pendingCount = 0
    for index in waiters.indices {
      let waiter = waiters[index]
      if waiter.deadline <= now.instant {
        let level = levels(of: waiter.position.lane).level(
          of: waiter.position.number, upTo: waiter.level)
        effects.notices.append(
          .write(waiter.identifier, .undecided(reached: level, waiter.operations)))
      } else {
        waiters.swapAt(pendingCount, index)
        pendingCount += 1
      }
    }
    waiters.removeSubrange(pendingCount...)
  }
}
