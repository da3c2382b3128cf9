internal import Primitives
internal import Records

/// The state of a swarm's inbox, for metrics and health.
package struct InboxStatus: Equatable, Sendable {
  package let openCount: Int
  package let deadCount: Int
  /// The age of the oldest open message, apart from repeating syncs.
  package let ageSeconds: UInt64
  /// The swarms that have used over 90 % of their peering's quota.
  package let congestedSources: [String]
}

/// The queue's quota for each direction of a peering.
///
/// A route may fill a quarter of the queue while that is at most half full. The other half is
/// reserved in equal parts, so that full routes cannot block the others.
extension ControlState {
  /// Whether the quota admits one more open message.
  func admits(_ message: QueuedMessage) -> Bool {
    guard queue.openByteCount + message.byteCount <= bounds.queueBytes else { return false }
    guard supportsRecovery else {
      return queue.openCount(for: message.spec.target) < bounds.messagesPerSwarm
    }
    let used = queue.usage[.init(target: message.spec.target, source: message.source)] ?? (0, 0)
    return used.count < bounds.messagesPerSwarm && used.bytes + message.byteCount <= routeBytesMax
  }

  private var routeBytesMax: Int {
    guard queue.openByteCount >= bounds.queueBytes / 2 else { return bounds.queueBytes / 4 }
    let routes = swarmTable.reduce(0) { $0 + $1.value.peerings.count { !$0.send.isEmpty } }
    // The lower bound leaves parts for peerings that are made later.
    return bounds.queueBytes / 2 / max(routes, 32)
  }

  /// Lets the waiting messages of ended peerings time out now, which rejects them. A claimed one is
  /// rejected when its claim ends.
  mutating func releaseEndedPeerings() {
    guard supportsRecovery else { return }
    for var message in queue.first(.max, of: .open, where: { $0.state != .claimed && !permits($0) })
    {
      message.dueMilliseconds = message.sentMilliseconds
      queue[message.id] = message
    }
  }

  /// Returns the state of a swarm's inbox at a time.
  package func inbox(of swarm: SwarmNumber, at now: UInt64) -> InboxStatus {
    let oldest = queue.first(1, of: .waiting(swarm)).first?.sentMilliseconds ?? now
    let bytesMax = routeBytesMax
    let congested = queue.usage.entries.filter { route, used in
      route.target == swarm
        && (10 * used.bytes > 9 * bytesMax || 10 * used.count > 9 * bounds.messagesPerSwarm)
    }
    return InboxStatus(
      openCount: queue.openCount(for: swarm), deadCount: queue.deadCount(for: swarm),
      ageSeconds: (now - min(oldest, now)) / 1_000,
      congestedSources: congested.compactMap { swarmTable[$0.key.source]?.name })
  }
}
