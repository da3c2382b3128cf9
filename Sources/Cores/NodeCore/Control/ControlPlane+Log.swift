internal import ControlCore
internal import CoreKit
internal import MembershipCore
internal import Primitives
internal import RaftCore
internal import Records
internal import Wire

extension ControlPlane {
  /// Performs Raft's effects until none are left.
  ///
  /// An effect can produce more (a proposed command, a retried read), which the next round handles.
  mutating func processRaftEffects(at now: Moment, into effects: inout ControlPlaneEffects) {
    while !raftEffects.isEmpty {
      var batch = RaftEffects()
      swap(&batch, &spareRaftEffects)
      swap(&batch, &raftEffects)
      restore(batch.restored, at: now, into: &effects)
      for entry in batch.committed { apply(entry, at: now, into: &effects) }
      if !batch.committed.isEmpty || batch.restored != nil {
        releaseReads(at: now, into: &effects)
      }
      if let request = batch.snapshotRequest {
        effects.snapshotJob = .init(request: request, state: state)
      }
      for send in batch.sends { self.send(send, into: &effects) }
      if let write = batch.write { addStep(write, into: &effects) }
      for notice in batch.notices { handleNotice(notice, at: now, into: &effects) }
      for response in batch.responses { self.response(response, at: now, into: &effects) }
      batch.removeAll()
      swap(&batch, &spareRaftEffects)
      updateFreshness(at: now)
      handleLeaderChange(at: now, into: &effects)
    }
  }

  private mutating func response(
    _ response: RaftEffects.Response, at now: Moment, into effects: inout ControlPlaneEffects
  ) {
    switch RaftRequestID(response.requestID) {
    case .command(let sequence):
      process(response.outcome, ofCommand: sequence, at: now, into: &effects)
    case .forwarded(let number): handleForwardedOutcome(number, response.outcome, into: &effects)
    case .read(let number): handleOutcome(response.outcome, ofRead: number, at: now, into: &effects)
    case .reconfiguration: isReconfiguring = false
    }
  }

  private mutating func restore(
    _ snapshot: RaftSnapshot?, at now: Moment, into effects: inout ControlPlaneEffects
  ) {
    guard let snapshot else { return }
    do throws(WireError) {
      state = try ControlState(
        snapshot: snapshot.bytes, through: snapshot.metadata.index, founders: configuration.founders
      )
    } catch {
      effects.notices.append(
        .unusable("the snapshot at \(snapshot.metadata.index) cannot be read: \(error)"))
      return
    }
    effects.notices.append(.restored(revision: state.revision))
    effects.notices.append(.membersSet(state.members, revision: state.revision))
    checkVersion(into: &effects)
    applyRemovals(at: now, into: &effects)
    hasMembersChanged = true
    isViewStale = true
    // A pending command may be in the snapshot; resending it finds out. Until then it counts as
    // sent twice, so that it is not treated as new if the session has expired.
    for entry in pending.entries where entry.value.sends > 0 {
      pending[entry.key]?.sends += 1
      pending[entry.key]?.resendAt = .origin
      commandsDue = .origin
    }
  }

  private mutating func apply(
    _ entry: RaftEntry, at now: Moment, into effects: inout ControlPlaneEffects
  ) {
    counters.applied += 1
    if configuration.emitsApplied { effects.applied.append(entry) }
    guard entry.kind == .command else { return }
    let command: ControlCommand
    do throws(WireError) {
      command = try ControlCommand(decoding: entry.payload)
    } catch {
      // Every member decodes the same bytes alike, so every member skips it.
      counters.malformed += 1
      return
    }
    guard state.allows(command.operation) else {
      // Members that do not support the operation yet skip it, too.
      counters.malformed += 1
      return
    }
    let result = state.apply(command, index: entry.index, into: &stateNotices)
    for notice in stateNotices { handleNotice(notice, at: now, into: &effects) }
    stateNotices.removeAll(keepingCapacity: true)
    complete(command, result, at: now, into: &effects)
  }

