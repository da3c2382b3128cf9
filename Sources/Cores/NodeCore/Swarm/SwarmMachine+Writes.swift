internal import BFTCore
internal import CausalClocks
internal import CoreKit
internal import Crypto
internal import GossipCore
internal import Operations
internal import Primitives
package import Records
package import SwarmState
internal import Wire

/// A write that is queued for the next own bundle.
struct QueuedWrite: Sendable {
  let identifier: WriteID
  let operations: [[UInt8]]
  /// What is to be kept of it once it is in a bundle.
  let answers: [KeptAnswer]
  let level: WriteLevel
  let deadline: Instant
  /// The agent whose writes are limited.
  let writer: AgentID?
}

/// A write that waits for its level.
struct Waiter: Sendable {
  let identifier: WriteID
  /// Every operation, in the order given.
  let operations: [OperationID]
  /// The last place that must be covered.
  let position: LanePosition
  let level: WriteLevel
  let deadline: Instant
}

extension SwarmMachine {
  /// For how long own writes wait at most until the time has come for what follows the last one;
  /// where that would take longer, a new lane begins.
  private static let aheadMillisecondsMax: UInt64 = 5_000

  mutating func submit(
    _ write: WriteID, _ operations: [[UInt8]], _ level: WriteLevel, _ deadline: Instant,
    by writer: AgentID?, into effects: inout SwarmEffects
  ) {
    precondition(
      (1...BundleLimits.operationsMax).contains(operations.count),
      "a write of \(operations.count) operations")
    precondition(
      operations.allSatisfy { $0.count <= BundleLimits.operationBytesMax },
      "an operation of more than \(BundleLimits.operationBytesMax) bytes")
    let bodyBytes = SignedBundle.bodyByteCount(of: operations)
    precondition(
      bodyBytes <= BundleLimits.bodyBytesMax, "a write of \(bodyBytes) bytes fits no bundle")
    guard let (operations, answers) = seal(operations),
      answers.isEmpty || SignedBundle.bodyByteCount(of: operations) <= BundleLimits.bodyBytesMax,
      answers.first.map({ kept.hasRoom(for: answers.count, of: $0.sealed.agent) }) ?? true,
      queuedOperations + operations.count <= configuration.pendingOperationsMax,
      waiters.count + queue.count < configuration.waitersMax
    else {
      effects.notices.append(.write(write, .overloaded))
      return
    }
    let byteCount = operations.reduce(0) { $0 + $1.count }
    guard queuedBytes + byteCount <= configuration.pendingBytesMax else {
      effects.notices.append(.write(write, .overloaded))
      return
    }
    kept.reserve(answers)
    let writer = cluster.writesPerMinute > 0 ? writer : nil
    queue.append(
      QueuedWrite(
        identifier: write, operations: operations, answers: answers, level: level,
        deadline: deadline, writer: writer))
    if let writer { queuedBy[writer, default: 0] += operations.count }
    queuedOperations += operations.count
    queuedBytes += byteCount
    commitDelay.observe(unanswered: queue.count + waiters.count)
    nextExpiry = min(nextExpiry ?? deadline, deadline)
  }

  mutating func wait(
    _ write: WriteID, _ position: LanePosition, _ level: WriteLevel, _ deadline: Instant,
    into effects: inout SwarmEffects
  ) {
    guard waiters.count + queue.count < configuration.waitersMax else {
      effects.notices.append(.write(write, .overloaded))
      return
    }
    waiters.append(
      Waiter(
        identifier: write, operations: [], position: position, level: level, deadline: deadline))
    if level > .local { announcePace(isAwaited: true) }
    if level == .final { finality?.want(.bundle(position), isAnnounced: true) }
    nextExpiry = min(nextExpiry ?? deadline, deadline)
    waitersDue = true
  }

  /// Makes bundles of what is queued: one when the disk is idle, more only when they are full.
  mutating func writeOwn(at now: Moment) {
    let needsTick = isTickDue(at: now)
    guard !queue.isEmpty || !kept.isEmpty || needsTick else { return }
    // The host's clock may be wrong, and others will soon have told theirs.
    if let end = cluster.doubtEnds, end > now.instant { return }
    // Nobody takes what follows a fork: what is queued expires.
    guard stampAt == nil, !isApplying, gossip.fault(of: gossip.ownLane) == nil else { return }
    openAnswers(at: now)
    if commitDelay.resetIfIdle(at: now.instant) { announcePace(isAwaited: true) }
    if needsTick, queue.isEmpty, kept.due.isEmpty, ownInFlight.isEmpty { writeTick(at: now) }
    while !queue.isEmpty || !kept.due.isEmpty,
      ownInFlight.count < configuration.ownBundlesInFlightMax
    {
      let isFull =
        queuedOperations + kept.due.count >= BundleLimits.operationsMax
        || queuedBytes + kept.dueByteCount >= BundleLimits.bodyBytesMax / 2
      guard ownInFlight.isEmpty || isFull else { return }
      if !isFull, kept.due.isEmpty,
        commitDelay.waits(unanswered: queue.count + waiters.count, at: now.instant)
      {
        return
      }
      guard writeBundle(at: now) else { return }
      commitDelay.beginCommit(at: now.instant)
    }
  }

