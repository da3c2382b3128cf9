internal import Primitives
internal import Records

/// Linearizable reads that await the end of the loop iteration, the leader's response, a heartbeat
/// round or the application of their read index.
struct PendingReads: Sendable {
  /// The origin of a read: this node or a peer.
  private enum Reader: Sendable {
    case local(requestID: UInt64)
    case remote(RaftID, context: UInt64)
  }

  private struct Round: Sendable {
    let number: UInt64
    let index: UInt64
    let readers: [Reader]
  }

  private struct ForwardedBatch: Sendable {
    let context: UInt64
    let requestIDs: [UInt64]
    let deadline: Instant
  }

  private struct ConfirmedBatch: Sendable {
    let index: UInt64
    let requestIDs: [UInt64]
    let deadline: Instant
  }

  /// The maximum number of forwarded reads that a leader queues per member.
  private static let perMemberMax = 64

  private var queued: [Reader] = []
  private var rounds: [Round] = []
  private var forwarded: [ForwardedBatch] = []
  private var awaitingApply: [ConfirmedBatch] = []
  /// Starts at a random value, so that no context is reused, even across restarts.
  private var nextContext: UInt64
  /// The number of pending local reads in all stages.
  private(set) var count = 0

  init(firstContext: UInt64) {
    nextContext = firstContext
  }

  /// The time at which the oldest read times out.
  var deadline: Instant? { earlier(forwarded.first?.deadline, awaitingApply.first?.deadline) }

  /// Whether any read awaits the end of the loop iteration.
  var hasQueued: Bool { !queued.isEmpty }

  /// Queues a local read.
  mutating func enqueue(_ requestID: UInt64) {
    queued.append(.local(requestID: requestID))
    count += 1
  }

  /// Queues a peer's read. Drops it if the peer has too many pending; the peer must retry.
  mutating func enqueue(_ context: UInt64, from reader: RaftID, _ settings: RaftSettings) {
    var pendingCount = 0
    for other in queued {
      if case .remote(reader, _) = other { pendingCount += 1 }
    }
    for round in rounds {
      for other in round.readers {
        if case .remote(reader, _) = other { pendingCount += 1 }
      }
    }
    guard pendingCount < PendingReads.perMemberMax else { return }
    queued.append(.remote(reader, context: context))
  }

  /// Assigns the queued reads to a new heartbeat round.
  mutating func begin(round: UInt64, index: UInt64) {
    if let last = rounds.last {
      precondition(round > last.number, "R9: round \(round) after \(last.number)")
    }
    rounds.append(Round(number: round, index: index, readers: queued))
    queued = []
  }

  /// Batches the queued local reads into one read index request and returns its context; `nil` if
  /// there are none.
  mutating func forward(until deadline: Instant) -> UInt64? {
    var requestIDs: [UInt64] = []
    for reader in queued {
      if case .local(let requestID) = reader { requestIDs.append(requestID) }
    }
    queued = []
    guard !requestIDs.isEmpty else { return nil }
    let context = nextContext
    nextContext += 1
    forwarded.append(ForwardedBatch(context: context, requestIDs: requestIDs, deadline: deadline))
    return context
  }

  /// Records the read index from the leader's response.
  mutating func confirm(context: UInt64, index: UInt64) {
    guard let offset = forwarded.firstIndex(where: { $0.context == context }) else { return }
    let request = forwarded.remove(at: offset)
    awaitingApply.append(
      ConfirmedBatch(index: index, requestIDs: request.requestIDs, deadline: request.deadline))
  }

  /// Completes the rounds that a quorum has confirmed. Local reads then wait for their index to be
  /// applied; peers get a response.
  mutating func confirm(
    rounds confirmed: UInt64, until deadline: Instant,
    respond: (_ reader: RaftID, _ context: UInt64, _ index: UInt64) -> Void
  ) {
    var completedCount = 0
    for round in rounds {
      guard round.number <= confirmed else { break }
      completedCount += 1
      var requestIDs: [UInt64] = []
      for reader in round.readers {
        switch reader {
        case .local(let requestID): requestIDs.append(requestID)
        case .remote(let id, let context): respond(id, context, round.index)
        }
      }
      if !requestIDs.isEmpty {
        awaitingApply.append(
          ConfirmedBatch(index: round.index, requestIDs: requestIDs, deadline: deadline))
      }
    }
    rounds.removeFirst(completedCount)
  }

