internal import ControlCore
internal import ControlService
internal import HandlerKit
internal import Records
internal import ServiceKit
internal import SwarmBackend

private struct ExtensionRequest: Request {
  var token: UInt64 = 0
  var leaseSeconds: UInt32 = 30

  static var title: String? { "ClaimExtension" }
  static let fields: [Field<ExtensionRequest>] = [
    Field(
      "token", .integer(1...Int64.max), \.token, isRequired: true, "The fencing token of the claim."
    ),
    Field(
      "leaseSeconds", .integer(1...3_600), \.leaseSeconds, defaultValue: "30",
      "The claim lasts at least this long from now."),
  ]
}

private struct RequeueRequest: Request {
  var expiresSeconds: UInt32 = 3_600

  static var title: String? { "MessageRequeuing" }
  static let fields: [Field<RequeueRequest>] = [
    Field(
      "expiresSeconds", .integer(1...31_622_400), \.expiresSeconds, defaultValue: "3600",
      "The message's TTL lasts at least this long from now.")
  ]
}

extension Endpoint<QueueHandler> {
  static let extending = Endpoint(
    "extendClaim", .init(.post, "/v1/inbox/{messageId}/extend", sdk: "queue.extend"),
    "Extends the claim on a message, whose fencing token stays the same.", .agentOrOperator,
    .command, policy: .command(needing: .swarm),
    problems: [.notFound, .forbidden, .claimLost, .isolation, .notReady], QueueHandler.extend)

  static let requeuing = Endpoint(
    "requeueMessage", .init(.post, "/v1/inbox/{messageId}/requeue", sdk: "queue.requeue"),
    "Returns a dead message to the queue, with all its attempts.", .agentOrOperator, .command,
    policy: .command(needing: .swarm),
    problems: [.notFound, .forbidden, .messageState, .isolation, .limitReached, .notReady],
    QueueHandler.requeue)

  static let cancelling = Endpoint(
    "cancelMessage", .init(.delete, "/v1/outbox/{messageId}", sdk: "queue.cancel"),
    "Cancels a queued or dead message that the swarm has sent, or ends a sync.", .agentOrOperator,
    .command, policy: .command(needing: .swarm),
    problems: [.notFound, .forbidden, .messageState, .notReady], QueueHandler.cancel)
}

/// Changes to a message besides its delivery.
extension QueueHandler {
  fileprivate func extend(_ request: ExtensionRequest) throws(APIProblem) -> Deferred<MessageView> {
    try change(in: \.spec.target, kinds: claimableKinds()) {
      .extend($0, token: request.token, leaseSeconds: request.leaseSeconds, at: $1)
    }
  }

  fileprivate func requeue(_ request: RequeueRequest) throws(APIProblem) -> Deferred<MessageView> {
    try change(in: \.spec.target, kinds: claimableKinds() + [.handoff, .sync]) {
      .revive($0, expiresSeconds: request.expiresSeconds, at: $1)
    }
  }

  fileprivate func cancel() throws(APIProblem) -> Deferred<MessageView> {
    try change(in: \.source, kinds: claimableKinds() + [.handoff, .sync]) { .cancel($0, at: $1) }
  }

  private func change(
    in owner: KeyPath<QueuedMessage, SwarmNumber>, kinds: [PeeringKind],
    _ command: @escaping (_ id: UInt64, _ now: UInt64) -> SwarmCommand
  ) throws(APIProblem) -> Deferred<MessageView> {
    let id = UInt64(context.pathParameters[0])
    return try swarms.control.synchronize().then { () throws(APIProblem) in
      let message = try message(id) { $0[keyPath: owner] == localSwarm }.message
      guard kinds.contains(message.spec.kind) else {
        throw APIProblem(.forbidden, "the caller cannot change a \(message.spec.kind) message")
      }
      return try swarms.control.order(
        .swarm(localSwarm, command(message.id, backend.wallMilliseconds)))
    }.map { _ throws(APIProblem) in try message(id) }
  }
}
