package import SwarmBackend
internal import ControlCore
internal import Records
package import ServiceKit

extension Endpoint<ControlHandler> {
  static let members: [Endpoint] = [
    Endpoint(
      "listMembers", .init(.get, "/v1/members", sdk: "members.list"),
      "Lists the members of the cluster.", .open, .node, policy: .read(of: .node).polled,
      ControlHandler.listMembers),
    Endpoint(
      "setMemberRole", .init(.put, "/v1/members/{nodeId}/role", sdk: "members.setRole"),
      "Sets a node's role.", .operator_, .command,
      policy: .command(needing: .node, scope: .cluster, audit: .body).underAnyVersion,
      problems: [
        .memberRemoved, .lastVoter, .votersMissing, .limitReached, .notReady, .hostsSwarms,
      ],
      ControlHandler.setRole),
    Endpoint(
      "removeMember", .init(.delete, "/v1/members/{nodeId}", sdk: "members.remove"),
      "Removes a node from the cluster until it is restored.", .operator_, .command,
      policy: .command(needing: .node, scope: .cluster, audit: .body).underAnyVersion,
      problems: [.lastVoter, .votersMissing, .limitReached, .notReady, .hostsSwarms],
      ControlHandler.removeMember),
    Endpoint(
      "restoreMember", .init(.post, "/v1/members/{nodeId}/restore", sdk: "members.restore"),
      "Restores a removed node.", .operator_, .command,
      policy: .command(needing: .node, scope: .cluster, audit: .body).underAnyVersion,
      problems: [.lastVoter, .votersMissing, .limitReached], ControlHandler.restoreMember),
  ]
}

/// The API names of node roles.
package enum RoleNames {
  package static let all = ["voter", "learner", "edge"]
  package static let shape = Shape.optional(.choice(all))
}

private struct RoleRequest: Request {
  var name = ""

  static var title: String? { "MemberRole" }
  static let fields: [Field<RoleRequest>] = [
    Field(
      "role", .choice(RoleNames.all), \.name, isRequired: true, "The role to assign to the node.")
  ]

  var role: ControlRole {
    switch name {
    case "voter": .voter
    case "edge": .edge
    default: .learner
    }
  }
}

private struct ChangedMember: DescribedObject {
  let node: NodeID
  let role: ControlRole?

  static var title: String? { "MemberSet" }
  static let properties: [Property<ChangedMember>] = [
    Property("node") { $0.node },
    Property("role", as: RoleNames.shape, note: "The assigned role; null if the node was removed.")
    { $0.role.map { "\($0)" } },
  ]
}

extension ControlStatus.MemberView {
  /// The liveness properties of a node.
  package static let properties: [Property<ControlStatus.MemberView?>] = [
    Property(
      "state", as: .choice(["alive", "suspect", "down", "left", "removed", "unknown"]),
      note: "The node's liveness, as seen by the responding node."
    ) {
      $0?.state ?? "unknown"
    },
    Property("incarnation", note: "A counter that the node increments to refute suspicion.") {
      $0?.incarnation ?? 0
    },
    Property("region") { $0?.region ?? "" },
    Property("zone") { $0?.zone ?? "" },
    Property("load", note: "The node's last reported writes per second.") { $0?.load ?? 0 },
    Property("sinceMilliseconds", note: "The time spent in the current state.") {
      $0?.sinceMilliseconds ?? 0
    },
    Property(
      "rules", note: "The highest protocol version that the node supports; 0 if not yet known."
    ) { $0?.protocolVersion ?? 0 },
  ]
}

/// The members of the cluster.
struct MemberList: DescribedObject {
  let members: [MemberStatus]

  static var title: String? { "MemberList" }
  static let properties: [Property<MemberList>] = [Property("members") { $0.members }]
}

extension MemberStatus: DescribedObject {
  package static var title: String? { "Member" }
  package static let properties: [Property<MemberStatus>] = [
    Property("node") { $0.node },
    Property(
      "name",
      note: "The node's configured name, with an ID prefix if the name is ambiguous or unknown."
    ) { $0.name },
    Property("role", as: RoleNames.shape, note: "The assigned role; null if the node was removed.")
    { $0.role },
    Property("transportAddress") { $0.transportAddress }, Property("apiAddress") { $0.apiAddress },
    Property(
      "reachable", note: "Whether the node is connected to the responding node, or is that node."
    ) {
      $0.isReachable
    },
    Property(all: ControlStatus.MemberView.properties) { $0.view },
    Property("votes", note: "Whether the node is currently a Raft voter.") { $0.votes },
    Property("leader") { $0.isLeader },
    // A string, because not every JSON parser can represent 64-bit integers.
    Property("life", note: "The incarnation of its Raft log; null outside the Raft group.") {
      $0.incarnation.map { "\($0)" }
    },
  ]
}

extension ControlHandler {
  fileprivate func listMembers() throws(APIProblem) -> Deferred<MemberList> {
    .now(MemberList(members: backend.members))
  }

  fileprivate func setRole(
    _ request: RoleRequest
  ) throws(APIProblem) -> Deferred<Ordered<ChangedMember>> {
    let member = ChangedMember(node: try context.nodeID(), role: request.role)
    let response = try order(.setMember(member.node, role: request.role)) { _ in member }
    guard request.role == .edge else { return response }
    return try response.then { result throws(APIProblem) in
      try awaitHandover(of: member.node, isEdge: true, isRemoval: false).map { _ in result }
    }
  }

  fileprivate func removeMember() throws(APIProblem) -> Deferred<Ordered<ChangedMember>> {
    let member = ChangedMember(node: try context.nodeID(), role: nil)
    return try awaitHandover(of: member.node, isEdge: false, isRemoval: true).then {
      _ throws(APIProblem) in
      try order(.removeMember(member.node)) { _ in member }
    }
  }

  fileprivate func restoreMember(
    _ request: RoleRequest
  ) throws(APIProblem) -> Deferred<Ordered<ChangedMember>> {
    let member = ChangedMember(node: try context.nodeID(), role: request.role)
    return try order(.restoreMember(member.node, role: request.role)) { _ in member }
  }
}
