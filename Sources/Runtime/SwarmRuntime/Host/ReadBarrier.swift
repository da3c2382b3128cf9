internal import Configuration
internal import GossipCore
internal import NodeCore
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import ServiceKit
internal import Wire

/// The driver of `ReadRounds`: it carries the requests and reports, and holds the waiting reads.
///
/// A request has the voters that its sender knows. A report is the text of a `SwarmPosition`, after
/// a question mark if the peer is incomplete.
final class ReadBarrier {
  private static let incompleteMark = UInt8(ascii: "?")

  private unowned let swarm: SwarmHost
  private var rounds: ReadRounds
  private var requests: [RequestID: (peer: NodeID, report: ReadRounds.Report?)] = [:]
  /// Whether a report is ahead of this node's disk.
  private var isBehind = false
  /// Whether the waiting reads have no majority to wait for.
  private var isCutOff = false
  /// The time for which `tick` is scheduled.
  private var tickAt: Instant?

  init(of swarm: SwarmHost) {
    self.swarm = swarm
    rounds = ReadRounds(at: swarm.configuration.node)
  }

  func isCurrent(since start: Instant) -> Bool {
    updateVoters()
    return rounds.isCurrent(since: start)
  }

  /// Completes with whether the node is current since `start`, and has also caught up with each of
  /// `hosts` that responds.
  func catchUp(
    since start: Instant, until deadline: Instant, with hosts: [NodeID] = [],
    completion: @escaping (Bool) -> Void
  ) {
    rounds.request(since: start, until: deadline, of: hosts)
    isCutOff = false
    // The reads of this loop iteration share the requests.
    scheduleTick(after: TimeSpan(nanoseconds: 1))
    swarm.waits.begin(.position, until: deadline) { [self] () -> Bool? in
      guard rounds.isCurrent(since: start) else { return isCutOff ? false : nil }
      return rounds.hasCaughtUp(with: hosts, since: start, at: swarm.now) ? true : nil
    } completion: {
      completion($0 ?? false)
    }
  }

  /// Responds to a peer's request.
  func serve(_ body: [UInt8], _ id: RequestID) throws(WireError) {
    updateVoters()
    let known = body.isEmpty ? nil : try VotersVersion(decoding: body)
    var position = swarm.durablePosition
    position.height = swarm.finality.executed.height
    let report = rounds.report(position, toPeerKnowing: known, at: swarm.now)
    if rounds.isWanted(at: swarm.now) { scheduleTick(after: TimeSpan(nanoseconds: 1)) }
    guard let report else { return swarm.links.cancel(id) }
    let mark = report.isComplete ? [] : [Self.incompleteMark]
    swarm.links.respond(id, mark + report.position.description.utf8)
  }

  /// Stores a response frame. Returns false if the request is not this barrier's.
  func receive(_ frame: [UInt8], _ id: RequestID) -> Bool {
    guard requests[id] != nil else { return false }
    let isComplete = frame.first != Self.incompleteMark
    let text = String(decoding: frame.dropFirst(isComplete ? 0 : 1), as: UTF8.self)
    guard var position = SwarmPosition(text) else { return true }
    // Every read would wait in vain for a ledger that is stuck.
    if position.height > swarm.finality.executed.height, swarm.finalityBlocker != nil {
      position.height = 0
    }
    requests[id]?.report = ReadRounds.Report(position, isComplete: isComplete)
    return true
  }

  /// Ends a request. Returns false if it is not this barrier's.
  func end(_ id: RequestID) -> Bool {
    guard let (peer, report) = requests.removeValue(forKey: id) else { return false }
    rounds.receive(report, from: peer, at: swarm.now)
    advance()
    return true
  }

  /// Compares the reports again, after bundles have become durable or blocks were executed.
  func recordProgress() {
    if isBehind { advance() }
  }

  private func updateVoters() {
    guard swarm.withMachine({ $0.cluster.voters }) != rounds.version else { return }
    let cluster = swarm.withMachine { $0.cluster }
    rounds.setVoters(cluster.voterSets, cluster.voters, at: swarm.now)
  }

  private func advance() {
    updateVoters()
    isBehind = rounds.advance(at: swarm.now, covers: swarm.covers)
    if isBehind { swarm.step(.syncAwaited) }
    if rounds.isWanted(at: swarm.now) { scheduleTick(after: TimeSpan(nanoseconds: 1)) }
    // The waiting reads are polled at the end of the iteration.
    swarm.loop.requestTurnEnd()
  }

  private func scheduleTick(after delay: TimeSpan) {
    let time = swarm.now + delay
    if let tickAt, tickAt <= time { return }
    tickAt = time
    swarm.loop.schedule(at: time.nanoseconds) { [weak swarm, weak self] in
      guard swarm != nil, let self, tickAt == time else { return }
      tickAt = nil
      tick()
    }
  }

  /// Sends the requests that are due, and applies the timeouts.
  private func tick() {
    swarm.loop.requestTurnEnd()
    isCutOff = swarm.barrier !== self || !swarm.isRunning || !swarm.hasQuorum
    guard swarm.barrier === self, swarm.isRunning else { return }
    updateVoters()
    let now = swarm.now
    isBehind = rounds.advance(at: now, covers: swarm.covers)
    for peer in rounds.takeRequests(at: now) { send(to: peer) }
    if rounds.isWanted(at: now) { scheduleTick(after: ReadRounds.retryDelay) }
  }

  private func send(to peer: NodeID) {
    let frame = [RequestKind.position.rawValue] + (rounds.version?.encoded ?? [])
    guard let id = swarm.links.request(frame, ofMember: peer, ifSilent: .wait) else {
      return rounds.receive(nil, from: peer, at: swarm.now)
    }
    requests[id] = (peer, nil)
    swarm.counters.positionRequests += 1
  }
}
