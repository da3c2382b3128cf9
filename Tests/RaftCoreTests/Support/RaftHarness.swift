import CoreKit
import Primitives
import RaftCore
import Records

/// A single Raft member whose messages, clock and fsyncs the test controls.
struct RaftHarness {
  let number: Int
  var raft: Raft
  var disk: Disk
  private(set) var now = Instant.origin + .seconds(1)
  private var lastWrite: UInt64 = 0

  init(
    _ number: Int = 0, voters: [Int] = [0, 1, 2], recovery: ControlRecovery? = nil,
    isInitialMember: Bool = true, settings change: (inout RaftSettings) -> Void = { _ in }
  ) throws {
    self.number = number
    var settings = RaftSettings(seed: 7)
    // Manual steps do not advance the clock.
    settings.commitNoticeDelay = .zero
    change(&settings)
    disk = Disk(recovery ?? ControlRecovery(raftIncarnation: 0))
    raft = try Raft(
      node: Fixture.node(number), settings: settings, recovery: disk.recovery,
      bootstrap: isInitialMember ? Fixture.configuration(voters: voters) : nil)
    step(.turnEnded)
  }

  /// Returns a newly elected leader whose first entry is not yet synced.
  static func leader(
    voters: [Int] = [0, 1, 2], settings change: (inout RaftSettings) -> Void = { _ in }
  ) throws -> RaftHarness {
    var rig = try RaftHarness(voters: voters, settings: change)
    rig.elect(by: Array(voters.dropFirst()))
    return rig
  }

  /// Returns a leader whose first entry is replicated to all voters.
  static func establishedLeader(
    voters: [Int] = [0, 1, 2], settings change: (inout RaftSettings) -> Void = { _ in }
  ) throws -> RaftHarness {
    var rig = try leader(voters: voters, settings: change)
    rig.sync()
    for other in voters where other != rig.number {
      rig.receive(.appendAccepted(index: rig.raft.lastIndex, entryTerm: rig.raft.term), from: other)
    }
    return rig
  }

  /// Returns a follower of member 1 in term 1, with an empty log.
  static func follower(
    voters: [Int] = [0, 1, 2], settings change: (inout RaftSettings) -> Void = { _ in }
  ) throws -> RaftHarness {
    var rig = try RaftHarness(voters: voters, settings: change)
    rig.receiveHeartbeat(term: 1)
    rig.sync()
    return rig
  }

  /// Advances the clock, firing each deadline on time, and returns the accumulated effects.
  @discardableResult mutating func advance(_ milliseconds: UInt64) -> RaftEffects {
    let end = now + .milliseconds(milliseconds)
    var all = RaftEffects()
    while let due = raft.nextDeadline, due <= end {
      now = max(now, due)
      let effects = step(.deadline)
      all.sends += effects.sends
      all.responses += effects.responses
      all.notices += effects.notices
    }
    now = end
    return all
  }

  /// Simulates a process stall: advances the clock without firing deadlines, then wakes the member.
  @discardableResult mutating func stall(_ milliseconds: UInt64) -> RaftEffects {
    now = now + .milliseconds(milliseconds)
    return step(.deadline)
  }

  /// Advances until the member campaigns and returns that step's effects.
  @discardableResult mutating func campaign() -> RaftEffects {
    for _ in 0..<200 where raft.role == .follower {
      guard let due = raft.nextDeadline else { break }
      now = max(now, due)
      let effects = step(.deadline)
      if raft.role != .follower { return effects }
    }
    return RaftEffects()
  }

  /// Advances until the member campaigns, then delivers the votes of `others`.
  mutating func elect(by others: [Int]) {
    campaign()
    for other in others {
      receive(.preVoteResponse(isGranted: true), from: other, term: raft.term + 1)
    }
    for other in others { receive(.voteResponse(isGranted: true), from: other) }
    sync()
  }

  /// Handles one event, ends the loop iteration and returns the effects of both.
  @discardableResult mutating func step(_ event: RaftEvent) -> RaftEffects {
    var effects = RaftEffects()
    let moment = Fixture.moment(instant: now)
    raft.handle(event, at: moment, into: &effects)
    raft.handle(.turnEnded, at: moment, into: &effects)
    if let write = effects.write {
      precondition(write.sequence == lastWrite + 1, "write \(write.sequence) after \(lastWrite)")
      lastWrite = write.sequence
      disk.begin(write)
    }
    if let broken = raft.brokenInvariant { preconditionFailure(broken) }
    return effects
  }

  /// Delivers a message from another member, by default in this member's term.
  @discardableResult mutating func receive(
    _ body: RaftMessage.Body, from other: Int, term: UInt64? = nil
  ) -> RaftEffects {
    step(
      .received(
        RaftMessage(
          from: Fixture.id(other), to: raft.id, term: term ?? raft.term, body: body)))
  }

  @discardableResult mutating func receiveHeartbeat(
    from leader: Int = 1, term: UInt64? = nil, commit: UInt64 = 0, round: UInt64 = 1,
    ranks: [Int] = [0, 2]
  ) -> RaftEffects {
    let heartbeat = RaftMessage.Heartbeat(
      commit: commit, lag: 0, round: round, intervalMilliseconds: 50,
      ranks: ranks.map { Fixture.id($0) })
    return receive(.heartbeat(heartbeat), from: leader, term: term)
  }

  /// Delivers an append whose preceding entry has term `previousTerm`.
  @discardableResult mutating func append(
    _ entries: [RaftEntry], after previous: UInt64, term previousTerm: UInt64, commit: UInt64 = 0,
    from leader: Int = 1, inTerm term: UInt64? = nil
  ) -> RaftEffects {
    receive(
      .append(
        .init(
          previousIndex: previous, previousTerm: previousTerm, commit: commit, entries: entries)),
      from: leader, term: term)
  }

  /// Completes pending writes through `sequence`, by default all.
  @discardableResult mutating func sync(through sequence: UInt64? = nil) -> RaftEffects {
    let last = sequence ?? lastWrite
    disk.sync(through: last)
    return step(.persisted(through: last))
  }
}

extension RaftEffects {
  /// Returns the bodies of the messages sent to a member.
  func bodies(to other: Int) -> [RaftMessage.Body] {
    sends.filter { $0.to == Fixture.id(other) }.map(\.body)
  }

  /// Returns the appends sent to a member.
  func appends(to other: Int) -> [RaftMessage.Append] {
    bodies(to: other).compactMap { body in
      if case .append(let append) = body { return append }
      return nil
    }
  }

  /// The results of proposals, reads and configuration changes.
  var outcomes: [RaftOutcome] { responses.map(\.outcome) }

  /// Whether any leader-only message was sent.
  var hasLeaderTraffic: Bool { sends.contains(where: \.isLeaderTraffic) }
}

extension RaftMessage {
  /// Whether only a leader sends it.
  var isLeaderTraffic: Bool {
    switch body {
    case .append, .heartbeat, .snapshotOffer, .snapshotChunk, .readIndexResponse, .timeoutNow:
      true
    case .preVote, .preVoteResponse, .vote, .voteResponse, .appendAccepted, .appendRejected,
      .heartbeatResponse, .probe, .readIndex, .snapshotPull:
      false
    }
  }
}
