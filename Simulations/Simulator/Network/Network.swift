internal import Primitives
internal import ScenarioLanguage

/// Two nodes, the smaller first.
struct PairIndex: Hashable {
  let low: Int
  let high: Int

  init(_ one: Int, _ other: Int) {
    precondition(one != other, "node \(one) has no twin")
    low = min(one, other)
    high = max(one, other)
  }

  func contains(_ node: Int) -> Bool { low == node || high == node }
}

/// A message in flight between two nodes.
struct Message {
  enum Content {
    /// A frame on the control channel.
    case control([UInt8])
    /// The first frame of a connection, which is retransmitted until it arrives.
    case hello([UInt8])
    /// A frame on the push channel.
    case push([UInt8])
    /// A pull's ID and request.
    case pull(UInt64, [UInt8])
    /// All frames of the response to a pull.
    case response(UInt64, [[UInt8]])

    /// The total size of the frames.
    var byteCount: Int {
      switch self {
      case .control(let bytes), .hello(let bytes), .push(let bytes), .pull(_, let bytes):
        bytes.count
      case .response(_, let frames): frames.reduce(0) { $0 + $1.count }
      }
    }
  }

  let from: Int
  let to: Int
  /// The ID of the connection that carries the message.
  let connection: UInt64
  let content: Content
  /// Whether the network drops the message.
  var isLost: Bool
}

/// One endpoint of a connection.
struct Link {
  /// The connection; 0 when there is none.
  var connection: UInt64 = 0
  /// Whether the node has been notified of the connection. Earlier arrivals are dropped.
  var isAnnounced = false
  /// Frames on the push channel that have not arrived.
  var pushesInFlight = 0
  /// Whether the node was notified that the push channel is full.
  var isBlocked = false
  /// Frames queued on the consensus stream, oldest first, with their earliest arrival times.
  var consensus: [(bytes: [UInt8], readyAt: Instant)] = []
  /// Whether the node was notified that the consensus stream accepts no more BFT messages.
  var isStreamFull = false

  var isUp: Bool { connection != 0 }
}

/// The simulated network: reachability, latency and loss.
struct Network {
  /// The limit on in-flight frames of a push channel.
  static let pushesMax = 24
  /// The number of in-flight frames at which a consensus stream applies backpressure to BFT.
  static let consensusMax = 128

  let nodeCount: Int
  let conditions: Scenario.Network
  private(set) var links: [Link]
  private let distances: [TimeSpan?]
  /// Per link, the number of faults that cut it.
  private var cuts: [Int]
  private var clogs: [Instant]
  /// The third node that carries the packets of each pair whose link is broken.
  private var relays: [PairIndex: Int] = [:]
  /// Per link, an extra delay for every message, and when it ends.
  private var slowdowns: [Slowdowns]
  /// Per pair: whether a dial is scheduled, and the number of consecutive failures.
  private var dials: [(isScheduled: Bool, failures: UInt64)]
  private var nextConnection: UInt64 = 1
  private var random: Xoshiro256
  let allPairs: [PairIndex]

  init(_ scenario: Scenario, seed: UInt64) {
    nodeCount = scenario.nodeCount
    conditions = scenario.network
    let count = nodeCount * nodeCount
    links = Array(repeating: Link(), count: count)
    cuts = Array(repeating: 0, count: count)
    slowdowns = Array(repeating: Slowdowns(), count: count)
    clogs = Array(repeating: .origin, count: count)
    dials = Array(repeating: (false, 0), count: count)
    random = Xoshiro256(seed: seed, purpose: "network")
    var distances = [TimeSpan?](repeating: nil, count: count)
    for distance in scenario.network.distances {
      distances[distance.low * nodeCount + distance.high] = distance.delay
      distances[distance.high * nodeCount + distance.low] = distance.delay
    }
    self.distances = distances
    var pairs: [PairIndex] = []
    for low in 0..<nodeCount {
      for high in (low + 1)..<max(nodeCount, low + 1) { pairs.append(PairIndex(low, high)) }
    }
    allPairs = pairs
  }

  // MARK: Reachability

  func isOpen(_ from: Int, _ to: Int) -> Bool { isDirect(from, to) || relay(from, to) != nil }

