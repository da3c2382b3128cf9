import CoreKit
import Primitives
import RaftCore
import Records

/// Network and disk latencies, in nanoseconds, and fault rates.
struct FaultProfile {
  var delay: ClosedRange<UInt64> = 100_000...900_000
  var loss = Ratio.zero
  var duplication = Ratio.zero
  var sync: ClosedRange<UInt64> = 200_000...2_000_000
  /// The probability that the end of a loop iteration is delayed.
  var longTurns = Ratio(1, in: 4)

  static let reliable = FaultProfile()
  static let unreliable = FaultProfile(
    delay: 100_000...9_000_000, loss: Ratio(1, in: 20), duplication: Ratio(1, in: 30),
    sync: 200_000...25_000_000)
}

/// A simulated node: a Raft member with its disk and state machine.
struct Machine {
  let number: Int
  var raft: Raft?
  var disk: Disk
  var effects = RaftEffects()
  /// The number of starts. Events from an earlier start are discarded.
  var startCount = 0
  var isTurnOpen = false
  var wakeTime: UInt64 = .max
  var pausedUntil: UInt64 = 0
  var state: UInt64 = 0
  var applied: UInt64 = 0
  var bootstrap: RaftConfiguration?

  mutating func handle(_ event: RaftEvent, at moment: Moment) {
    raft?.handle(event, at: moment, into: &effects)
  }
}

/// A Raft cluster in virtual time, deterministic for a given seed.
final class SimulatedCluster {
  enum Event {
    case deliver(RaftMessage, to: Int, from: Int, start: Int)
    case synced(Int, sequence: UInt64, start: Int)
    case endTurn(Int, start: Int)
    case wake(Int)
  }

  var machines: [Machine] = []
  var faults = FaultProfile.reliable
  var checker = SafetyChecker()
  var random: Xoshiro256
  var settings: (_ number: Int, _ start: Int) -> RaftSettings
  private(set) var now: UInt64 = 1_000_000
  private var queue = EventQueue<Event>()
  /// Directed links that drop all messages.
  private var blockedLinks: Set<[Int]> = []
  /// The arrival time of the last message on each directed link's ordered stream.
  private var lastStreamArrival: [[Int]: UInt64] = [:]
  private var nextTicket: UInt64 = 1
  /// The cluster's highest commit index at the start of each read.
  private var commitAtReadStart: [UInt64: UInt64] = [:]
  var outcomes: [UInt64: RaftOutcome] = [:]
  private(set) var notices: [(machine: Int, notice: RaftNotice)] = []
  private(set) var steps = 0
  /// Padding bytes added to each snapshot.
  var snapshotPadding = 0
  /// A hook that modifies or drops messages before they are sent.
  var tamper: ((RaftMessage) -> RaftMessage?)?

  init(
    seed: UInt64, count: Int, voters: Int? = nil, disks: [ControlRecovery] = [],
    settings change: @escaping (inout RaftSettings) -> Void = { _ in }
  ) {
    random = Xoshiro256(seed: seed, purpose: "world")
    settings = { number, start in
      var settings = RaftSettings(seed: seed &* 31 &+ UInt64(number + 100 * start))
      change(&settings)
      return settings
    }
    let initialVoters = Array(0..<(voters ?? count))
    let genesis = Fixture.configuration(voters: initialVoters)
    for number in 0..<count {
      let disk = number < disks.count ? Disk(disks[number]) : Disk()
      machines.append(Machine(number: number, disk: disk))
      machines[number].bootstrap = initialVoters.contains(number) ? genesis : nil
      start(number)
    }
  }

  // MARK: Operations and faults

  func start(_ number: Int) {
    precondition(machines[number].raft == nil, "machine \(number) runs already")
    machines[number].startCount += 1
    machines[number].effects.removeAll()
    machines[number].isTurnOpen = false
    machines[number].state = 0
    machines[number].applied = 0
    do {
      machines[number].raft = try Raft(
        node: Fixture.node(number), settings: settings(number, machines[number].startCount),
        recovery: machines[number].disk.recovery, bootstrap: machines[number].bootstrap)
    } catch {
      checker.fail("machine \(number) does not come back: \(error)")
      return
    }
    for other in machines.indices where other != number && machines[other].raft != nil {
      inject(other, .connected(Fixture.id(number)))
    }
    scheduleTurnEnd(number)
  }

  func crash(_ number: Int) {
    guard machines[number].raft != nil else { return }
    machines[number].raft = nil
    let pending = machines[number].disk.pendingCount
    machines[number].disk.crash(survivors: random.next(below: pending + 1))
    for other in machines.indices where other != number {
      lastStreamArrival[[number, other]] = nil
    }
    for other in machines.indices where other != number && machines[other].raft != nil {
      inject(other, .disconnected(Fixture.id(number)))
    }
  }

  /// Delivers a local event, as from the operating system or an operator.
  func inject(_ number: Int, _ event: RaftEvent) {
    guard machines[number].raft != nil else { return }
    step(number, event)
    scheduleTurnEnd(number)
  }

