internal import ControlCore
internal import CoreKit
internal import MembershipCore
internal import Primitives
internal import RaftCore
internal import Records

/// Who takes part in the control log, and who votes: as the operators wish, as far as a majority
/// that lives goes on living (`VoterChoice`).
extension ControlPlane {
  /// Entries that a member may lack to be counted on.
  private static let readyLag: UInt64 = 64
  /// For how long a member may have been silent to be counted on.
  private static let readySilence = TimeSpan.seconds(1)
  /// Places in a configuration that newcomers leave free: for lives that replace others, and for
  /// voters that stay listed while they leave.
  private static let spareMembers = 16

  /// The members that the log should have next; `nil` when it has them.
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

  /// Who may be listed: present members that are not removed, and whoever else is connected and is
  /// to hold the log.
  private func admissibleMembers() -> SortedMap<RaftID, RaftMember> {
    let current = raft.configuration
    var members = SortedMap<RaftID, RaftMember>()
    for old in current.members where desiredRole(of: old.node) != nil { members[old.id] = old }
    for node in known.map(\.node) {
      guard desiredRole(of: node) != nil, !isExcludedEdge(node), let present = presentLife(of: node)
      else { continue }
      // A life more of a node that takes part may replace one; others come while there is room.
      let isKnown = current.members.contains { $0.node == node }
      let room = isKnown ? ControlPlane.spareMembers / 2 : ControlPlane.spareMembers
      guard members[present.id] != nil || members.count < RaftConfiguration.membersMax - room
      else { continue }
      members[present.id] = present
    }
    return members
  }

  /// Forgets learners that are earlier lives of a node that is here in another one.
  private func dropReplaced(_ members: inout SortedMap<RaftID, RaftMember>, _ voters: [RaftID]) {
    for old in members.entries.map(\.value) where !voters.contains(old.id) {
      let isReplaced = presentLife(of: old.node).map { $0 != old } ?? false
      if isExcludedEdge(old.node) || isReplaced { members[old.id] = nil }
    }
  }

  private func voterChoice(
    among members: SortedMap<RaftID, RaftMember>, at now: Moment
  ) -> VoterChoice {
    let current = raft.configuration
    var all = members
    for voter in current.voters where all[voter] == nil { all[voter] = current.member(voter) }
    let candidates = all.entries.map(\.value).map { member in
      // An earlier life of a node that is here in another one waits to be replaced.
      VoterChoice.Candidate(
        id: member.id, node: member.node, votes: current.voters.contains(member.id),
        isWanted: desiredRole(of: member.node) == .voter, isReady: isReady(member, at: now))
    }
    return VoterChoice(
      candidates: candidates, votersMax: Int(state.settings.votersMax),
      leader: raft.leader ?? member.id)
  }

  /// Whether a member can be counted on: it is in reach in this life, and lacks little of the log.
  /// Who does not lead knows of the others only who was found dead.
  private func isReady(_ other: RaftMember, at now: Moment) -> Bool {
    if other == member { return true }
    if let present = presentLife(of: other.node), present != other { return false }
    guard raft.isLeader else {
      guard let seen = membership.member(other.node) else { return true }
      return seen.state.isPresent || seen.incarnation == 0
    }
    guard peers.place(of: other.id) != nil,
      let progress = raft.peers.first(where: { $0.id == other.id })
    else { return false }
    return now.instant < progress.lastHeard + ControlPlane.readySilence && progress.match > 0
      && progress.match + ControlPlane.readyLag >= raft.commit
  }

  // MARK: Wishes that must wait

  /// The voters without whom a command cannot take its node's vote, since they are away: whoever
  /// voted afterwards would be no majority that lives. Empty when the command can be carried out,
  /// takes no vote, or nobody leads.
  func votersMissing(for operation: ControlOperation, at now: Moment) -> [NodeID] {
    let leaving: NodeID
    switch operation {
    case .setMember(let node, let role), .restoreMember(let node, let role):
      guard role != .voter else { return [] }
      leaving = node
    case .removeMember(let node): leaving = node
    case .put, .delete, .grantLease, .renewLease, .revokeLease, .expireLease, .acquireLock,
      .cancelWait, .releaseLock, .setSetting, .awaitLock, .endWait, .pruneIdempotency, .setWebhook,
      .deleteWebhook, .updateWebhooks, .setBackupRecipients, .setSuspension, .asAgent, .createSwarm,
      .swarm, .inSwarm, .expireSwarmTimers:
      return []
    }
    guard raft.leader != nil, desiredRole(of: leaving) == .voter else { return [] }
    var choice = voterChoice(among: admissibleMembers(), at: now)
    for place in choice.candidates.indices where choice.candidates[place].node == leaving {
      choice.candidates[place].isWanted = false
    }
    let voters = choice.voters
    guard voters.contains(where: { $0.node == leaving }) else { return [] }
    return voters.filter { !$0.isReady && $0.node != leaving }.map(\.node).sorted()
  }
}
