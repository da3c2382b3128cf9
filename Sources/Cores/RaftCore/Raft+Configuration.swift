internal import Primitives
internal import Records
internal import Wire

extension Raft {
  /// Starts a membership change, or reports why it is rejected.
  mutating func proposeChange(
    _ change: RaftChange, _ requestID: UInt64, at now: Instant, into effects: inout RaftEffects
  ) {
    guard role == .leader else {
      effects.responses.append(.init(requestID: requestID, outcome: .notLeader(leader: leader)))
      return
    }
    let current = configuration
    // One change at a time, and none before an entry of this term is committed: otherwise two
    // leaders could rely on disjoint quorums.
    guard commit >= termStart, configurationIndex <= commit, !current.isJoint, transfer == nil,
      change.target != current, log.lastIndex < RaftLimits.numberMax
    else {
      effects.responses.append(.init(requestID: requestID, outcome: .busy))
      return
    }
    let target = change.target
    let next: RaftConfiguration
    if target.voters == current.voters {
      next = target
    } else {
      let removedVoters = current.voters.filter { target.member($0) == nil }
      let members = target.members + removedVoters.compactMap { current.member($0) }
      guard members.count <= RaftConfiguration.membersMax else {
        effects.responses.append(.init(requestID: requestID, outcome: .dropped))
        return
      }
      next = RaftConfiguration(
        members: members, voters: target.voters, outgoing: current.voters,
        learners: target.learners)
    }
    append(next, at: now, into: &effects)
    effects.responses.append(
      .init(requestID: requestID, outcome: .appended(term: term, index: log.lastIndex)))
  }

  /// Leaves a joint configuration once it is committed.
  mutating func leaveJoint(at now: Instant, into effects: inout RaftEffects) {
    let current = configuration
    guard current.isJoint, commit >= configurationIndex, commit >= termStart,
      log.lastIndex < RaftLimits.numberMax
    else { return }
    let remainingMembers = current.members.filter {
      current.voters.contains($0.id) || current.isLearner($0.id)
    }
    let next = RaftConfiguration(
      members: remainingMembers, voters: current.voters, learners: current.learners)
    append(next, at: now, into: &effects)
  }

  private mutating func append(
    _ configuration: RaftConfiguration, at now: Instant, into effects: inout RaftEffects
  ) {
    appendAsLeader(.configuration, configuration.encoded, at: now, into: &effects)
    activate(configuration, log.lastIndex, into: &effects)
    updateProgress(at: now)
  }

  /// Activates a configuration whose entry was just appended.
  mutating func activate(
    _ configuration: RaftConfiguration, _ index: UInt64, into effects: inout RaftEffects
  ) {
    configurations.append(configuration, at: index)
    effects.notices.append(.configuration(index: index))
  }

  /// Returns the configurations in `entries` with their indexes; `nil` if one is invalid.
  func decodeConfigurations(
    in entries: ArraySlice<RaftEntry>
  ) -> [(UInt64, RaftConfiguration)]? {
    var decoded: [(UInt64, RaftConfiguration)] = []
    for entry in entries where entry.kind == .configuration {
      // The cause is irrelevant: a correct leader appends only decodable configurations.
      guard let configuration = try? RaftConfiguration(decoding: entry.payload),
        !configuration.voters.isEmpty
      else { return nil }
      decoded.append((entry.index, configuration))
    }
    return decoded
  }

  /// Tracks progress for every member of the active configuration. A removed member is tracked
  /// until it has been sent the commit of its removal.
  mutating func updateProgress(at now: Instant) {
    let current = configuration
    for index in progress.indices {
      progress[index].isLeaving = current.member(progress[index].id) == nil
    }
    for member in current.members where member.id != id && progressIndex(of: member.id) == nil {
      let index = progress.firstIndex { $0.id > member.id } ?? progress.count
      progress.insert(
        RaftProgress(id: member.id, next: log.lastIndex + 1, at: now), at: index)
    }
  }

  /// Completes a committed change: stops replicating to removed members, and steps down if this
  /// node is no longer a voter. The caller has just sent the commit index.
  mutating func finishRemovals(at now: Instant, into effects: inout RaftEffects) {
    guard configurationIndex <= commit else { return }
    progress.removeAll(where: \.isLeaving)
    guard !configuration.isVoter(id) else { return }
    if let successor = bestSuccessor(at: now) {
      send(.timeoutNow, to: successor, into: &effects)
    }
    becomeFollower(inTerm: term, of: nil, at: now, into: &effects)
  }
}