  func pause(_ number: Int, milliseconds: UInt64) {
    machines[number].pausedUntil = now + milliseconds * 1_000_000
  }

  func blockLink(from: Int, to: Int) { blockedLinks.insert([from, to]) }

  /// Blocks all links except the given bidirectional ones.
  func connect(only links: [(Int, Int)]) {
    blockedLinks.removeAll()
    for from in machines.indices {
      for to in machines.indices where from != to {
        if !links.contains(where: { $0 == (from, to) || $0 == (to, from) }) {
          blockedLinks.insert([from, to])
        }
      }
    }
  }

  /// Blocks both directions between machines that share no group.
  func partition(_ groups: [[Int]]) {
    blockedLinks.removeAll()
    for from in machines.indices {
      for to in machines.indices where from != to {
        if !groups.contains(where: { $0.contains(from) && $0.contains(to) }) {
          blockedLinks.insert([from, to])
        }
      }
    }
  }

  func heal() {
    let before = blockedLinks
    blockedLinks.removeAll()
    for pair in before.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
      inject(pair[0], .connected(Fixture.id(pair[1])))
    }
  }

  @discardableResult func propose(_ number: Int, _ text: String) -> UInt64 {
    defer { nextTicket += 1 }
    inject(number, .propose(Array(text.utf8), requestID: nextTicket))
    return nextTicket
  }

  @discardableResult func read(_ number: Int) -> UInt64 {
    defer { nextTicket += 1 }
    commitAtReadStart[nextTicket] = checker.commit
    inject(number, .read(requestID: nextTicket))
    return nextTicket
  }

  @discardableResult func change(_ number: Int, _ change: RaftChange) -> UInt64 {
    defer { nextTicket += 1 }
    inject(number, .changeConfiguration(change, requestID: nextTicket))
    return nextTicket
  }

  // MARK: Time

  func run(milliseconds: UInt64) {
    let end = now + milliseconds * 1_000_000
    while let next = queue.first, next <= end { runNextEvent() }
    now = end
  }

  /// Runs until the condition holds; returns false on timeout.
  func run(
    atMost milliseconds: UInt64, until condition: () -> Bool
  ) -> Bool {
    let end = now + milliseconds * 1_000_000
    while !condition() {
      guard let next = queue.first, next <= end else {
        now = end
        return condition()
      }
      runNextEvent()
    }
    return true
  }

  private func runNextEvent() {
    guard let (time, event) = queue.pop() else { return }
    now = max(now, time)
    let number: Int
    switch event {
    case .deliver(_, let to, _, _): number = to
    case .synced(let machine, _, _), .endTurn(let machine, _), .wake(let machine):
      number = machine
    }
    if machines[number].pausedUntil > now {
      queue.push(event, at: machines[number].pausedUntil)
      return
    }
    switch event {
    case .deliver(let message, let to, let from, let start):
      let isOrdered = !message.prefersDatagram
      guard machines[to].raft != nil, !blockedLinks.contains([from, to]),
        !isOrdered || machines[to].startCount == start
      else { return }
      step(to, .received(message))
      scheduleTurnEnd(to)
    case .synced(let machine, let sequence, let start):
      guard machines[machine].startCount == start, machines[machine].raft != nil else { return }
      machines[machine].disk.sync(through: sequence)
      step(machine, .persisted(through: sequence))
      scheduleTurnEnd(machine)
    case .endTurn(let machine, let start):
      guard machines[machine].startCount == start, machines[machine].raft != nil else { return }
      endTurn(machine)
    case .wake(let machine):
      guard let due = machines[machine].raft?.nextDeadline else { return }
      machines[machine].wakeTime = .max
      if due.nanoseconds <= now { step(machine, .deadline) }
      scheduleTurnEnd(machine)
    }
  }

  private func step(_ number: Int, _ event: RaftEvent) {
    steps += 1
    let moment = Fixture.moment(instant: Instant(nanoseconds: now))
    machines[number].handle(event, at: moment)
    if let broken = machines[number].raft?.brokenInvariant {
      checker.fail("machine \(number) at \(now / 1_000_000) ms: \(broken)")
    }
  }

  /// Ends the machine's loop iteration now or after a short delay.
  private func scheduleTurnEnd(_ number: Int) {
    if machines[number].isTurnOpen { return }
    if random.chance(faults.longTurns) {
      machines[number].isTurnOpen = true
      queue.push(
        .endTurn(number, start: machines[number].startCount),
        at: now + random.next(in: 0...500_000))
    } else {
      endTurn(number)
    }
  }

  private func endTurn(_ number: Int) {
    machines[number].isTurnOpen = false
    step(number, .turnEnded)
    performEffects(number)
    scheduleWake(number)
  }

  private func scheduleWake(_ number: Int) {
    guard let due = machines[number].raft?.nextDeadline else { return }
    let time = max(due.nanoseconds, now)
    // An earlier wakeup is pending and will schedule the next one.
    if machines[number].wakeTime <= time, machines[number].wakeTime > now { return }
    machines[number].wakeTime = time
    queue.push(.wake(number), at: time)
  }

  // MARK: Effects

  private func performEffects(_ number: Int) {
    guard let raft = machines[number].raft else { return }
    let effects = machines[number].effects
    machines[number].effects.removeAll()
    for notice in effects.notices { notices.append((number, notice)) }
    if raft.isLeader { checker.checkLeader(raft) }
    if let write = effects.write {
      checker.checkWrite(write.entries, of: raft)
      machines[number].disk.begin(write)
      queue.push(
        .synced(number, sequence: write.sequence, start: machines[number].startCount),
        at: now + random.next(in: faults.sync))
    }
    apply(effects, number, raft)
    for message in effects.sends {
      checker.checkVote(message)
      transmit(message, from: number)
    }
    if let wanted = effects.snapshotRequest {
      if wanted.index != machines[number].applied {
        checker.fail("a snapshot of \(wanted.index) at \(machines[number].applied)")
      }
      let words = [machines[number].applied, machines[number].state]
      var bytes = words.flatMap { word in
        (0..<8).map { UInt8(truncatingIfNeeded: word >> ($0 * 8)) }
      }
      bytes += Array(repeating: UInt8(truncatingIfNeeded: wanted.index), count: snapshotPadding)
      inject(number, .snapshotTaken(wanted.snapshot(of: bytes)))
    }
  }

  private func apply(_ effects: RaftEffects, _ number: Int, _ raft: Raft) {
    if let restored = effects.restored {
      let bytes = restored.bytes
      func word(_ wordIndex: Int) -> UInt64 {
        (0..<8).reduce(0) { $0 | UInt64(bytes[wordIndex * 8 + $1]) << ($1 * 8) }
      }
      machines[number].applied = word(0)
      machines[number].state = word(1)
      checker.checkRestore(restored.metadata.index, word(1))
      if word(0) != restored.metadata.index { checker.fail("a snapshot of another index") }
    }
    for entry in effects.committed {
      if entry.index != machines[number].applied + 1 {
        checker.fail("machine \(number) applies \(entry.index) after \(machines[number].applied)")
      }
      machines[number].applied = entry.index
      machines[number].state = checker.commit(
        entry, on: machines[number].state, inTerm: raft.term)
    }
    if raft.isLeader, let last = effects.committed.last { checkDurability(last, raft) }
    for response in effects.responses {
      outcomes[response.requestID] = response.outcome
      if case .readable(let index) = response.outcome,
        let floor = commitAtReadStart[response.requestID]
      {
        if index < floor { checker.fail("a read at \(index) after \(floor) was committed") }
        if machines[number].applied < index { checker.fail("a read before its index is applied") }
      }
    }
  }

  /// Checks that an entry that a leader commits is already durable on a quorum.
  private func checkDurability(_ entry: RaftEntry, _ raft: Raft) {
    let configuration = raft.configuration
    let replicas = machines.filter { $0.disk.holds(entry.index, term: entry.term) }
      .map { Fixture.id($0.number) }
    // A final configuration appended in this iteration was not in effect when the quorum was
    // counted.
    let earlier = raft.committedConfiguration
    if !configuration.isQuorum({ replicas.contains($0) })
      && !earlier.isQuorum({ replicas.contains($0) })
    {
      checker.fail("\(entry.index) is committed on \(replicas.count) disks")
    }
  }

  private func transmit(_ message: RaftMessage, from: Int) {
    guard let message = tamper.map({ $0(message) }) ?? message,
      let to = machines.firstIndex(where: { Fixture.id($0.number) == message.to })
    else { return }
    let isDatagram = message.prefersDatagram
    if blockedLinks.contains([from, to]) || machines[to].raft == nil { return }
    if isDatagram, random.chance(faults.loss) { return }
    var time = now + random.next(in: faults.delay)
    if !isDatagram {
      time = max(time, (lastStreamArrival[[from, to]] ?? 0) + 1)
      lastStreamArrival[[from, to]] = time
    }
    let event = Event.deliver(message, to: to, from: from, start: machines[to].startCount)
    queue.push(event, at: time)
    if isDatagram, random.chance(faults.duplication) {
      queue.push(event, at: time + random.next(in: faults.delay) * 4)
    }
  }

  // MARK: Queries

  /// The running leader of the latest term.
  var leader: Int? {
    machines.filter { $0.raft?.isLeader == true }
      .max { ($0.raft?.term ?? 0) < ($1.raft?.term ?? 0) }?.number
  }

  /// Returns whether the commit index exceeds `floor` and the given machines have applied up to it.
  func isConverged(_ numbers: [Int], beyond floor: UInt64 = 0) -> Bool {
    checker.commit > floor
      && numbers.allSatisfy { machines[$0].raft != nil && machines[$0].applied == checker.commit }
  }
}
