package import SwarmBackend
package import JSONText
internal import NodeCore
internal import Primitives
internal import Records
package import ServiceKit

extension Endpoint<ControlHandler> {
  static let controlPlane: [Endpoint] =
    [
      Endpoint(
        "getControl", .init(.get, "/v1/control", sdk: "node.control"),
        "Returns the control plane's status: Raft leader, log indexes and node liveness.", .open,
        .node, policy: .read(of: .node, scope: .cluster), ControlHandler.getControl),
      Endpoint(
        "transferLeadership",
        .init(.post, "/v1/control/transfer", sdk: "members.lead", status: 202),
        "Transfers Raft leadership. Send the request to the current leader.", .operator_,
        policy: .command(needing: .node, scope: .cluster, audit: .body),
        changesNode: true, problems: [.notFound, .notLeader, .noLeader],
        ControlHandler.transferLeadership),
    ]
}

private struct TransferRequest: Request {
  var node: String?

  static var title: String? { "TransferRequest" }
  static let fields: [Field<TransferRequest>] = [
    Field(
      "node", .token(64...64), \.node,
      "The ID of the new leader. If omitted, the leader picks a voter.")
  ]
}

private struct Transfer: DescribedObject {
  let leader: NodeID
  let successor: NodeID?

  static var title: String? { "Transfer" }
  static let properties: [Property<Transfer>] = [
    Property("leader") { $0.leader },
    Property("to", note: "The requested successor; null if the leader chooses.") { $0.successor },
  ]
}

/// A leadership transfer that this node began for a request with an idempotency key.
struct TransferRecord {
  /// The maximum number of transfers retained.
  fileprivate static let countMax = 64

  fileprivate let key: String
  fileprivate let transfer: Transfer
}

extension ControlStatus: DescribedObject {
  package static var title: String? { "Control" }

  /// The status properties without the member lists.
  package static let summary: [Property<ControlStatus>] = [
    Property("role", as: .choice(["follower", "preCandidate", "candidate", "leader"])) { $0.role },
    Property("term", note: "The current Raft term.") { $0.term },
    Property("leader", note: "The Raft leader; null if unknown.") { $0.leader },
    Property("commit", note: "The index of the last committed Raft log entry.") { $0.commit },
    Property("applied", note: "The index of the last entry applied on this node.") { $0.applied },
    Property("lastIndex", note: "The index of this node's last Raft log entry.") { $0.lastIndex },
    Property("revision", note: "The revision of the latest control plane change.") {
      $0.revision
    },
    Property(
      "staleMilliseconds",
      note: "Milliseconds since this node last knew it was up to date; null if it never was."
    ) { $0.staleMilliseconds },
    Property("changing", note: "Whether a change of voters is in progress.") { $0.isChanging },
    Property(
      "coordination", as: .choice(["led", "partitioned", "settling"]),
      note: "The coordination state. partitioned means that no Raft leader is reachable."
    ) { $0.coordination },
    Property("coordinator", note: "The node that schedules anti-entropy; null while settling.") {
      $0.coordinator
    },
    Property(
      "dissemination", as: .choice(["direct", "gateways", "relays"]),
      note: "How this node broadcasts its bundles."
    ) { $0.dissemination },
  ]

  package static let properties: [Property<ControlStatus>] =
    summary + [
      Property("members", note: "The Raft voters and learners.") { $0.members },
      Property("view", note: "Node liveness, as seen by this node.") { $0.view },
      Property(
        "rules",
        of: [
          Property("inForce", note: "The protocol version in force in the cluster.") {
            $0.protocolVersion.active
          },
          Property("known", note: "The highest protocol version that this node supports.") {
            $0.protocolVersion.known
          },
        ]),
    ]
}

extension ControlStatus.Voter: DescribedObject {
  package static let properties: [Property<ControlStatus.Voter>] = [
    Property("node") { $0.node },
    Property("life", note: "The Raft log's incarnation; 0 for an initial member's original log.") {
      "\($0.incarnation)"
    },
    Property("votes", note: "True for a voter, false for a learner.") { $0.isVoter },
    Property(
      "match",
      note: "The highest log index known to be replicated on the node. Only the leader reports it."
    ) { $0.match },
  ]
}

extension ControlStatus.MemberView: Described {
  private static let allProperties: [Property<ControlStatus.MemberView>] = [
    Property("node") { $0.node }, Property("role", as: RoleNames.shape) { $0.role },
    Property(all: properties) { $0 },
  ]

  package static var shape: Shape { .object(allProperties.flatMap(\.fieldShapes)) }

  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    for property in ControlStatus.MemberView.allProperties { property.write(self, &writer) }
    writer.endObject()
  }
}

extension ControlHandler {
  fileprivate func getControl() throws(APIProblem) -> Deferred<ControlStatus> {
    .now(backend.controlStatus)
  }

  fileprivate func transferLeadership(
    _ request: TransferRequest
  ) throws(APIProblem) -> Deferred<Transfer> {
    var successor: NodeID?
    if let text = request.node {
      guard let key = Digest(hexadecimal: text) else {
        throw APIProblem(field: "node", rule: "format", "must be 64 hexadecimal digits")
      }
      successor = NodeID(key: key)
    }
    let key = context.options.idempotencyKey
    if let record = plane.transfers.first(where: {
      $0.key == key && $0.transfer.successor == successor
    }) {
      return .now(record.transfer)
    }
    let status = backend.controlStatus
    guard let leader = status.leader else { throw .of(.unavailable(leader: nil)) }
    // A retry at another node, after the first request has had its effect.
    if key != nil, leader == successor {
      return .now(Transfer(leader: leader, successor: successor))
    }
    guard status.role == "leader" else {
      throw APIProblem(.notLeader, "the leader is \(leader.key.short); send the request there")
        .with("leader", leader)
    }
    if let successor, !status.members.contains(where: { $0.node == successor && $0.isVoter }) {
      throw APIProblem(
        .notFound, "\(successor.key.short) is not a voter, so it cannot become leader")
    }
    backend.transferLeadership(to: successor)
    let transfer = Transfer(leader: leader, successor: successor)
    if let key {
      if plane.transfers.count == TransferRecord.countMax { plane.transfers.removeFirst() }
      plane.transfers.append(TransferRecord(key: key, transfer: transfer))
    }
    return .now(transfer)
  }
}
