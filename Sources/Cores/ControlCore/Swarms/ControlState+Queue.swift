internal import Primitives

/// The cross-swarm queue, and the budgets that its `share` messages move.
extension ControlState {
  /// The maximum number of timeouts that one command processes.
  private static let timeoutsMax = 1_024

  mutating func enqueue(
    _ spec: MessageSpec, from source: SwarmRecord, at now: UInt64, originalID: UInt64 = 0
  )
    throws(SwarmRefusal) -> Bool
  {
    guard let target = swarmTable[spec.target] else { throw .unknownSwarm }
    guard spec.kind != .read, source.maySend(spec.kind, to: target) else { throw .isolation }
    guard target.drainingMilliseconds == nil else { throw .terminating }
    if spec.kind == .share { try checkLoan(spec.amount, from: source) }
    // A terminated sender's message is still in the queue, where it would be rejected.
    let isFree =
      queue[originalID].map {
        $0.sentMilliseconds == now && $0.spec == spec && !swarmTable.contains($0.source)
      } ?? (1...revision).contains(originalID)
    var message = QueuedMessage(
      id: isFree ? originalID : revision + 1, source: source.number, spec: spec,
      sentMilliseconds: now,
      dueMilliseconds: 0)
    // A restore brings back what an earlier quota has admitted.
    let isRestored = originalID != 0 && queue.openByteCount + message.byteCount <= bounds.queueBytes
    guard isRestored || admits(message) else { throw .queueFull }
    message.dueMilliseconds = message.expiresMilliseconds
    queue[message.id] = message
    while queue.byteCount > bounds.queueBytes, let oldest = queue.first(1, of: .finished).first {
      queue[oldest.id] = nil
    }
    return true
  }

  mutating func claim(
    _ kinds: [PeeringKind], for target: SwarmNumber, limit: UInt32, seconds: UInt32, at now: UInt64
  ) -> Bool {
    let limit = Int(min(limit, QueuedMessage.claimMax))
    // In the usual order, repeating syncs would starve later ones.
    let ready =
      kinds == [.sync] && supportsRecovery
      ? queue.first(limit, of: .syncs(target)) : queue.ready(for: target, kinds, limit: limit)
    for var message in ready {
      if message.expiresMilliseconds <= now {
        message.finish(as: .expired, at: now)
      } else if !permits(message) {
        message.result = QueuedMessage.peeringEnded
        message.finish(as: .rejected, at: now)
      } else {
        (message.state, message.token) = (.claimed, revision + 1)
        message.attempts &+= 1
        message.dueMilliseconds = now + UInt64(seconds) * 1_000
      }
      queue[message.id] = message
    }
    return !ready.isEmpty
  }

  /// Whether both swarms of a message still exist and agree to it.
  package func permits(_ message: QueuedMessage) -> Bool {
    guard let target = swarmTable[message.spec.target] else { return false }
    return swarmTable[message.source]?.maySend(message.spec.kind, to: target) ?? false
  }

  mutating func settle(
    _ id: UInt64, in target: SwarmNumber, token: UInt64, _ verdict: QueuedMessage.Verdict,
    result: [UInt8], at now: UInt64
  ) throws(SwarmRefusal) -> Bool {
    guard var message = queue[id], message.spec.target == target else { throw .unknownMessage }
    guard message.token == token else { throw .claimLost }
    if (verdict, message.state) == (.ack, .done) || (verdict, message.state) == (.reject, .rejected)
    {
      return false
    }
    guard message.state == .claimed else { throw .claimLost }
    let next = now + UInt64(message.spec.periodSeconds) * 1_000
    switch verdict {
    case .retry: message.backOff(at: now)
    case .reject: message.finish(as: .rejected, at: now)
    case .ack where message.spec.kind == .sync && now < next && next < message.expiresMilliseconds:
      (message.state, message.dueMilliseconds, message.attempts) = (.delayed, next, 0)
    case .ack:
      if message.spec.kind == .share {
        guard permits(message), var lender = swarmTable[message.source] else { throw .isolation }
        try checkLoan(message.spec.amount, from: lender)
        lender.loans.append(
          BudgetLoan(borrower: target, amount: message.spec.amount, endMilliseconds: next))
        store(lender)
      }
      message.finish(as: .done, at: now)
    }
    message.result = result
    queue[id] = message
    return true
  }

  mutating func extendClaim(_ id: UInt64, in target: SwarmNumber, token: UInt64, until end: UInt64)
    throws(SwarmRefusal) -> Bool
  {
    guard var message = queue[id], message.spec.target == target else { throw .unknownMessage }
    guard message.token == token, message.state == .claimed else { throw .claimLost }
    guard permits(message) else { throw .isolation }
    guard message.dueMilliseconds < end else { return false }
    message.dueMilliseconds = end
    queue[id] = message
    return true
  }

