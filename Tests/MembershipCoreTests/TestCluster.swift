import CoreKit
import MembershipCore
import Primitives
import Records
import Wire

/// The loss and delay of the simulated network.
struct NetworkConditions {
  /// The probability that a datagram is lost.
  var loss = Ratio.zero
  /// Datagram latency, in microseconds.
  var latency: ClosedRange<UInt64> = 200...1_500
  /// The maximum extra delay of a reliable message due to retransmissions, in milliseconds.
  var retransmission: UInt64 = 0
}

/// Nodes on a simulated network in virtual time, deterministic for a given seed.
struct TestCluster {
  struct Node {
    let id: NodeID
    var core: Membership
    var persisted: UInt64 = 0
    var isRunning = true
    /// The time at which the paused process resumes.
    var pausedUntil = Instant.origin
    /// Events that arrived during a pause.
    var backlog: [(event: MembershipEvent, life: Int)] = []
    var partition = 0
    /// Incremented by kills and restarts, so that events in flight to an earlier process are
    /// dropped.
    var generation = 0
    /// The number of deadline wakeups.
    var wakeups = 0
    /// Every member state change that this node observed, with its time.
    var changes: [(at: Instant, change: MembershipEffects.Change)] = []
  }

  enum ScheduledAction {
    case event(MembershipEvent, node: Int, generation: Int)
    case wake(node: Int, due: Instant, generation: Int)
  }

  var nodes: [Node] = []
  var now = Instant(nanoseconds: 1_000_000_000)
  var network = NetworkConditions()
  var random: Xoshiro256
  private var queue = EventQueue()
  private var lastReliable: [Int: Instant] = [:]
  private var connected: Set<Int> = []
  private let seed: UInt64
  private var effects = MembershipEffects()
  var datagrams = 0
  var largestDatagram = 0
  var limits = MembershipLimits()
  /// Whether invariants are checked after every step, which is expensive.
  var isChecking = false
  /// Whether any view has changed since the run predicate was last evaluated.
  private var isChanged = true
  var violations: [String] = []

  init(_ count: Int, seed: UInt64, limits: MembershipLimits = MembershipLimits()) {
    self.seed = seed
    self.limits = limits
    random = Xoshiro256(seed: seed, purpose: "world")
    for index in 0..<count {
      let id = TestNodes.node(UInt64(index))
      nodes.append(
        Node(id: id, core: TestCluster.core(id, persisted: 0, limits, seed, generation: 0)))
    }
  }

  static func core(
    _ id: NodeID, persisted: UInt64, _ limits: MembershipLimits, _ seed: UInt64, generation: Int
  ) -> Membership {
    Membership(
      node: id, attributes: TestNodes.attributes(id), persistedIncarnation: persisted,
      limits: limits,
      seed: seed &* 1_000_003 &+ id.key.words.3 &+ UInt64(generation) &* 7_919)
  }

  var moment: Moment { Moment(instant: now, wallMilliseconds: 0) }

  var known: [KnownMember] {
    nodes.map { KnownMember(node: $0.id, attributes: TestNodes.attributes($0.id)) }
  }

  // MARK: Test actions

  /// Starts and connects all nodes, and lets their views converge.
  mutating func boot(for duration: TimeSpan = .seconds(6)) {
    for index in nodes.indices { step(index, .setMembers(known)) }
    for left in nodes.indices {
      for right in nodes.indices where right > left { connect(left, right) }
    }
    run(for: duration)
  }

  mutating func connect(_ left: Int, _ right: Int) {
    guard nodes[left].isRunning, nodes[right].isRunning else { return }
    connected.insert(left * 1_000 + right)
    connected.insert(right * 1_000 + left)
    step(left, .connected(nodes[right].id))
    step(right, .connected(nodes[left].id))
  }

  mutating func disconnect(_ left: Int, _ right: Int) {
    guard connected.contains(left * 1_000 + right) else { return }
    connected.remove(left * 1_000 + right)
    connected.remove(right * 1_000 + left)
    step(left, .disconnected(nodes[right].id))
    step(right, .disconnected(nodes[left].id))
  }

  /// Stops a process without notifying its peers.
  mutating func kill(_ index: Int) {
    nodes[index].isRunning = false
    nodes[index].generation += 1
  }

