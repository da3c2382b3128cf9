internal import Primitives

/// The sender-supplied part of a message. Every node stores it, so content is passed by reference.
package struct MessageSpec: Hashable, Sendable {
  /// The maximum size of a body.
  package static let bodyBytesMax = 4_096
  /// The highest priority, which is delivered first.
  package static let priorityMax: UInt8 = 9

  package var target: SwarmNumber
  package var kind: PeeringKind
  /// JSON text; the control state does not read it.
  package var body: [UInt8]
  package var priority: UInt8 = 5
  /// The TTL.
  package var expiresSeconds: UInt32 = 3_600
  /// The number of claims after which the message is dead-lettered.
  package var attemptsMax: UInt32 = 8
  /// The duration of a `share`, or the interval at which a `sync` repeats.
  package var periodSeconds: UInt32 = 0
  /// The budget that a `share` lends.
  package var amount = SwarmCapacity()

  package init(to target: SwarmNumber, _ kind: PeeringKind, body: [UInt8]) {
    self.target = target
    self.kind = kind
    self.body = body
  }
}

/// A message in the cross-swarm queue.
package struct QueuedMessage: Hashable, Sendable {
  /// A stage of delivery. `delayed` is `queued` during a backoff.
  package enum State: UInt8, CaseIterable, Sendable {
    case queued, delayed, claimed, done, rejected, expired, dead, cancelled
  }

  /// A way to end a claim.
  package enum Verdict: UInt8, Sendable {
    case ack, retry, reject
  }

  /// The maximum size of a result.
  package static let resultBytesMax = 256
  /// The maximum number of messages in one claim.
  package static let claimMax: UInt32 = 100
  /// The result of a message that lost its peering or its source.
  static let peeringEnded = Array("the peering has ended".utf8)

  /// The revision at which it was sent.
  package let id: UInt64
  /// The swarm that sent it.
  package let source: SwarmNumber
  package internal(set) var spec: MessageSpec
  /// The time at which it was sent.
  package let sentMilliseconds: UInt64
  package internal(set) var state = State.queued
  /// The time at which the current state times out.
  package internal(set) var dueMilliseconds: UInt64
  /// The number of claims.
  package internal(set) var attempts: UInt32 = 0
  /// The fencing token of the latest claim.
  package internal(set) var token: UInt64 = 0
  /// The text with which it was settled.
  package internal(set) var result: [UInt8] = []

  /// The time after which it is not delivered.
  package var expiresMilliseconds: UInt64 {
    sentMilliseconds + UInt64(spec.expiresSeconds) * 1_000
  }
  /// Whether it may still be delivered.
  package var isOpen: Bool { state == .queued || state == .delayed || state == .claimed }
  /// Its share of the queue's size, with space reserved for a result so that settling never fails.
  var byteCount: Int { spec.body.count + QueuedMessage.resultBytesMax + 96 }

  mutating func finish(as end: State, at now: UInt64) {
    (state, dueMilliseconds) = (end, now + 86_400_000)
  }

  mutating func backOff(at now: UInt64) {
    guard attempts < spec.attemptsMax else { return finish(as: .dead, at: now) }
    let backoff = min(UInt64(500) << min(attempts, 10), 300_000)
    state = .delayed
    dueMilliseconds = min(now + backoff, expiresMilliseconds)
  }
}