  /// Queues a dead message again, with all its attempts and a TTL that lasts at least until `end`.
  mutating func revive(_ id: UInt64, in target: SwarmNumber, until end: UInt64)
    throws(SwarmRefusal) -> Bool
  {
    guard var message = queue[id], message.spec.target == target else { throw .unknownMessage }
    guard message.state == .dead else { throw .wrongState }
    guard permits(message) else { throw .isolation }
    guard admits(message) else { throw .queueFull }
    let lifetime = max(end, message.expiresMilliseconds) - message.sentMilliseconds
    message.spec.expiresSeconds = UInt32(clamping: (lifetime + 999) / 1_000)
    message.state = .queued
    message.attempts = 0
    message.result = []
    message.dueMilliseconds = message.expiresMilliseconds
    queue[id] = message
    return true
  }

  mutating func cancel(_ id: UInt64, from source: SwarmNumber, at now: UInt64)
    throws(SwarmRefusal) -> Bool
  {
    guard var message = queue[id], message.source == source else { throw .unknownMessage }
    switch message.state {
    case .cancelled: return false
    case .queued, .delayed, .dead: break
    // A repeating sync may be claimed most of the time.
    case .claimed where message.spec.kind == .sync: break
    case .claimed, .done, .rejected, .expired: throw .wrongState
    }
    message.finish(as: .cancelled, at: now)
    queue[id] = message
    return true
  }

  /// Deletes the messages addressed to a removed swarm, so that its name no longer appears in any
  /// outbox.
  mutating func dropMessages(to swarm: SwarmNumber) {
    for message in queue.first(.max, of: .inbox(swarm)) { queue[message.id] = nil }
  }

  // MARK: Budgets

  /// Validates a loan: a swarm may lend only part of its base budget, and nothing that it borrowed.
  private func checkLoan(_ amount: SwarmCapacity, from lender: SwarmRecord) throws(SwarmRefusal) {
    let lent = ControlState.sum(lender.loans)
    guard lender.loans.count < SwarmRecord.loansMax,
      amount.memoryBytes == 0
        || lent.memoryBytes + amount.memoryBytes < lender.settings[.memoryBytes],
      amount.agents == 0 || lent.agents + amount.agents < lender.settings[.maxAgents]
    else { throw .budgetLacking }
  }

  private static func sum(_ loans: [BudgetLoan]) -> SwarmCapacity {
    loans.reduce(into: SwarmCapacity()) {
      $0.memoryBytes += $1.amount.memoryBytes
      $0.agents += $1.amount.agents
    }
  }

  /// Returns a swarm's current limits, after scaling and loans; 0 agents is no limit.
  package func limits(of swarm: SwarmRecord) -> SwarmCapacity {
    let lent = ControlState.sum(swarm.loans)
    let borrowed = ControlState.sum(
      swarmTable.flatMap(\.value.loans).filter { $0.borrower == swarm.number })
    let (memory, agents) = (swarm.scale.memoryBytes, swarm.settings[.maxAgents])
    return SwarmCapacity(
      memoryBytes: memory - min(lent.memoryBytes, memory - 1) + borrowed.memoryBytes,
      agents: agents == 0 ? 0 : agents - min(lent.agents, agents - 1) + borrowed.agents)
  }

  // MARK: Timeouts

  /// The earliest time at which `expireSwarmTimers` has work to do.
  package var nextSwarmTimeout: UInt64? {
    var times = [queue.nextDue?.dueMilliseconds]
    for (_, swarm) in swarmTable {
      times.append(swarm.loans.map(\.endMilliseconds).min())
      times.append(swarm.drainingMilliseconds.map { $0 + SwarmRecord.drainMillisecondsMax })
    }
    return times.compactMap(\.self).min()
  }

  mutating func expireSwarmTimers(at now: UInt64, _ notices: inout [ControlNotice]) -> Bool {
    guard let due = nextSwarmTimeout, due <= now else { return false }
    for _ in 0..<ControlState.timeoutsMax {
      guard var message = queue.nextDue, message.dueMilliseconds <= now else { break }
      let wasOpen = message.isOpen
      if message.expiresMilliseconds <= now {
        message.finish(as: .expired, at: now)
      } else if supportsRecovery, !permits(message) {
        message.result = QueuedMessage.peeringEnded
        message.finish(as: .rejected, at: now)
      } else if message.state == .claimed {
        message.backOff(at: now)
      } else {
        (message.state, message.dueMilliseconds) = (.queued, message.expiresMilliseconds)
      }
      queue[message.id] = wasOpen ? message : nil
    }
    for var swarm in swarms {
      swarm.loans.removeAll { $0.endMilliseconds <= now }
      store(swarm)
    }
    for swarm in swarms {
      guard let start = swarm.drainingMilliseconds, start + SwarmRecord.drainMillisecondsMax <= now
      else { continue }
      removeSwarm(swarm.number, &notices)
    }
    return true
  }
}