  /// Restarts a process from its persisted state, with new connections.
  mutating func restart(_ index: Int) {
    nodes[index].isRunning = true
    nodes[index].generation += 1
    nodes[index].backlog.removeAll()
    nodes[index].core = TestCluster.core(
      nodes[index].id, persisted: nodes[index].persisted, limits, seed,
      generation: nodes[index].generation)
    for other in nodes.indices where other != index { disconnect(index, other) }
    step(index, .setMembers(known))
    for other in nodes.indices where other != index { connect(index, other) }
  }

  mutating func pause(_ index: Int, for duration: TimeSpan) {
    nodes[index].pausedUntil = now + duration
    let wake = ScheduledAction.wake(node: index, due: .origin, generation: nodes[index].generation)
    queue.push(now + duration, wake)
  }

  mutating func run(for duration: TimeSpan) {
    run(until: now + duration) { _ in false }
  }

  /// Runs until the predicate is true and returns that time, or `nil` if `end` is reached first.
  @discardableResult
  mutating func run(until end: Instant, or predicate: (TestCluster) -> Bool) -> Instant? {
    isChanged = true
    var stepsAtInstant = 0
    while let next = queue.first, next <= end {
      guard let (at, action) = queue.pop() else { break }
      stepsAtInstant = at > now ? 0 : stepsAtInstant + 1
      guard stepsAtInstant < 50_000 else {
        violations.append("time stands still at \(at.nanoseconds) ns")
        break
      }
      now = max(now, at)
      switch action {
      case .event(let event, let node, let generation):
        guard nodes[node].isRunning, nodes[node].generation == generation else { continue }
        if nodes[node].pausedUntil > now {
          if nodes[node].backlog.count < 2_000 { nodes[node].backlog.append((event, generation)) }
          continue
        }
        step(node, event)
      case .wake(let node, let due, let generation):
        guard nodes[node].isRunning, nodes[node].generation == generation,
          nodes[node].pausedUntil <= now
        else { continue }
        let backlog = nodes[node].backlog
        nodes[node].backlog.removeAll()
        for (event, generation) in backlog where generation == nodes[node].generation {
          step(node, event)
        }
        guard due == .origin || nodes[node].core.nextDeadline == due else { continue }
        nodes[node].wakeups += 1
        step(node, .deadline)
      }
      if isChanged {
        isChanged = false
        if predicate(self) { return now }
      }
    }
    now = end
    return nil
  }

  // MARK: Steps

  mutating func step(_ index: Int, _ event: MembershipEvent) {
    guard nodes[index].isRunning else { return }
    let before = isChecking ? nodes[index].core.members : []
    effects.removeAll()
    nodes[index].core.handle(event, at: moment, into: &effects)
    for change in effects.changes { nodes[index].changes.append((now, change)) }
    if !effects.changes.isEmpty { isChanged = true }
    if let incarnation = effects.persistIncarnation {
      let generation = nodes[index].generation
      nodes[index].persisted = max(nodes[index].persisted, incarnation)
      let after = TimeSpan.microseconds(random.next(in: 300...5_000))
      queue.push(
        now + after, .event(.incarnationPersisted(incarnation), node: index, generation: generation)
      )
    }
    for send in effects.sends { transmit(send, from: index) }
    if let due = nodes[index].core.nextDeadline {
      queue.push(max(due, now), .wake(node: index, due: due, generation: nodes[index].generation))
    }
    if isChecking { check(index, before) }
  }

  private mutating func check(_ index: Int, _ before: [Member]) {
    let core = nodes[index].core
    if let broken = core.brokenInvariant { violations.append("\(index): \(broken)") }
    for old in before {
      guard let new = core.member(old.node) else { continue }
      if (new.incarnation, new.state.rawValue) < (old.incarnation, old.state.rawValue)
        && old.node != nodes[index].id
      {
        violations.append("M2: \(index) lowers \(old) to \(new)")
      }
      if old.state == .removed && new.state != .removed { violations.append("M3: \(index)") }
    }
  }

