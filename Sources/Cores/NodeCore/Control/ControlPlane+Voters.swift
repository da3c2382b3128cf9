internal import ControlCore
internal import CoreKit
internal import MembershipCore
internal import Primitives
internal import RaftCore
internal import Records

/// Selection of Raft members and voters: the roles that operators request, as long as a live
/// majority remains (`VoterChoice`).
extension ControlPlane {
  /// The number of entries by which a ready member may lag.
  private static let readyLagMax: UInt64 = 64
  /// The time for which a ready member may have been silent.
  private static let readySilenceMax = TimeSpan.seconds(1)
  /// Configuration slots that new nodes cannot use: reserved for replacement incarnations, and for
  /// voters that stay listed while they leave.
  private static let spareMembers = 16

  /// Returns the next Raft configuration change; `nil` if none is needed.
  func targetMembers(at now: Moment) -> RaftChange? {
    let current = raft.configuration
    var members = admissibleMembers()
    let voters = voterChoice(among: members, at: now).voters.map(\.id)
    for voter in voters where members[voter] == nil { members[voter] = current.member(voter) }
    dropReplaced(&members, voters)
    guard !voters.isEmpty else { return nil }
    let learners = members.entries.map(\.key).filter { !voters.contains($0) }
    let isSame =
      voters == current.voters && learners == current.learners
      && members.entries.map(\.value) == current.members
    guard !isSame else { return nil }
    return RaftChange(
      members: members.entries.map(\.value), voters: voters, learners: learners)
  }

  /// Returns the current members that are not removed, and the other connected nodes that should
  /// replicate the log.
  private func admissibleMembers() -> SortedMap<RaftID, RaftMember> {
    let current = raft.configuration
    var members = SortedMap<RaftID, RaftMember>()
    for old in current.members where desiredRole(of: old.node) != nil { members[old.id] = old }
    for node in knownMembers.map(\.node) {
      guard desiredRole(of: node) != nil, let latest = currentIncarnation(of: node) else {
        continue
      }
      // A new incarnation of an existing member may use reserved slots; other nodes may not.
      let isKnown = current.members.contains { $0.node == node }
      let reserved = isKnown ? ControlPlane.spareMembers / 2 : ControlPlane.spareMembers
      guard members[latest.id] != nil || members.count < RaftConfiguration.membersMax - reserved
      else { continue }
      members[latest.id] = latest
    }
    return members
  }

  /// Drops learners that a newer incarnation of the same node has replaced.
  private func dropReplaced(_ members: inout SortedMap<RaftID, RaftMember>, _ voters: [RaftID]) {
    for old in members.entries.map(\.value) where !voters.contains(old.id) {
      if let latest = currentIncarnation(of: old.node), latest != old { members[old.id] = nil }
    }
  }

  private func voterChoice(
    among members: SortedMap<RaftID, RaftMember>, at now: Moment
  ) -> VoterChoice {
    let current = raft.configuration
    var all = members
    for voter in current.voters where all[voter] == nil { all[voter] = current.member(voter) }
    let candidates = all.entries.map(\.value).map { member in
      // A superseded incarnation remains a candidate until it is replaced.
      VoterChoice.Candidate(
        id: member.id, node: member.node, isVoter: current.voters.contains(member.id),
        shouldVote: desiredRole(of: member.node) == .voter, isReady: isReady(member, at: now))
    }
    return VoterChoice(
      candidates: candidates, votersMax: Int(state.settings.votersMax),
      leader: raft.leader ?? member.id)
  }

  /// Whether a member is reachable in this incarnation and nearly caught up. A node that is not the
  /// leader knows only which members were declared dead.
  private func isReady(_ other: RaftMember, at now: Moment) -> Bool {
    if other == member { return true }
    if let latest = currentIncarnation(of: other.node), latest != other { return false }
    guard raft.isLeader else {
      guard let swimMember = membership.member(other.node) else { return true }
      return swimMember.state.isPresent || swimMember.incarnation == 0
    }
    guard peers.peerIndex(of: other.id) != nil,
      let progress = raft.peers.first(where: { $0.id == other.id })
    else { return false }
    return now.instant < progress.lastContact + ControlPlane.readySilenceMax && progress.match > 0
      && progress.match + ControlPlane.readyLagMax >= raft.commit
  }

  // MARK: Blocked changes

  /// Returns the unavailable voters that block an operation from demoting a voter, because no live
  /// majority would remain. Empty if the operation can proceed, demotes no voter, or there is no
  /// leader.
  func votersMissing(for operation: ControlOperation, at now: Moment) -> [NodeID] {
    let leavingNode: NodeID
    switch operation {
    case .setMember(let node, let role), .restoreMember(let node, let role):
      guard role != .voter else { return [] }
      leavingNode = node
    case .removeMember(let node): leavingNode = node
    case .put, .delete, .grantLease, .renewLease, .revokeLease, .expireLease, .acquireLock,
      .cancelWait, .releaseLock, .setSetting, .awaitLock, .endWait, .pruneIdempotency, .setWebhook,
      .deleteWebhook, .updateWebhooks, .setBackupRecipients, .setSuspension, .asAgent, .createSwarm,
      .swarm, .inSwarm, .expireSwarmTimers, .member:
      return []
    }
    guard raft.leader != nil, desiredRole(of: leavingNode) == .voter else { return [] }
    var choice = voterChoice(among: admissibleMembers(), at: now)
    for index in choice.candidates.indices where choice.candidates[index].node == leavingNode {
      choice.candidates[index].shouldVote = false
    }
    let voters = choice.voters
    guard voters.contains(where: { $0.node == leavingNode }) else { return [] }
    return voters.filter { !$0.isReady && $0.node != leavingNode }.map(\.node).sorted()
  }
}
