internal import Configuration
internal import ControlCore
internal import MembershipCore
internal import NodeCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmRuntime

/// The admission of a node by a group invitation. A node with the name of one that is down takes
/// its place, because that is how a host returns without its disk.
extension NodeHost {
  /// The time after its admission in which a node counts as running although it is not connected.
  private static let startupMilliseconds: UInt64 = 10_000

  func admit(
    _ request: JoinRequest, _ enrollment: Enrollment, named name: String, to id: NodeID,
    _ reply: @escaping Reply
  ) {
    // A member that has just started, or is cut off, takes running nodes to be down.
    guard fleet.main.catchUp.isCaughtUp, isQuorumReachable,
      let group = withMachine({ $0.control.state.memberChange(id) })
    else { return reply(.deferred("the member has no quorum, or has not caught up")) }
    let namesakes = withMachine { $0.control.state.members(of: group) }.filter { $0.name == name }
    let isRetry = namesakes.contains { $0.node == request.node }
    if !isRetry, let obstacle = obstacle(toName: name, heldBy: namesakes) { return reply(obstacle) }
    let admission = GroupAdmission(
      to: id, enrollment, name: name, predecessor: namesakes.last?.node, at: wallMilliseconds)
    commit(.member(.admit(admission)), reply) { [unowned self] in
      announce(request, level: .quorum, asVoter: false, reply)
    }
  }

  private func obstacle(toName name: String, heldBy namesakes: [GroupMember]) -> AdmissionReply? {
    let remedy = "give this host another name, or set name in --settings"
    let isTakenOutsideGroup = members.contains { member in
      let isSelf = member.node == configuration.node
      let memberName = isSelf ? configuration.settings.name : links.names[member.node]
      let isInGroup = namesakes.contains { $0.node == member.node }
      return member.role != nil && memberName == name && !isInGroup
    }
    if isTakenOutsideGroup {
      return .refused("the member \(name) is not of this invitation; remove it, or \(remedy)")
    }
    guard namesakes.contains(where: mayBeRunning) else { return nil }
    return .deferred("the member \(name) is not down; if it is another host, \(remedy)")
  }

  private func mayBeRunning(_ member: GroupMember) -> Bool {
    if member.node == configuration.node || links.isConnected(member.node) { return true }
    if wallMilliseconds < member.admittedMilliseconds + Self.startupMilliseconds { return true }
    return withMachine { $0.control.membership.liveNodes.contains(member.node) }
  }
}
