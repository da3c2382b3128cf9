internal import SwarmBackend
internal import AgentService
internal import ControlCore
internal import ControlService
internal import ControlStorage
internal import CoreKit
internal import MembershipCore
internal import NodeCore
internal import Platform
internal import Primitives
internal import QUICTransport
internal import RaftCore
internal import Reactor
internal import Records
internal import ServiceKit
internal import SwarmRuntime
internal import Telemetry
internal import Wire

/// The control plane: its messages, its disk, its requests.
extension NodeHost {
  // MARK: Requests

  /// Hands a command or a query to the control plane; `completion` is called once, later.
  func request(
    _ make: (ControlRequestID) -> ControlPlaneEvent,
    completion: @escaping (ControlReply) -> Void
  ) {
    guard fatal == nil else {
      loop.schedule(at: loop.now()) { completion(.overloaded) }
      return
    }
    let wait = main.begin(.control, late: .unknown, completion: completion)
    step(.control(make(ControlRequestID(wait.number))))
  }

  var settings: ControlSettings { ask { $0.control.state.settings } }

  var commandRules: UInt16 { ask { $0.control.usableVersion } }
  var controlRevision: UInt64 { ask { $0.control.state.revision } }

  // MARK: What the machine asks for

  func carryOut(_ effects: ControlPlaneEffects) {
    if let write = effects.write {
      controlWritesHeld.append(write)
      handControlWrites()
    }
    for send in effects.sends { self.send(send) }
    for disconnect in effects.disconnects { links.drop(disconnect.peer, disconnect.reason) }
    for outdated in effects.outdated { links.drop(outdated.peer, knowing: outdated.rules) }
    if let wanted = effects.snapshotWanted { encode(wanted) }
    for (request, reply) in effects.replies {
      waits.end(WaitID(request.value), with: reply)
    }
    for notice in effects.notices where fatal == nil { hear(notice) }
  }

  private func send(_ send: ControlPlaneEffects.Send) {
    let bytes = send.message.encoded
    // A message that finds no room is lost, as on any network: every part of the control plane
    // says again what matters.
    if send.isDatagram, bytes.count <= ControlMessage.datagramBytesMax {
      links.send(datagram: bytes, to: send.peer)
    } else {
      links.send(bytes, on: .consensus, to: send.peer)
    }
  }

  /// Hands over the steps that storage has room for; a full queue ends in a durable step, which
  /// calls again.
  private func handControlWrites() {
    while let write = controlWritesHeld.first {
      switch controlStorage.submit(write) {
      case .accepted: controlWritesHeld.removeFirst()
      case .busy: return
      case .stopped: return fail("Raft storage has stopped")
      }
    }
  }

  /// Takes note that every step up to `sequence` is on the disk.
  func markControlDurable(through sequence: UInt64) {
    handControlWrites()
    step(.control(.persisted(through: sequence)))
  }

  /// Encodes a state and writes its file on a thread of its own: both take long, and happen seldom.
  private func encode(_ wanted: ControlPlaneEffects.SnapshotWanted) {
    let handle = loop.handle
    let host = LoopBound(self)
    let storage = controlStorage
    let former = encoder
    encoder = WorkerThread(isBackground: true) {
      former?.join()
      let snapshot = wanted.snapshot
      storage.prepare(snapshot)
      _ = handle.post { _ in host.value?.step(.control(.snapshotEncoded(snapshot))) }
    }
  }

  private func hear(_ notice: ControlPlaneNotice) {
    switch notice {
    case .raft(let notice): hear(notice)
    case .eventsAdded:
      for swarm in fleet.hosted { swarm.controlObserver?.eventsAdded() }
    case .restored:
      for swarm in fleet.hosted { swarm.controlObserver?.restored() }
    // Who waits looks at the state at the end of the turn.
    case .lockWaitEnded: break
    case .membersSet(let members, let revision):
      for swarm in swarms { swarm.feedObserver?.membersChanged(members, at: revision) }
      // Readiness under the former members must not be reported once more.
      fleet.main.lookedAt = nil
      links.followMembers()
    case .member(let change):
      logger.log(
        .info, "member state changed",
        ["node": change.node.key.short, "was": "\(change.old)", "is": "\(change.new)"])
    case .linkBroken(let link):
      links.transport.relay(link.node.key, through: link.relays.map(\.key))
    case .coordination(let notice):
      logger.log(.info, "coordination changed", ["news": "\(notice)"])
    case .unusable(let reason):
      fail(reason)
    }
  }

  private func hear(_ notice: RaftNotice) {
    switch notice {
    case .role(let role, let term):
      logger.log(.info, "Raft role changed", ["role": "\(role)", "term": "\(term)"])
    case .leader(let leader, let term):
      ledSince = leader == nil ? nil : moment.instant
      let member = leader.flatMap(core.control.node)
      fleet.main.history.record(leader: member, term: term, at: moment.instant)
      let name = member?.key.short ?? "none"
      logger.log(.info, "Raft leader changed", ["leader": name, "term": "\(term)"])
    case .breach(let breach, let from):
      controlBreaches += 1
      logger.log(
        .warning, "a peer violated the Raft protocol", ["member": "\(from)", "breach": "\(breach)"])
    case .stalled(let nanoseconds):
      logger.log(
        .debug, "this process was not scheduled", ["milliseconds": "\(nanoseconds / 1_000_000)"])
    case .configuration, .configurationCommitted:
      // A removed member is dialled for as long as the Raft configuration has it.
      links.followMembers()
      fallthrough
    case .leaderForgotten, .quorumLost, .snapshotInstalled, .snapshotOffered, .transferAborted,
      .transferred:
      logger.log(.info, "Raft event", ["news": "\(notice)"])
    }
  }

  // MARK: What comes from peers

  /// Decodes and validates a frame or datagram of the control plane.
  func receiveControl(_ bytes: [UInt8], from peer: PeerIndex, isDatagram: Bool) {
    do throws(WireError) {
      guard bytes.count <= ControlMessage.bytesMax else { throw .overLimit }
      let message = try ControlMessage(decoding: bytes)
      step(.control(.received(message, from: peer, isDatagram: isDatagram)))
    } catch {
      // A datagram may be late, from an earlier version of the peer: it proves nothing.
      links.refuseMessage(from: peer, "\(error)", isProof: !isDatagram)
    }
  }

  // MARK: The end

  /// Whether the node leads nobody: the office is handed over, or there is nobody to hand it to.
  var hasLeft: Bool {
    let raft = core.control.raft
    return !raft.isLeader || !raft.configuration.voters.contains { $0 != raft.id }
  }

  /// Closes the control log's storage; what waits is written.
  func closeControl() throws {
    encoder?.join()
    try controlStorage.close()
  }
}
