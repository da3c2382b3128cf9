internal import ControlCore
internal import CoreKit
internal import Primitives
internal import RaftCore
internal import Records
internal import Wire

/// A command of this node that is not yet applied.
struct PendingCommand: Sendable {
  /// The client's request; `nil` for the node's own commands.
  let request: ControlRequestID?
  let command: ControlCommand
  let bytes: [UInt8]
  let deadline: Instant
  /// The number of sends that may have put it in a log.
  var sends = 0
  /// The time of the next retry; `nil` while it waits for a leader.
  var resendAt: Instant?
  /// The peer that it was last sent to; `nil` if it was proposed locally or never sent.
  var forwardedTo: PeerIndex?

  /// Records a send and returns the new count.
  mutating func recordSend(to peer: PeerIndex?, resendAt: Instant) -> Int {
    sends += 1
    self.resendAt = resendAt
    forwardedTo = peer
    return sends
  }
}

/// The correlation id of a request to Raft; the two lowest bits encode the kind.
enum RaftRequestID: Sendable {
  /// A local command, by its sequence number in the session.
  case command(UInt64)
  /// A command that another node forwarded, by a locally assigned number.
  case forwarded(UInt64)
  /// A local read.
  case read(UInt64)
  /// A Raft configuration change.
  case reconfiguration

  init(_ value: UInt64) {
    switch value & 3 {
    case 0: self = .command(value >> 2)
    case 1: self = .forwarded(value >> 2)
    case 2: self = .read(value >> 2)
    // open set: two bits have one more value
    default: self = .reconfiguration
    }
  }

  var value: UInt64 {
    switch self {
    case .command(let number): number << 2
    case .forwarded(let number): number << 2 | 1
    case .read(let number): number << 2 | 2
    case .reconfiguration: 3
    }
  }
}

extension ControlPlane {
  mutating func submit(
    _ request: ControlRequestID?, _ operation: ControlOperation,
    idempotencyKey: Identifier<ControlIdempotency>?, deadline: Instant, at now: Moment,
    into effects: inout ControlPlaneEffects
  ) {
    let sequence = nextSequence
    let oldest = pending.entries.first?.key ?? sequence
    // The state keeps every result from the oldest pending command on, so limit the range and not
    // the count.
    guard sequence - oldest < UInt64(configuration.commandsMax) else {
      counters.overloaded += 1
      if let request { effects.replies.append((request, .overloaded)) }
      return
    }
    counters.submitted += 1
    nextSequence += 1
    let command = ControlCommand(
      session: session, sequence: sequence,
      acknowledgedBelow: oldest, idempotency: idempotencyKey,
      operation: operation)
    pending[sequence] = PendingCommand(
      request: request, command: command, bytes: command.encoded, deadline: deadline)
    armCommandTimer(due: deadline)
    dispatch(sequence, at: now, into: &effects)
  }

  private mutating func armCommandTimer(due: Instant) {
    commandsDue = min(commandsDue ?? due, due)
  }

  /// Proposes a command locally or forwards it to the leader.
  private mutating func dispatch(
    _ sequence: UInt64, at now: Moment, into effects: inout ControlPlaneEffects
  ) {
    guard let command = pending[sequence] else { return }
    if raft.role == .leader {
      recordSend(sequence, to: nil, at: now)
      raft.handle(
        .propose(command.bytes, requestID: RaftRequestID.command(sequence).value), at: now,
        into: &raftEffects)
    } else if let leader = raft.leader, let peer = peers.peerIndex(of: leader) {
      let remaining = command.deadline.since(now.instant).nanoseconds / 1_000_000
      guard remaining > 0 else { return }
      recordSend(sequence, to: peer, at: now)
      let forward = ForwardedCommand(
        command: command.bytes, remainingMilliseconds: UInt32(min(remaining, 1 << 31)))
      effects.sends.append(.init(peer: peer, message: .forward(forward), isDatagram: false))
    }
  }

  private mutating func recordSend(_ sequence: UInt64, to peer: PeerIndex?, at now: Moment) {
    let resendAt = now.instant + max(configuration.resendTimeout, raft.commitTime * 3)
    guard let sends = pending[sequence]?.recordSend(to: peer, resendAt: resendAt) else { return }
    if sends > 1 { counters.resent += 1 }
    armCommandTimer(due: resendAt)
  }

  /// Sends all pending commands to a leader that is new or reachable again.
  mutating func dispatchAll(at now: Moment, into effects: inout ControlPlaneEffects) {
    for entry in pending.entries { dispatch(entry.key, at: now, into: &effects) }
  }

  /// Resends pending commands and reads if the leader, its term or its reachability has changed.
  mutating func handleLeaderChange(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard let leader = raft.leader else {
      sentTo = nil
      return
    }
    let isReachable =
      leader == member.id ? raft.role == .leader : peers.peerIndex(of: leader) != nil
    guard isReachable else {
      sentTo = nil
      return
    }
    if let sentTo, sentTo.leader == leader, sentTo.term == raft.term { return }
    sentTo = (leader, raft.term)
    dispatchAll(at: now, into: &effects)
    retryReads(at: now)
  }

  // MARK: Command outcomes

  /// Completes an applied command if it is pending in this node's session.
  mutating func complete(
    _ command: ControlCommand, _ result: ControlResult, at now: Moment,
    into effects: inout ControlPlaneEffects
  ) {
    guard command.session == session, let entry = pending[command.sequence] else { return }
    if case .refused(.sessionExpired) = result.outcome {
      reopenSession(at: now, into: &effects)
      return
    }
    // The result of an earlier copy is equally valid; a pending command never gets `stale`.
    pending[command.sequence] = nil
    guard let request = entry.request else { return }
    // Every member knows this session, so a Byzantine one can use its next sequence number for
    // another command.
    guard command.operation == entry.command.operation, result.fits(command.operation) else {
      counters.unknown += 1
      effects.replies.append((request, .unknown))
      return
    }
    effects.replies.append((request, .result(result)))
  }

