internal import CoreKit
internal import MembershipCore
internal import NodeCore
internal import Primitives
internal import RaftCore
internal import Records
internal import ScenarioLanguage

/// The simulator's control plane driver, the counterpart of `NodeHost+Control`.
extension World {
  func performControlEffects(_ batch: EffectsBox, of index: Int) {
    if let isSkewed = batch.value.isClockSkewed {
      addToTrace { "node \(index + 1) finds its clock \(isSkewed ? "off" : "right")" }
    }
    if let write = batch.value.control.write { persist(write, of: index) }
    for entry in batch.value.control.applied { checkApplied(entry, at: index) }
    for send in batch.value.control.sends { self.send(send, from: index) }
    for disconnect in batch.value.control.disconnects {
      addToTrace { "node \(index + 1) disconnects: \(disconnect.reason)" }
      breakLink(index, nodes[index].peersByIndex[Int(disconnect.peer.value)])
    }
    for outdated in batch.value.control.outdated {
      addToTrace {
        "node \(index + 1) disconnects: protocol version \(outdated.version) is too old"
      }
      breakLink(index, nodes[index].peersByIndex[Int(outdated.peer.value)])
    }
    if let snapshotRequest = batch.value.control.snapshotJob {
      encode(snapshotRequest, of: index)
    }
    for (request, reply) in batch.value.control.replies { receive(reply, of: request, at: index) }
    for notice in batch.value.control.notices { handleNotice(notice, at: index) }
  }

  private func persist(_ write: ControlWrite, of index: Int) {
    audit.mix(0xc5, UInt64(index), write.sequence)
    let sequence = write.sequence
    checkLogged(write.entries, at: index)
    checkSupported(write.entries, at: index)
    checkHardState(write, by: index)
    let isIdle = nodes[index].controlDisk.submit(write)
    if isIdle { startControlCommit(index) }
    if isReportedEarly(write, isDiskIdle: isIdle) {
      enqueue(.control(.persisted(through: sequence)), to: index)
    }
  }

  private func startControlCommit(_ index: Int) {
    guard nodes[index].controlDisk.startGroup() else { return }
    var latency = scenario.diskLatency.pick(&controlDiskRandom)
    if controlDiskRandom.chance(Ratio(1, in: 200)) { latency = latency * 10 }
    latency = TimeSpan(
      nanoseconds: latency.nanoseconds + nodes[index].diskSlowdowns.delay(at: now).nanoseconds)
    queue.add(
      .controlCommitEnd(node: index, incarnation: nodes[index].incarnation), at: now + latency)
  }

  func endControlCommit(_ index: Int, _ incarnation: UInt64) {
    guard nodes[index].isAlive, nodes[index].incarnation == incarnation else { return }
    let crashPoint = pickCrashPoint()
    if crashPoint == .before { return crash(index, for: pickDowntime()) }
    let sequence = nodes[index].controlDisk.finishGroup()
    audit.mix(0xc6, UInt64(index), sequence)
    addToTrace { "node \(index + 1) has control step \(sequence) on its disk" }
    if options.mutant != .loseControlSync {
      enqueue(.control(.persisted(through: sequence)), to: index)
    }
    startControlCommit(index)
    if crashPoint == .after {
      queue.add(
        .fault(Fault(.crash, node: index, for: pickDowntime())),
        at: now + .microseconds(controlDiskRandom.next(in: 0...5_000)))
    }
  }

  /// The point at which a process crashes, relative to the end of a commit.
  private enum CrashPoint {
    /// Before the core is notified. The group may or may not be durable.
    case before
    /// Just after. Messages that waited for the sync may have been sent.
    case after
  }

  private func pickCrashPoint() -> CrashPoint? {
    guard !isHealing, scenario.crashPointMillionths > 0,
      controlDiskRandom.chance(Ratio(scenario.crashPointMillionths, in: 1_000_000))
    else { return nil }
    probes[.crashedAtCommit] += 1
    return controlDiskRandom.chance(Ratio(1, in: 4)) ? .before : .after
  }

  private func pickDowntime() -> TimeSpan {
    .microseconds(controlDiskRandom.next(in: 1_000...30_000))
  }

  private func encode(_ snapshotRequest: ControlPlaneEffects.SnapshotJob, of index: Int) {
    probes[.snapshotTaken] += 1
    queue.add(
      .localEvent(
        node: index, incarnation: nodes[index].incarnation,
        .control(.snapshotEncoded(snapshotRequest.snapshot))),
      at: now + TimeSpan.microseconds(controlDiskRandom.next(in: 500...20_000)))
  }

  private func handleNotice(_ notice: ControlPlaneNotice, at index: Int) {
    switch notice {
    case .raft(let notice): handleNotice(notice, at: index)
    case .linkBroken(let link): relay(link, at: index)
    case .member(let change):
      addToTrace { "node \(index + 1) takes node \(change.node.key.short) for \(change.new)" }
      checkMembershipChange(change, at: index)
    case .coordination(let notice): addToTrace { "node \(index + 1): \(notice)" }
    case .unusable(let reason): report(.recoveryIsExact, index, reason)
    case .eventsAdded, .restored, .lockWaitEnded, .membersSet: break
    }
  }

  private func handleNotice(_ notice: RaftNotice, at index: Int) {
    addToTrace { "node \(index + 1) control log: \(notice)" }
    switch notice {
    case .role(let role, let term):
      if role == .leader { recordLeader(index, term) }
      timelineRecorder?.recordRole(index, leads: role == .leader ? term : nil, at: now)
    case .snapshotInstalled: probes[.snapshotInstalled] += 1
    case .leaderForgotten: probes[.leaderForgotten] += 1
    case .quorumLost: probes[.quorumLost] += 1
    case .transferred: probes[.leadershipTransferred] += 1
    case .configurationCommitted: probes[.configurationCommitted] += 1
    case .breach(let breach, let from):
      if byzantine.isEmpty {
        report(.coreInvariants, index, "accuses member \(from) of a protocol violation: \(breach)")
      }
    case .configuration, .leader, .snapshotOffered, .stalled, .transferAborted: break
    }
  }
}