  /// Completes the reads whose index is applied.
  mutating func release(through applied: UInt64, into effects: inout RaftEffects) {
    guard !awaitingApply.isEmpty else { return }
    for entry in awaitingApply where entry.index <= applied {
      count -= entry.requestIDs.count
      for requestID in entry.requestIDs {
        effects.responses.append(
          .init(requestID: requestID, outcome: .readable(index: entry.index)))
      }
    }
    awaitingApply.removeAll { $0.index <= applied }
  }

  /// Fails the reads that have timed out.
  mutating func expire(at now: Instant, leader: RaftID?, into effects: inout RaftEffects) {
    while let first = forwarded.first, first.deadline <= now {
      fail(forwarded.removeFirst().requestIDs, leader, into: &effects)
    }
    while let first = awaitingApply.first, first.deadline <= now {
      fail(awaitingApply.removeFirst().requestIDs, leader, into: &effects)
    }
  }

  /// Fails the reads that were forwarded to a lost leader.
  mutating func failForwarded(newLeader: RaftID?, into effects: inout RaftEffects) {
    for request in forwarded { fail(request.requestIDs, newLeader, into: &effects) }
    forwarded.removeAll()
  }

  /// Fails the local reads that are queued or await a heartbeat round. Peers fail their own.
  mutating func failUnconfirmed(leader: RaftID?, into effects: inout RaftEffects) {
    for reader in rounds.flatMap(\.readers) + queued {
      if case .local(let requestID) = reader { fail([requestID], leader, into: &effects) }
    }
    rounds.removeAll()
    queued.removeAll()
  }

  private mutating func fail(
    _ requestIDs: [UInt64], _ leader: RaftID?, into effects: inout RaftEffects
  ) {
    count -= requestIDs.count
    for requestID in requestIDs {
      effects.responses.append(.init(requestID: requestID, outcome: .readFailed(leader: leader)))
    }
  }

  /// The recomputed number of pending local reads, which must equal `count`.
  var recount: Int {
    var total = forwarded.reduce(0) { $0 + $1.requestIDs.count }
    total += awaitingApply.reduce(0) { $0 + $1.requestIDs.count }
    for reader in queued {
      if case .local = reader { total += 1 }
    }
    for reader in rounds.lazy.flatMap(\.readers) {
      if case .local = reader { total += 1 }
    }
    return total
  }
}

extension Raft {
  /// Starts a linearizable read. Any member that knows the leader can serve one.
  mutating func read(_ requestID: UInt64, at now: Instant, into effects: inout RaftEffects) {
    guard leader != nil else {
      effects.responses.append(.init(requestID: requestID, outcome: .readFailed(leader: nil)))
      return
    }
    guard reads.count < settings.pendingReadsMax else {
      effects.responses.append(.init(requestID: requestID, outcome: .dropped))
      return
    }
    reads.enqueue(requestID)
  }

  /// Starts a heartbeat round for the queued reads or forwards them to the leader, then completes
  /// the reads that are ready.
  mutating func processReads(at now: Instant, into effects: inout RaftEffects) {
    let deadline = now + readTimeout
    if role == .leader {
      if reads.hasQueued, commit >= termStart {
        // Use the next round, which is sent at the end of this loop iteration.
        isRoundDue = true
        reads.begin(round: round + 1, index: commit)
      }
      let confirmed = quorumValue(local: .max) { $0.round }
      let (id, term) = (id, term)
      reads.confirm(rounds: confirmed, until: deadline) { reader, context, index in
        effects.sends.append(
          RaftMessage(
            from: id, to: reader, term: term,
            body: .readIndexResponse(context: context, index: index)))
      }
    } else if reads.hasQueued {
      if let leader {
        if let context = reads.forward(until: deadline) {
          send(.readIndex(context: context), to: leader, into: &effects)
        }
      } else {
        reads.failUnconfirmed(leader: nil, into: &effects)
      }
    }
    reads.release(through: applied, into: &effects)
  }
}
