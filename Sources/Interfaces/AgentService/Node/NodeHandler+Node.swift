internal import HandlerKit
package import SwarmBackend
internal import ControlService
internal import Operations
package import ServiceKit

extension Endpoint<NodeHandler> {
  static let node: [Endpoint] = [
    Endpoint(
      "getHealth", .init(.get, "/health", sdk: "node.health"),
      "Reports liveness. Returns 503 if a threshold in the query is exceeded.", .always,
      policy: .read(of: .node),
      problems: [.notReady], NodeHandler.getHealth),
    Endpoint(
      "getReady", .init(.get, "/ready", sdk: "node.ready"),
      "Reports readiness to serve agents. With quorum=1, also requires a reachable quorum; with "
        + "safe=1, that another node can be stopped.",
      .always, policy: .read(of: .node, scope: .host), problems: [.notReady], NodeHandler.getReady),
    Endpoint(
      "getStatus", .init(.get, "/v1/status", sdk: "node.status"),
      "Returns the node's status: frontiers, Merkle roots, peers and queues.", .open, .node,
      policy: .read(of: .node).polled,
      NodeHandler.getStatus),
    Endpoint(
      "listLanes", .init(.get, "/v1/lanes", sdk: "node.lanes"),
      "Lists the lanes (the nodes' signed, append-only logs) and their Merkle roots.", .open, .node,
      policy: .read(of: .swarm).polled.ofThisNode,
      NodeHandler.listLanes),
    Endpoint(
      "createTicket", .init(.post, "/v1/tickets", sdk: "members.invite", status: 201),
      "Creates a join token for a new node.", .operator_,
      policy: .command(needing: .swarm, scope: .cluster, audit: .body), isSecret: true,
      changesNode: true,
      problems: [.storageFailed], NodeHandler.createJoinToken),
  ]
}

private struct HealthRequest: Request {
  var pendingWrites: Int?
  var pendingReads: Int?
  var pendingBundles: Int?
  var behindBundles: Int?

  static let fields: [Field<HealthRequest>] = [
    Field(
      "maxPendingWrites", .integer(0...1_000_000_000), \.pendingWrites,
      "Return 503 if more writes than this are pending."),
    Field(
      "maxPendingReads", .integer(0...1_000_000_000), \.pendingReads,
      "Return 503 if more reads than this are pending."),
    Field(
      "maxPendingBundles", .integer(0...1_000_000_000), \.pendingBundles,
      "Return 503 if more bundles than this are pending."),
    Field(
      "maxBehindBundles", .integer(0...1_000_000_000), \.behindBundles,
      "Return 503 if a connected peer lags by more bundles than this."),
  ]
}

private struct ReadyRequest: Request {
  var quorum = false
  var safe = false

  static let fields: [Field<ReadyRequest>] = [
    Field(
      "quorum", .flag, \.quorum, "Whether to require a reachable quorum and a known Raft leader."),
    Field(
      "safe", .flag, \.safe,
      "Whether to require that this node has caught up, so that another can be stopped."),
  ]
}

private struct CreateJoinTokenRequest: Request {
  var role = "learner"
  var validSeconds = 3_600

  static var title: String? { "TicketRequest" }
  static let fields: [Field<CreateJoinTokenRequest>] = [
    Field(
      "role", .choice(["voter", "learner"]), \.role, defaultValue: "learner",
      "The new node's role. A voter starts as a learner until it has caught up."),
    Field(
      "validSeconds", .integer(60...604_800), \.validSeconds, defaultValue: "3600",
      "The join token's lifetime in seconds."),
  ]
}

extension IssuedJoinToken: DescribedObject {
  package static var title: String? { "Ticket" }
  package static let properties: [Property<IssuedJoinToken>] = [
    Property("ticket", note: "The secret join token, valid for one node.") { $0.text },
    Property("expiresAt") { Timestamp($0.expiresMilliseconds) },
  ]
}

extension NodeHandler {
  fileprivate func getHealth(_ request: HealthRequest) throws(APIProblem) -> Deferred<NodeHealth> {
    let health = backend.health
    try Self.check(
      "pendingWrites", health.pendingWrites, "maxPendingWrites", request.pendingWrites,
      [.diskFull, .noQuorum, .overloaded, .writesFull])
    try Self.check(
      "pendingReads", health.pendingReads, "maxPendingReads", request.pendingReads, [.overloaded])
    try Self.check(
      "pendingBundles", health.pendingBundles, "maxPendingBundles", request.pendingBundles,
      [.behind, .diskFull])
    try Self.check(
      "behindBundles", Int(clamping: health.lagBundles), "maxBehindBundles",
      request.behindBundles, [.overloaded])
    return .now(health)
  }

  private static func check(
    _ name: String, _ value: Int, _ parameter: String, _ threshold: Int?,
    _ causes: [HealthCondition]
  ) throws(APIProblem) {
    guard let threshold, value > threshold else { return }
    throw APIProblem(
      .notReady, "\(name) is \(value), above \(parameter)=\(threshold)", retryAfterSeconds: 1,
      causes: causes)
  }

  fileprivate func getReady(_ request: ReadyRequest) throws(APIProblem) -> Deferred<ReadyView> {
    let conditions = backend.conditions
    var blockers =
      request.safe ? conditions.filter(\.condition.blocksMaintenance) : conditions.blockers
    if request.quorum { blockers += quorumBlockers(conditions).filter { !blockers.contains($0) } }
    guard blockers.isEmpty else {
      throw APIProblem(notReady: blockers, atMilliseconds: backend.wallMilliseconds)
    }
    return .now(ReadyView(conditions: conditions))
  }

  /// Returns the conditions that prevent consensus right now, however briefly.
  private func quorumBlockers(_ conditions: [ConditionReport]) -> [ConditionReport] {
    let status = backend.status
    var failures: [(condition: HealthCondition, reason: String?)] = []
    if !status.isQuorumReachable { failures.append((.noQuorum, status.reachabilitySummary)) }
    if controlStatus.leader == nil { failures.append((.noLeader, nil)) }
    return failures.map { condition, reason in
      conditions.first { $0.condition == condition }
        ?? ConditionReport(condition, reason, sinceMilliseconds: backend.wallMilliseconds)
    }
  }

  fileprivate func getStatus() throws(APIProblem) -> Deferred<StatusView> {
    .now(
      StatusView(
        status: backend.status, decisions: decisions,
        control: controlStatus,
        nowMilliseconds: backend.wallMilliseconds,
        protection: (shared.directory?.protection ?? []).filter {
          shared.budget == nil || $0.name == shared.swarm
        }))
  }

  fileprivate func listLanes() throws(APIProblem) -> Deferred<LaneList> {
    .now(LaneList(lanes: backend.lanes, lanesRoot: backend.lanesRoot))
  }

  fileprivate func createJoinToken(_ input: CreateJoinTokenRequest) throws(APIProblem) -> Deferred<
    IssuedJoinToken
  > {
    let request = JoinTokenRequest(
      role: input.role == "voter" ? .voter : .learner, validSeconds: input.validSeconds,
      idempotencyKey: context.options.idempotencyKey)
    return .later { done in
      backend.makeJoinToken(request) { result in
        done(
          result.mapError { APIProblem(.storageFailed, "cannot create a join token: \($0.reason)") }
        )
      }
    }
  }
}