  /// Takes note that a write has left the queue.
  mutating func noteDequeued(_ write: QueuedWrite) {
    queuedOperations -= write.operations.count
    queuedBytes -= write.operations.reduce(0) { $0 + $1.count }
    guard let writer = write.writer else { return }
    let left = (queuedBy[writer] ?? 0) - write.operations.count
    precondition(left >= 0, "\(left) operations of \(writer) are queued")
    queuedBy[writer] = left > 0 ? left : nil
  }

  /// What an agent may write at a time, in milliseconds since 1970, after so many operations more;
  /// `nil`: any number. What it has submitted here counts at once, so that asking for much at the
  /// same time helps nobody.
  package func writeAllowance(
    of agent: AgentID, after count: Int = 0, at milliseconds: UInt64
  ) -> WriteAllowance? {
    tables.writeAllowance(of: agent, queued: (queuedBy[agent] ?? 0) + count, at: milliseconds)
  }

  /// How many answers that are due fit one bundle, how many of the first queued writes beside them,
  /// each whole, and how many operations that are. Answers go first: they have little time.
  private func fitting() -> (answers: Int, writes: Int, operations: Int) {
    var byteCount = 0
    let answers =
      kept.due.prefix(BundleLimits.operationsMax).firstIndex { answer in
        byteCount += SignedBundle.bodyByteCount(of: [answer.operation.bytes])
        return byteCount > BundleLimits.bodyBytesMax
      } ?? min(kept.due.count, BundleLimits.operationsMax)
    var (operations, load) = (answers, 0)
    for (index, write) in queue.enumerated() {
      operations += write.operations.count
      byteCount += SignedBundle.bodyByteCount(of: write.operations)
      load += tables.answersJudged(by: write.operations)
      if operations > BundleLimits.operationsMax || byteCount > BundleLimits.bodyBytesMax
        || index > 0 && load > CutBuilder.operationsMax / 4
      {
        return (answers, index, operations - write.operations.count)
      }
    }
    return (answers, queue.count, operations)
  }

  /// Makes one bundle; false when the clock refuses to stamp it yet.
  private mutating func writeBundle(at now: Moment) -> Bool {
    let (shown, taken, count) = fitting()
    precondition(count > 0, "a queued write does not fit a bundle")
    guard let first = stampOrWait(count, at: now) else { return false }
    let writes = Array(queue[..<taken])
    queue.removeFirst(taken)
    let operations = writes.flatMap(\.operations)
    for write in writes { noteDequeued(write) }
    let answers = kept.takeDue(shown).map(\.operation)
    batch.released += answers.map(\.digest)
    let bundle = sign(answers.map(\.bytes) + operations, first)
    let position = LanePosition(lane: gossip.ownLane, number: bundle.value.header.number)
    var index = shown
    for write in writes {
      batch.withheld += write.answers.map(\.operation)
      for answer in write.answers { kept.keep(answer) }
      let identifiers = write.operations.indices.map {
        OperationID(bundle: position, index: index + $0)
      }
      index += write.operations.count
      waiters.append(
        Waiter(
          identifier: write.identifier, operations: identifiers, position: position,
          level: write.level, deadline: write.deadline))
    }
    if writes.contains(where: { $0.level == .final }) {
      finality?.want(.bundle(position), isAnnounced: true)
    }
    announcePace(isAwaited: shown > 0 || writes.contains { $0.level > .local })
    operationsWritten += UInt64(count)
    gossip.appendOwn(bundle, at: now, into: &gossipEffects)
    ownInFlight.append(bundle)
    return true
  }

  private mutating func writeTick(at now: Moment) {
    guard let time = stampOrWait(1, at: now) else { return }
    let bundle = sign([SwarmOperation.tick(Tick()).encoded], time)
    gossip.appendOwn(bundle, at: now, into: &gossipEffects)
    ownInFlight.append(bundle)
    commitDelay.beginCommit(at: now.instant)
  }