  /// Opens a new session because the current one may have expired. Commands that cannot be in any
  /// log are resubmitted; the outcome of the others is unknown.
  private mutating func reopenSession(
    at now: Moment, into effects: inout ControlPlaneEffects
  ) {
    counters.sessionsReopened += 1
    let commands = pending.entries.map(\.value)
    pending.removeAll()
    session = ControlSession(number: max(1, sessionRandom.next()), openedAt: raft.applied)
    // Sequence numbers continue, so that a refusal for the old session cannot match a new command.
    for command in commands {
      if command.sends > 1 {
        counters.unknown += 1
        if let request = command.request { effects.replies.append((request, .unknown)) }
      } else {
        submit(
          command.request, command.command.operation, idempotencyKey: command.command.idempotency,
          deadline: command.deadline, at: now, into: &effects)
      }
    }
  }

  /// Handles Raft's response to a proposal.
  mutating func process(
    _ outcome: RaftOutcome, ofCommand sequence: UInt64, at now: Moment,
    into effects: inout ControlPlaneEffects
  ) {
    switch outcome {
    case .appended: break
    case .dropped: handleRejection(sequence, isOverload: true, at: now, into: &effects)
    case .notLeader, .busy: handleRejection(sequence, isOverload: false, at: now, into: &effects)
    case .readable, .readFailed: preconditionFailure("a command was answered as a read")
    }
  }

  /// Handles a rejected send, which did not put the command in any log.
  private mutating func handleRejection(
    _ sequence: UInt64, isOverload: Bool, at now: Moment,
    into effects: inout ControlPlaneEffects
  ) {
    guard let command = pending[sequence], command.sends > 0 else { return }
    let sends = command.sends - 1
    if isOverload && sends == 0 {
      pending[sequence] = nil
      counters.overloaded += 1
      if let request = command.request { effects.replies.append((request, .overloaded)) }
      return
    }
    let retryAt = now.instant + .milliseconds(20)
    pending[sequence]?.sends = sends
    pending[sequence]?.resendAt = retryAt
    armCommandTimer(due: retryAt)
  }

  /// Fails commands that have timed out, and resends those that are due for a retry.
  mutating func expireCommands(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard let due = commandsDue, due <= now.instant else { return }
    commandsDue = nil
    for entry in pending.entries {
      let command = entry.value
      if command.deadline <= now.instant {
        pending[entry.key] = nil
        let isInNoLog = command.sends == 0
        if isInNoLog { counters.unavailable += 1 } else { counters.unknown += 1 }
        guard let request = command.request else { continue }
        effects.replies.append(
          (request, isInNoLog ? .unavailable(leader: leaderNode) : .unknown))
        continue
      }
      if let resendAt = command.resendAt {
        if resendAt <= now.instant {
          pending[entry.key]?.resendAt = nil
          dispatch(entry.key, at: now, into: &effects)
        } else {
          armCommandTimer(due: resendAt)
        }
      }
      armCommandTimer(due: command.deadline)
    }
  }

  // MARK: Forwarded commands

  /// Proposes or refuses a command that another node forwarded.
  mutating func process(
    _ forward: ForwardedCommand, from peer: PeerIndex, at now: Moment,
    into effects: inout ControlPlaneEffects
  ) {
    counters.forwarded += 1
    let command: ControlCommand
    do throws(WireError) {
      command = try ControlCommand(decoding: forward.command)
    } catch {
      effects.disconnects.append((peer, "forwarded an invalid command"))
      return
    }
    guard raft.role == .leader else {
      refuse(command.sequence, .notLeader, to: peer, into: &effects)
      return
    }
    guard !isPremature(command.operation) else {
      refuse(command.sequence, .malformed, to: peer, into: &effects)
      return
    }
    let number = nextRequestNumber
    nextRequestNumber += 1
    forwarded[number] = (peer, command.sequence)
    raft.handle(
      .propose(forward.command, requestID: RaftRequestID.forwarded(number).value), at: now,
      into: &raftEffects)
    if let sender = peers[Int(peer.value)].member {
      raft.handle(.awaited(by: sender.id), at: now, into: &raftEffects)
    }
  }

  mutating func handleForwardedOutcome(
    _ number: UInt64, _ outcome: RaftOutcome, into effects: inout ControlPlaneEffects
  ) {
    guard let (peer, sequence) = forwarded[number] else { return }
    forwarded[number] = nil
    switch outcome {
    case .appended, .readable, .readFailed: break
    case .dropped: refuse(sequence, .overloaded, to: peer, into: &effects)
    case .notLeader, .busy: refuse(sequence, .notLeader, to: peer, into: &effects)
    }
  }

  private mutating func refuse(
    _ sequence: UInt64, _ reason: ForwardRefusal.Reason, to peer: PeerIndex,
    into effects: inout ControlPlaneEffects
  ) {
    counters.forwardsRefused += 1
    let refusal = ForwardRefusal(sequence: sequence, reason: reason)
    effects.sends.append(.init(peer: peer, message: .forwardRefused(refusal), isDatagram: false))
  }

  /// Handles a peer's refusal to propose a command of this node.
  mutating func process(
    _ refusal: ForwardRefusal, from peer: PeerIndex, at now: Moment,
    into effects: inout ControlPlaneEffects
  ) {
    // Only the peer that received a command can report that it is in no log.
    guard pending[refusal.sequence]?.forwardedTo == peer else { return }
    handleRejection(
      refusal.sequence, isOverload: refusal.reason == .overloaded, at: now, into: &effects)
  }
}