  func isDirect(_ from: Int, _ to: Int) -> Bool { cuts[from * nodeCount + to] == 0 }

  /// Whether any link is cut, clogged or slow.
  func isDisturbed(at now: Instant) -> Bool {
    cuts.contains { $0 > 0 } || clogs.contains { $0 > now } || slowdowns.contains { $0.end > now }
  }

  /// Whether a node has working links to both ends of a pair, as a relay needs.
  func canRelay(_ relay: Int, _ pair: PairIndex) -> Bool {
    [pair.low, pair.high].allSatisfy { isDirect($0, relay) && isDirect(relay, $0) }
  }

  mutating func route(_ pair: PairIndex, through relay: Int) { relays[pair] = relay }

  /// Whether a node is the relay or an end of any route.
  func hasRoutes(of node: Int) -> Bool {
    relays.contains { $0.key.contains(node) || $0.value == node }
  }

  mutating func dropRoutes(of node: Int) {
    relays = relays.filter { !$0.key.contains(node) && $0.value != node }
  }

  private func relay(_ from: Int, _ to: Int) -> Int? {
    guard !isDirect(from, to), let relay = relays[PairIndex(from, to)] else { return nil }
    return canRelay(relay, PairIndex(from, to)) ? relay : nil
  }

  func isOpen(_ pair: PairIndex) -> Bool {
    isOpen(pair.low, pair.high) && isOpen(pair.high, pair.low)
  }

  mutating func cut(_ from: Int, _ to: Int) { cuts[from * nodeCount + to] += 1 }

  /// Undoes one `cut`.
  mutating func restoreLink(_ from: Int, _ to: Int) {
    precondition(!isDirect(from, to), "the link from \(from) to \(to) is not cut")
    cuts[from * nodeCount + to] -= 1
    if isDirect(from, to), isDirect(to, from) { relays[PairIndex(from, to)] = nil }
  }

  mutating func slow(_ from: Int, _ to: Int, by delay: TimeSpan, at now: Instant, until: Instant) {
    slowdowns[from * nodeCount + to].add(delay, at: now, until: until)
  }

  mutating func heal() {
    relays = [:]
    for index in slowdowns.indices { slowdowns[index] = Slowdowns() }
    for index in cuts.indices { cuts[index] = 0 }
    for index in clogs.indices { clogs[index] = .origin }
  }

  mutating func clog(_ from: Int, _ to: Int, until: Instant) {
    clogs[from * nodeCount + to] = until
  }

  // MARK: Links

  func link(_ from: Int, _ to: Int) -> Link { links[from * nodeCount + to] }

  mutating func setUp(_ from: Int, _ to: Int, _ connection: UInt64) {
    links[from * nodeCount + to] = Link(connection: connection)
  }

  mutating func announce(_ from: Int, _ to: Int) {
    links[from * nodeCount + to].isAnnounced = true
  }

  mutating func setDown(_ from: Int, _ to: Int) {
    links[from * nodeCount + to] = Link()
  }

  func isUpAtEitherEnd(_ pair: PairIndex) -> Bool {
    link(pair.low, pair.high).isUp || link(pair.high, pair.low).isUp
  }

  mutating func makeConnection() -> UInt64 {
    defer { nextConnection += 1 }
    return nextConnection
  }

  // MARK: The push channel

  /// Reserves capacity for a frame. Returns false if the channel is full.
  mutating func acquirePushSlot(_ from: Int, _ to: Int) -> Bool {
    let index = from * nodeCount + to
    guard links[index].pushesInFlight < Network.pushesMax else {
      links[index].isBlocked = true
      return false
    }
    links[index].pushesInFlight += 1
    return true
  }

  /// Releases a frame's capacity. Returns true if that unblocks the channel.
  mutating func releasePushSlot(_ from: Int, _ to: Int, _ connection: UInt64) -> Bool {
    let index = from * nodeCount + to
    guard links[index].connection == connection, links[index].pushesInFlight > 0 else {
      return false
    }
    links[index].pushesInFlight -= 1
    guard links[index].isBlocked, links[index].pushesInFlight < Network.pushesMax / 2 else {
      return false
    }
    links[index].isBlocked = false
    return true
  }

  // MARK: The consensus stream

