/// A current or removed member of the cluster (`GET /v1/members`).
package struct MemberView: ResponseDecodable, Sendable {
  /// The assigned Raft role.
  package enum Role: CaseIterable, ResponseDecodable, Sendable {
    case voter, learner, edge
  }

  /// The node's id in hexadecimal.
  package let id: String
  /// Its configured name, with a prefix of its id if that is ambiguous or unknown.
  package let name: String
  /// `nil` if the node was removed.
  package let role: Role?
  package let transportAddress: String
  package let apiAddress: String
  /// Whether it is connected to the responding node, or is that node.
  package let isReachable: Bool
  /// Its state in the responding node's failure detector, such as `alive`.
  package let state: String
  /// Whether it is a Raft voter now, which follows `role` with a delay.
  package let votes: Bool
  package let isLeader: Bool

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    id = try decoder.field("node")
    name = try decoder.field("name")
    role = try decoder.field("role")
    transportAddress = try decoder.field("transportAddress")
    apiAddress = try decoder.field("apiAddress")
    isReachable = try decoder.field("reachable")
    state = try decoder.field("state")
    votes = try decoder.field("votes")
    isLeader = try decoder.field("leader")
  }

  package var isRemoved: Bool { role == nil }
}

extension APIClient {
  /// Returns the members, removed ones included.
  package func members() throws -> [MemberView] { try read("/v1/members").field("members") }

  /// Returns the members; `nil` if the request fails.
  package func membersIfAvailable() throws(MalformedResponse) -> [MemberView]? {
    // The caller can do without an unreachable node.
    guard let response = try? read("/v1/members") else { return nil }
    return try response.field("members", as: [MemberView].self)
  }
}