  /// Returns the first of `count` stamps, or plans the next attempt.
  private mutating func stampOrWait(_ count: Int, at now: Moment) -> HybridTime? {
    switch stamp(count, at: now) {
    case .from(let time): return time
    case .notBefore(let wallMilliseconds):
      let pause = wallMilliseconds - min(wallMilliseconds, now.wallMilliseconds)
      stampAt = now.instant + .milliseconds(min(max(pause, 1), 1_000))
      return nil
    }
  }

  /// Takes stamps for the next bundle.
  ///
  /// A node that was alone with a wrong clock may hold a lane, an earlier one of its own, that ends
  /// so far ahead of the time that nobody would take what follows it. Such lanes are left out, here
  /// and of what the bundle names.
  private mutating func stamp(_ count: Int, at now: Moment) -> HybridClock.Stamp {
    let stamp = clock.stamp(count: count, wallMilliseconds: now.wallMilliseconds)
    guard case .notBefore = stamp, millisecondsAhead(at: now) == 0 else { return stamp }
    let end = now.wallMilliseconds + HybridClock.leadMillisecondsMax
    clock = HybridClock(latest: gossip.latestTime(notAfter: end))
    // What is stamped before the rules rose may count nowhere.
    if let rise = finality?.rules.rises.last { clock.observe(rise.time) }
    return clock.stamp(count: count, wallMilliseconds: now.wallMilliseconds)
  }

  /// For how many milliseconds nobody would accept what this node writes, because its lane ends
  /// later than that; 0 when the next bundle can be stamped.
  private func millisecondsAhead(at now: Moment) -> UInt64 {
    let due = HybridClock.admissionMilliseconds(of: gossip.lastOwnTime)
    return due - min(due, now.wallMilliseconds)
  }

  /// Finds out whether the own lane ends so far ahead of the time, on which a majority agrees, that
  /// a new one must begin.
  mutating func judgeLane(at now: Moment, into effects: inout SwarmEffects) {
    guard !isLaneGivenUp else { return }
    let ahead = millisecondsAhead(at: now)
    guard ahead > SwarmMachine.aheadMillisecondsMax else { return }
    isLaneGivenUp = true
    effects.notices.append(.ownLaneEarly(milliseconds: ahead))
  }

  /// Whether own writes wait until the time has come for them, or is known.
  package var isAwaitingClock: Bool {
    stampAt != nil || cluster.doubtEnds != nil && !queue.isEmpty
  }

  private mutating func sign(_ operations: [[UInt8]], _ time: HybridTime) -> Verified<SignedBundle>
  {
    let head = gossip.head(of: gossip.ownLane)
    let context = gossip.contextDelta(since: ownContext, before: time)
    for position in context { ownContext.advance(position.lane, to: position.number) }
    let (node, configuration) = (node, configuration)
    let bundle = SignedBundle(operations: operations) { root in
      let header = BundleHeader(
        node: node, epoch: configuration.epoch, swarm: configuration.swarm,
        number: (head?.number ?? 0) + 1, firstSequence: (head?.lastSequence ?? 0) + 1,
        operationCount: operations.count, firstTime: time, context: context,
        operationsRoot: root,
        previous: head?.digest ?? .zero,
        bodyByteCount: SignedBundle.bodyByteCount(of: operations))
      return SignedHeader(signing: header, with: configuration.key)
    }
    return Verified(own: bundle, signedWith: configuration.key)
  }

  mutating func markDurable(
    through sequence: UInt64, at now: Moment, into effects: inout SwarmEffects
  ) {
    var synced: [LanePosition] = []
    while let first = batchesInFlight.first, first.sequence <= sequence {
      synced.append(contentsOf: first.positions)
      durableOperations = first.operations
      batchesInFlight.removeFirst()
    }
    guard !synced.isEmpty else { return }
    let peers = gossip.ownPushPeers
    if let own = synced.last(where: { $0.lane == gossip.ownLane }) {
      commitDelay.endCommit(at: now.instant)
      while let bundle = ownInFlight.first, bundle.value.header.number <= own.number {
        ownInFlight.removeFirst()
        let bytes = bundle.value.encoded
        bytesWritten += UInt64(bytes.count)
        if !peers.isEmpty { effects.pushes.append(.init(peers: peers, bytes: bytes)) }
      }
    }
    gossip.markSynced(synced, at: now, into: &gossipEffects)
    finality?.noteLanesMoved()
    waitersDue = true
  }
}