  private mutating func handleNotice(
    _ notice: ControlNotice, at now: Moment, into effects: inout ControlPlaneEffects
  ) {
    switch notice {
    case .eventsAdded(let revision):
      effects.notices.append(.eventsAdded(revision: revision))
    case .lockGranted(let name, let lease, let token):
      effects.notices.append(.lockWaitEnded(name: name, lease: lease, token: token))
    case .waitEnded(let name, let lease):
      effects.notices.append(.lockWaitEnded(name: name, lease: lease, token: nil))
    case .waitArmed(let wait):
      if raft.role == .leader { arm(wait, at: now) }
    case .leaseArmed(let lease, let ttl, let renewals):
      guard raft.role == .leader else { return }
      leases.arm(lease, renewals: renewals, at: now.instant + .milliseconds(UInt64(ttl)))
    case .leaseGone(let lease):
      leases.disarm(lease)
    case .memberChanged(let member):
      effects.notices.append(.membersSet([member], revision: state.revision))
      applyRemovalStatus(member, at: now)
      admitKnownMembers(at: now)
      dropRemoved(into: &effects)
      hasMembersChanged = true
      isViewStale = true
      scheduleReconciliation(at: now, after: .zero)
    case .sessionForgotten: break
    case .settingChanged:
      checkVersion(into: &effects)
      isViewStale = true
      scheduleReconciliation(at: now, after: .zero)
    }
  }

  private mutating func handleNotice(
    _ notice: RaftNotice, at now: Moment, into effects: inout ControlPlaneEffects
  ) {
    switch notice {
    case .role(let role, _):
      if role == .leader { beginTerm(at: now) } else { endTerm() }
    case .leader(let leader, _):
      isViewStale = true
      // Only the link to the leader may have failed.
      if leader == nil, let lastLeader {
        membership.handle(.silent(lastLeader), at: now, into: &membershipEffects)
      }
      lastLeader = leaderNode
    case .configuration:
      isViewStale = true
      hasMembersChanged = true
    case .configurationCommitted:
      dropRemoved(into: &effects)
      scheduleReconciliation(at: now, after: .zero)
    case .breach, .leaderForgotten, .quorumLost, .snapshotInstalled, .snapshotOffered, .stalled,
      .transferAborted, .transferred:
      break
    }
    effects.notices.append(.raft(notice))
  }

  /// Records the time if every entry known to be committed is applied.
  private mutating func updateFreshness(at now: Moment) {
    let isCurrent =
      raft.isLeader
      ? raft.isTermEstablished
      : leaderContactAt == now.instant && raft.applied >= raft.leaderCommit
        // A new leader learns what was committed before it with the first entry of its own term.
        && raft.entryTerm(at: raft.leaderCommit) == raft.term
    if isCurrent { freshAt = now.instant }
  }

  // MARK: Steps

  /// Adds a Raft write to this iteration's step.
  private mutating func addStep(_ write: ControlWrite, into effects: inout ControlPlaneEffects) {
    precondition(effects.write == nil, "C4: a step is made before the last one was taken")
    var step = write
    step.sequence = nextStep
    step.incarnation = pendingIncarnation
    emitStep(step, raft: write.sequence, into: &effects)
  }

  /// Emits a step for the incarnation alone, if no Raft write carried it.
  mutating func flushIncarnation(into effects: inout ControlPlaneEffects) {
    guard let pendingIncarnation, effects.write == nil else { return }
    var step = ControlWrite(sequence: nextStep)
    step.incarnation = pendingIncarnation
    emitStep(step, raft: nil, into: &effects)
  }

  private mutating func emitStep(
    _ step: ControlWrite, raft: UInt64?, into effects: inout ControlPlaneEffects
  ) {
    stepsInFlight.append(
      StepInFlight(sequence: step.sequence, raft: raft, incarnation: step.incarnation))
    pendingIncarnation = nil
    nextStep += 1
    effects.write = step
  }

  /// Records that the steps through `sequence` are durable.
  mutating func markPersisted(through sequence: UInt64, at now: Moment) {
    var write: UInt64?
    while let first = stepsInFlight.first, first.sequence <= sequence {
      write = first.raft ?? write
      if let incarnation = first.incarnation {
        membership.handle(
          .incarnationPersisted(incarnation), at: now, into: &membershipEffects)
      }
      stepsInFlight.removeFirst()
    }
    diskPendingSince = stepsInFlight.isEmpty ? nil : now.instant
    guard let write else { return }
    raft.handle(.persisted(through: write), at: now, into: &raftEffects)
  }
}