  /// Appends a frame. Returns true if the stream was empty, so the caller must schedule delivery.
  mutating func enqueue(_ bytes: [UInt8], _ from: Int, _ to: Int, readyAt: Instant) -> Bool {
    let index = from * nodeCount + to
    let last = links[index].consensus.last?.readyAt ?? .origin
    links[index].consensus.append((bytes, max(readyAt, last)))
    return links[index].consensus.count == 1
  }

  /// Removes and returns the first frame; `nil` if none is due.
  mutating func dequeue(_ from: Int, _ to: Int, at now: Instant) -> [UInt8]? {
    let index = from * nodeCount + to
    guard let first = links[index].consensus.first, first.readyAt <= now else { return nil }
    links[index].consensus.removeFirst()
    return first.bytes
  }

  /// Returns whether the stream is too full for BFT messages. `isNew` is true only on the
  /// transition.
  mutating func isFull(_ from: Int, _ to: Int) -> (isFull: Bool, isNew: Bool) {
    let index = from * nodeCount + to
    let wasFull = links[index].isStreamFull
    if links[index].consensus.count >= Network.consensusMax { links[index].isStreamFull = true }
    return (links[index].isStreamFull, links[index].isStreamFull && !wasFull)
  }

  /// Returns true once when a full stream has drained below half its limit.
  mutating func didDrain(_ from: Int, _ to: Int) -> Bool {
    let index = from * nodeCount + to
    guard links[index].isStreamFull, links[index].consensus.count < Network.consensusMax / 2 else {
      return false
    }
    links[index].isStreamFull = false
    return true
  }

  /// Returns the arrival time of the next frame; `nil` if none is queued.
  func nextReady(_ from: Int, _ to: Int) -> Instant? {
    links[from * nodeCount + to].consensus.first?.readyAt
  }

  // MARK: Dials

  /// Marks a dial as scheduled. Returns false if one already was.
  mutating func markDialScheduled(_ pair: PairIndex) -> Bool {
    let index = pair.low * nodeCount + pair.high
    guard !dials[index].isScheduled else { return false }
    dials[index].isScheduled = true
    return true
  }

  /// Records a dial's result and returns the backoff before the next.
  mutating func endDial(_ pair: PairIndex, succeeded: Bool) -> TimeSpan {
    let index = pair.low * nodeCount + pair.high
    let failures = succeeded ? 0 : dials[index].failures + 1
    dials[index] = (false, failures)
    let ceiling = TimeSpan.milliseconds(50) * (1 << min(failures, 4))
    return TimeSpan(nanoseconds: random.next(in: ceiling.nanoseconds / 2...ceiling.nanoseconds))
  }

  // MARK: Randomness

  /// Returns the arrival time of a message sent now.
  mutating func arrival(_ from: Int, _ to: Int, at now: Instant) -> Instant {
    if let relay = relay(from, to) { return arrival(relay, to, at: arrival(from, relay, at: now)) }
    let delay =
      distances[from * nodeCount + to].map { distance in
        TimeSpan(
          nanoseconds: distance.nanoseconds + random.next(in: 0...distance.nanoseconds / 10))
      } ?? conditions.delay.pick(&random)
    return max(now, clogs[from * nodeCount + to]) + delay
      + slowdowns[from * nodeCount + to].delay(at: now)
  }

  mutating func isLost() -> Bool { chance(conditions.lossMillionths) }

  mutating func isDatagramLost() -> Bool {
    chance(max(conditions.lossMillionths, conditions.datagramLossMillionths))
  }

  mutating func isDuplicated() -> Bool { chance(conditions.duplicateMillionths) }

  private mutating func chance(_ millionths: UInt64) -> Bool {
    random.chance(Ratio(millionths, in: 1_000_000))
  }

  /// Returns the time that an endpoint takes to detect a dead peer.
  mutating func idleTimeout() -> TimeSpan {
    TimeSpan(nanoseconds: random.next(in: 500_000_000...2_000_000_000))
  }

  /// Returns a random delay of up to `longest`.
  mutating func randomDelay(_ longest: TimeSpan) -> TimeSpan {
    TimeSpan(nanoseconds: random.next(in: 0...longest.nanoseconds))
  }
}
