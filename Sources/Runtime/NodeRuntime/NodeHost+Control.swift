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

/// The control plane's messages, storage and requests.
extension NodeHost {
  // MARK: Requests

  /// Submits a command or a query to the control plane; `completion` is called once, later.
  func request(
    _ make: (ControlRequestID) -> ControlPlaneEvent,
    completion: @escaping (ControlReply) -> Void
  ) {
    guard fatal == nil else {
      loop.schedule(at: loop.now()) { completion(.overloaded) }
      return
    }
    let wait = main.begin(.control, onTimeout: .unknown, completion: completion)
    step(.control(make(ControlRequestID(wait.number))))
  }

  var settings: ControlSettings { withMachine { $0.control.state.settings } }

  var commandVersion: UInt16 { withMachine { $0.control.usableVersion } }
  /// Whether the control state accepts commands other than those for membership and the version.
  var acceptsCommands: Bool { commandVersion >= ProtocolVersion.floor }
  var controlRevision: UInt64 { withMachine { $0.control.state.revision } }

  // MARK: Effects

  func perform(_ effects: ControlPlaneEffects) {
    if let write = effects.write {
      pendingControlWrites.append(write)
      submitControlWrites()
    }
    for send in effects.sends { self.send(send) }
    for disconnect in effects.disconnects { links.drop(disconnect.peer, disconnect.reason) }
    for outdated in effects.outdated { links.drop(outdated.peer, withVersion: outdated.version) }
    if let snapshotRequest = effects.snapshotJob { encode(snapshotRequest) }
    for (request, reply) in effects.replies {
      waits.end(WaitID(request.value), with: reply)
    }
    for notice in effects.notices where fatal == nil { handleNotice(notice) }
    wakeInboxes()
  }

  /// Wakes the claims of the swarms that have a message ready. The queue emits no notices.
  private func wakeInboxes() {
    guard inboxRevision != controlRevision else { return }
    inboxRevision = controlRevision
    for tenant in fleet.tenants where tenant.swarm.waits.isAwaited(.inbox) {
      let number = tenant.record.number
      let ready = withMachine {
        $0.control.state.queue.ready(for: number, PeeringKind.allCases, limit: 1)
      }
      if !ready.isEmpty { tenant.swarm.waits.wake(.inbox) }
    }
  }

  private func send(_ send: ControlPlaneEffects.Send) {
    let bytes = send.message.encoded
    // A full channel drops the message, as any network may; the control plane retransmits what it
    // needs.
    if send.isDatagram, bytes.count <= ControlMessage.datagramBytesMax {
      links.send(datagram: bytes, to: send.peer)
    } else {
      links.send(bytes, on: .consensus, to: send.peer)
    }
  }

  /// Submits writes until the storage queue is full. The next durable write calls this again.
  private func submitControlWrites() {
    while let write = pendingControlWrites.first {
      switch controlStorage.submit(write) {
      case .accepted: pendingControlWrites.removeFirst()
      case .busy: return
      case .stopped: return fail("Raft storage has stopped")
      }
    }
  }

  /// Records that all writes through `sequence` are durable.
  func markControlDurable(through sequence: UInt64) {
    submitControlWrites()
    step(.control(.persisted(through: sequence)))
  }

  /// Encodes a snapshot and writes its file on a new thread; both are slow and rare.
  private func encode(_ snapshotRequest: ControlPlaneEffects.SnapshotJob) {
    let handle = loop.handle
    let host = LoopBound(self)
    let storage = controlStorage
    let previous = encoder
    encoder = WorkerThread(isBackground: true) {
      previous?.join()
      let snapshot = snapshotRequest.snapshot
      storage.prepare(snapshot)
      _ = handle.post { _ in host.value?.step(.control(.snapshotEncoded(snapshot))) }
    }
  }

  private func handleNotice(_ notice: ControlPlaneNotice) {
    switch notice {
    case .raft(let notice): handleNotice(notice)
    case .eventsAdded:
      for swarm in fleet.hosted { swarm.controlObserver?.eventsAdded() }
    case .restored:
      for swarm in fleet.hosted { swarm.controlObserver?.restored() }
      for swarm in swarms { swarm.waits.wakeAll() }
    case .lockWaitEnded(let name, let lease, _):
      for swarm in swarms { swarm.waits.wake(.lock(name, lease)) }
    case .membersSet(let members, let revision):
      for swarm in swarms { swarm.feedObserver?.membersChanged(members, at: revision) }
      // Invalidate the readiness that was computed for the previous membership.
      fleet.main.healthCheckedAt = nil
      links.reconcileMembers()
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

  private func handleNotice(_ notice: RaftNotice) {
    switch notice {
    case .role(let role, let term):
      logger.log(.info, "Raft role changed", ["role": "\(role)", "term": "\(term)"])
    case .leader(let leader, let term):
      leaderKnownSince = leader == nil ? nil : moment.instant
      let member = leader.flatMap(core.control.node)
      fleet.main.history.record(leader: member, term: term, at: moment.instant)
      let name = member?.key.short ?? "none"
      logger.log(.info, "Raft leader changed", ["leader": name, "term": "\(term)"])
    case .breach(let breach, let from):
      raftViolations += 1
      logger.log(
        .warning, "a peer violated the Raft protocol", ["member": "\(from)", "breach": "\(breach)"])
    case .stalled(let nanoseconds):
      logger.log(
        .debug, "this process was not scheduled", ["milliseconds": "\(nanoseconds / 1_000_000)"])
    case .configuration, .configurationCommitted:
      // A removed member is dialled for as long as the Raft configuration has it.
      links.reconcileMembers()
      fallthrough
    case .leaderForgotten, .quorumLost, .snapshotInstalled, .snapshotOffered, .transferAborted,
      .transferred:
      logger.log(.info, "Raft event", ["news": "\(notice)"])
    }
  }

  // MARK: Messages from peers

  /// Decodes and validates a frame or datagram of the control plane.
  func receiveControl(_ bytes: [UInt8], from peer: PeerIndex, isDatagram: Bool) {
    do throws(WireError) {
      guard bytes.count <= ControlMessage.bytesMax else { throw .overLimit }
      let message = try ControlMessage(decoding: bytes)
      step(.control(.received(message, from: peer, isDatagram: isDatagram)))
    } catch {
      // A datagram may be late, from an earlier version of the peer: it proves nothing.
      links.rejectMessage(from: peer, "\(error)", isProof: !isDatagram)
    }
  }

  // MARK: Shutdown

  /// Whether the node is not the leader, or has no other voter to transfer leadership to.
  var hasHandedOffLeadership: Bool {
    let raft = core.control.raft
    return !raft.isLeader || !raft.configuration.voters.contains { $0 != raft.id }
  }

  /// Flushes and closes the Raft log's storage.
  func closeControl() throws {
    encoder?.join()
    try controlStorage.close()
  }
}