/// The messages between swarms, indexed so that no command scans them.
package struct MessageQueue: Sendable {
  /// An index of messages.
  enum List: Comparable, Sendable {
    case inbox(SwarmNumber)
    case outbox(SwarmNumber)
    case ready(SwarmNumber, kind: UInt8)
    /// The ready syncs to a swarm: new ones by priority, then the least recently claimed.
    case syncs(SwarmNumber)
    case claimed(token: UInt64)
    /// The open messages to a swarm by age, except repeating syncs, which are not late.
    case waiting(SwarmNumber)
    case open
    case finished
  }

  private struct Slot: Comparable, Sendable {
    let list: List
    let rank: UInt64
    let id: UInt64

    static func < (left: Slot, right: Slot) -> Bool {
      (left.list, left.rank, left.id) < (right.list, right.rank, right.id)
    }
  }

  /// One direction of a peering.
  struct Route: Comparable, Sendable {
    let target: SwarmNumber
    let source: SwarmNumber

    static func < (left: Route, right: Route) -> Bool {
      (left.target, left.source) < (right.target, right.source)
    }
  }

  private(set) var messages = ChunkedMap<UInt64, QueuedMessage>()
  private var index = ChunkedMap<Slot, Void>()
  private var openCounts = SortedMap<SwarmNumber, Int>()
  private var deadCounts = SortedMap<SwarmNumber, Int>()
  /// The open messages of each route that has any.
  private(set) var usage = SortedMap<Route, (count: Int, bytes: Int)>()
  private(set) var byteCount = 0
  private(set) var openByteCount = 0
  /// A hint that the queue has changed; not replicated state.
  private(set) var changeCount: UInt64 = 0

  /// The message with an ID.
  package internal(set) subscript(id: UInt64) -> QueuedMessage? {
    get { messages[id] }
    set {
      if let old = messages[id] { account(for: old, -1) }
      messages[id] = newValue
      changeCount += 1
      if let newValue { account(for: newValue, 1) }
    }
  }

  private mutating func account(for message: QueuedMessage, _ sign: Int) {
    let spec = message.spec
    let rank = UInt64(MessageSpec.priorityMax - message.spec.priority)
    var slots: [(List, UInt64)] = [
      (.inbox(spec.target), 0), (.outbox(message.source), 0),
      (message.isOpen ? .open : .finished, message.dueMilliseconds),
    ]
    if message.state == .queued {
      slots.append((.ready(spec.target, kind: spec.kind.rawValue), rank))
      let turn = message.token == 0 ? rank : UInt64(MessageSpec.priorityMax) &+ message.token
      if spec.kind == .sync { slots.append((.syncs(spec.target), turn)) }
    }
    if message.state == .claimed { slots.append((.claimed(token: message.token), rank)) }
    if message.isOpen, spec.kind != .sync || spec.periodSeconds == 0 {
      slots.append((.waiting(spec.target), message.sentMilliseconds))
    }
    for (list, rank) in slots {
      index[Slot(list: list, rank: rank, id: message.id)] = sign > 0 ? () : nil
    }
    byteCount += sign * message.byteCount
    if message.state == .dead {
      let count = (deadCounts[spec.target] ?? 0) + sign
      deadCounts[spec.target] = count == 0 ? nil : count
    }
    guard message.isOpen else { return }
    let route = Route(target: spec.target, source: message.source)
    let old = usage[route] ?? (0, 0)
    usage[route] =
      old.count + sign == 0 ? nil : (old.count + sign, old.bytes + sign * message.byteCount)
    openByteCount += sign * message.byteCount
    let count = openCount(for: spec.target) + sign
    openCounts[spec.target] = count == 0 ? nil : count
  }

  func first(
    _ limit: Int, of list: List, after id: UInt64 = 0,
    where isIncluded: (QueuedMessage) -> Bool = { _ in true }
  ) -> [QueuedMessage] {
    var found: [QueuedMessage] = []
    for (slot, _) in index.entries(after: Slot(list: list, rank: 0, id: id)) {
      guard slot.list == list, found.count < limit else { break }
      if let message = messages[slot.id], isIncluded(message) { found.append(message) }
    }
    return found
  }

  /// The message whose state times out first.
  var nextDue: QueuedMessage? {
    (first(1, of: .open) + first(1, of: .finished)).min { $0.dueMilliseconds < $1.dueMilliseconds }
  }

  /// Returns the number of dead messages to a swarm.
  func deadCount(for target: SwarmNumber) -> Int { deadCounts[target] ?? 0 }

  /// Returns the number of open messages to a swarm.
  package func openCount(for target: SwarmNumber) -> Int { openCounts[target] ?? 0 }

  /// Returns the messages that a claim would get: by priority, then by ID.
  package func ready(for target: SwarmNumber, _ kinds: [PeeringKind], limit: Int) -> [QueuedMessage]
  {
    let all = kinds.flatMap { first(limit, of: .ready(target, kind: $0.rawValue)) }
    return Array(
      all.sorted { ($1.spec.priority, $0.id) < ($0.spec.priority, $1.id) }.prefix(limit))
  }

  /// Returns the messages that a claim still holds, in the same order.
  package func claimed(with token: UInt64) -> [QueuedMessage] {
    first(.max, of: .claimed(token: token))
  }

  /// Returns a page of a swarm's received or sent messages, by ID.
  package func page(
    of swarm: SwarmNumber, isInbox: Bool, after id: UInt64, limit: Int,
    where isIncluded: (QueuedMessage) -> Bool
  ) -> [QueuedMessage] {
    first(limit, of: isInbox ? .inbox(swarm) : .outbox(swarm), after: id, where: isIncluded)
  }
}