  private mutating func transmit(_ send: MembershipEffects.Send, from index: Int) {
    guard let target = TestNodes.number(of: send.node), target < nodes.count else { return }
    guard connected.contains(index * 1_000 + target) else { return }
    let latency = TimeSpan.microseconds(random.next(in: network.latency))
    var arrival = now + latency
    switch send.channel {
    case .datagram:
      datagrams += 1
      if isChecking { largestDatagram = max(largestDatagram, send.message.encoded.count) }
      if random.chance(network.loss) { return }
    case .reliable:
      if network.retransmission > 0 {
        arrival = arrival + .microseconds(random.next(in: 0...(network.retransmission * 1_000)))
      }
      let pair = index * 1_000 + target
      arrival = max(arrival, lastReliable[pair] ?? .origin)
      lastReliable[pair] = arrival
    }
    guard nodes[index].partition == nodes[target].partition else { return }
    queue.push(
      arrival,
      .event(
        .received(send.message, from: nodes[index].id, over: send.channel), node: target,
        generation: nodes[target].generation))
  }

  // MARK: Test queries

  /// Returns the state of `member` in the view of `observer`.
  func state(of member: Int, at observer: Int) -> MemberState? {
    nodes[observer].core.member(nodes[member].id)?.state
  }

  /// Whether all other running nodes see `member` in `state`.
  func allSee(_ state: MemberState, of member: Int) -> Bool {
    nodes.indices.allSatisfy { observer in
      observer == member || !nodes[observer].isRunning
        || self.state(of: member, at: observer) == state
    }
  }

  /// Whether all running nodes see exactly the running ones, alive.
  var isConverged: Bool {
    let running = nodes.filter(\.isRunning).map(\.id).sorted()
    return nodes.allSatisfy { node in
      !node.isRunning
        || node.core.members.filter { $0.state == .alive }.map(\.node) == running
    }
  }

  /// Describes each time since `start` that a node declared a member down, except for the
  /// `excluded` members.
  func downReports(since start: Instant, except excluded: Set<Int> = []) -> [String] {
    var found: [String] = []
    for (index, node) in nodes.enumerated() {
      for (at, change) in node.changes where at >= start && change.new == .down {
        guard let member = TestNodes.number(of: change.node), !excluded.contains(member) else {
          continue
        }
        let after = at.since(start).nanoseconds / 1_000_000
        found.append("\(index) called \(member) down after \(after) ms")
      }
    }
    return found
  }
}

/// The identities and attributes of test nodes.
enum TestNodes {
  static func node(_ number: UInt64) -> NodeID {
    // Spread over the key space, so that the order of nodes is not that of their numbers.
    let mixed = (number &+ 1) &* 0x9e37_79b9_7f4a_7c15
    return NodeID(key: Digest(words: mixed, 0, 0, number))
  }

  static func number(of node: NodeID) -> Int? { Int(exactly: node.key.words.3) }

  static func attributes(_ node: NodeID, zone: String = "a") -> MemberAttributes {
    guard
      let attributes = MemberAttributes(
        address: "10.0.0.\(node.key.words.3):7000", apiAddress: "http://10.0.0.1:8000",
        region: "eu", zone: zone, role: .voter, protocolVersion: 1)
    else { preconditionFailure("the texts are short") }
    return attributes
  }
}

/// A binary heap of scheduled actions, with ties broken in insertion order.
private struct EventQueue {
  private var items: [(at: Instant, order: UInt64, action: TestCluster.ScheduledAction)] = []
  private var next: UInt64 = 0

  var first: Instant? { items.first?.at }

  private func isEarlier(_ left: Int, _ right: Int) -> Bool {
    items[left].at != items[right].at
      ? items[left].at < items[right].at : items[left].order < items[right].order
  }

  mutating func push(_ at: Instant, _ action: TestCluster.ScheduledAction) {
    items.append((at, next, action))
    next += 1
    var child = items.count - 1
    while child > 0 {
      let parent = (child - 1) / 2
      guard isEarlier(child, parent) else { break }
      items.swapAt(child, parent)
      child = parent
    }
  }

  mutating func pop() -> (Instant, TestCluster.ScheduledAction)? {
    guard !items.isEmpty else { return nil }
    items.swapAt(0, items.count - 1)
    let last = items.removeLast()
    var parent = 0
    while true {
      var smallest = parent
      for child in [2 * parent + 1, 2 * parent + 2]
      where child < items.count && isEarlier(child, smallest) { smallest = child }
      if smallest == parent { break }
      items.swapAt(parent, smallest)
      parent = smallest
    }
    return (last.at, last.action)
  }
}
