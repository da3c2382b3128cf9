internal import SwarmBackend
internal import HandlerKit
internal import SwarmState
internal import Operations
internal import ControlService
internal import ControlCore
internal import Primitives
internal import Records
package import ServiceKit

extension Endpoint<QueueHandler> {
  package static let queue: [Endpoint] = [
    Endpoint(
      "sendMessage", .init(.post, "/v1/outbox", sdk: "queue.send", status: 201),
      "Sends a message to a peered swarm.", .agentOrOperator, .command,
      policy: .command(needing: .swarm),
      problems: [
        .isolation, .forbidden, .notFound, .wrongPolicy, .swarmTerminating, .limitReached,
        .swarmFull,
      ], QueueHandler.send),
    Endpoint(
      "listOutbox", .init(.get, "/v1/outbox", sdk: "queue.outbox"),
      "Lists the messages that the swarm has sent, by ID.", .agentOrOperator, .control,
      policy: .read(of: .swarm)
    ) { handler in { request throws(APIProblem) in try handler.list(request, isInbox: false) } },
    Endpoint(
      "getMessage", .init(.get, "/v1/outbox/{messageId}", sdk: "queue.get"),
      "Returns a message that the swarm has sent.", .agentOrOperator, .control,
      policy: .read(of: .swarm),
      problems: [.notFound], QueueHandler.get),
    Endpoint(
      "listInbox", .init(.get, "/v1/inbox", sdk: "queue.inbox"),
      "Lists the messages to the swarm, by ID.", .agentOrOperator, .control,
      policy: .read(of: .swarm)
    ) { handler in { request throws(APIProblem) in try handler.list(request, isInbox: true) } },
    Endpoint(
      "claimMessages", .init(.post, "/v1/inbox/claim", sdk: "queue.claim"),
      "Leases messages by priority. Delivery is at least once.", .agentOrOperator, .command,
      policy: .command(needing: .swarm),
      problems: [.forbidden], QueueHandler.claim),
    settling(
      .ack, "Completes a claimed message. A hand-off's question is then asked in this swarm."),
    settling(.retry, "Returns a claimed message to the queue, after a backoff."),
    settling(.reject, "Refuses a claimed message for good."), extending, requeuing, cancelling,
    Endpoint(
      "reportPool", .init(.put, "/v1/pool", sdk: "swarms.reportPool"),
      "Reports a worker pool's utilization for 15 s, and returns the size that it should have.",
      .agentOrOperator, .node, policy: .command(needing: .swarm), changesNode: true,
      problems: [.forbidden, .notFound],
      QueueHandler.reportPool),
  ]

  private static func settling(_ verdict: QueuedMessage.Verdict, _ summary: String) -> Endpoint {
    Endpoint(
      "\(verdict)Message",
      .init(.post, "/v1/inbox/{messageId}/\(verdict)", sdk: "queue.\(verdict)"), summary,
      .agentOrOperator, .command, policy: .command(needing: .swarm),
      problems: [.notFound, .forbidden, .claimLost, .isolation, .notReady, .swarmFull]
    ) { handler in { request throws(APIProblem) in try handler.settle(request, verdict) } }
  }
}

extension QueueHandler {
  /// This swarm's number; 0 in `main`, which neither sends nor receives messages.
  var localSwarm: SwarmNumber { swarms.budget?.number ?? 0 }

  /// The kinds that the caller may claim and settle. Hosts claim `sync` themselves.
  func claimableKinds() throws(APIProblem) -> [PeeringKind] {
    let caller = context.credentials
    if caller.isOperator { return [.share, .notify] }
    guard !caller.isReadOnly else {
      throw APIProblem(.forbidden, "an agent without capabilities can only read")
    }
    return caller.capabilities.contains(.ask) ? [.handoff, .notify] : [.notify]
  }

  func message(_ id: UInt64?, where isOwn: (QueuedMessage) -> Bool = { _ in true })
    throws(APIProblem) -> MessageView
  {
    guard let message = id.flatMap({ swarms.state.queue[$0] }), isOwn(message) else {
      throw APIProblem(SwarmRefusal.unknownMessage)
    }
    return MessageView(message, in: swarms.state)
  }

  fileprivate func get() throws(APIProblem) -> Deferred<MessageView> {
    try swarms.control.synchronize().map { () throws(APIProblem) in
      try message(UInt64(context.pathParameters[0])) { $0.source == localSwarm }
    }
  }

  fileprivate func list(_ request: MessagesRequest, isInbox: Bool) throws(APIProblem) -> Deferred<
    MessageList
  > {
    try swarms.control.synchronize().map {
      let state = swarms.state
      let stateFilter = request.state.flatMap(QueuedMessage.State.init(caseName:))
      let page = state.queue.page(
        of: localSwarm, isInbox: isInbox, after: request.after, limit: request.limit + 1
      ) { stateFilter == nil || $0.reportedState == stateFilter }
      return MessageList(
        messages: page.prefix(request.limit).map { MessageView($0, in: state) },
        more: page.count > request.limit)
    }
  }

  fileprivate func reportPool(_ request: PoolRequest) throws(APIProblem) -> Deferred<PoolTarget> {
    _ = try claimableKinds()
    guard let swarm = swarms.state.swarm(localSwarm) else {
      throw APIProblem(.notFound, "main has no autoscaler; use /v1/swarms/NAME/pool")
    }
    try swarms.budget?.record(pool: request.pool, busy: request.busy, total: request.total)
    return .now(PoolTarget(agents: swarm.scale.agents))
  }

  // MARK: Sending

  fileprivate func send(_ request: MessageRequest) throws(APIProblem) -> Deferred<MessageView> {
    let kind = PeeringKind(caseName: request.kind) ?? .notify
    guard try claimableKinds().contains(.share) || kind != .share else {
      throw APIProblem(.forbidden, "share requires the swarm's admin token")
    }
    return try swarms.control.synchronize().then { () throws(APIProblem) in
      let target = try shared.peer(named: request.target, for: kind)
      guard kind != .handoff || !target.genesis.isSigned else { throw .unsignedHandOff }
      var spec = MessageSpec(
        to: target.number, kind,
        body: Array(request.body.utf8))
      let body = try MessageBody.read(spec)
      spec.priority = UInt8(request.priority)
      spec.expiresSeconds = request.expiresSeconds
      spec.attemptsMax = request.attemptsMax
      spec.periodSeconds = body.seconds
      spec.amount = body.amount
      return try checkReference(body, of: kind).then { [spec] () throws(APIProblem) in
        try swarms.control.order(.swarm(localSwarm, .enqueue(spec, at: backend.wallMilliseconds)))
      }
    }.map { result throws(APIProblem) in try message(result.revision) }
  }

  /// Checks that what a message refers to exists. A question must be as durable as its message.
  private func checkReference(_ body: MessageBody, of kind: PeeringKind) throws(APIProblem)
    -> Deferred<Void>
  {
    if kind == .sync {
      guard let policy = backend.lookUp({ $0.collection(body.collection) })?.policy else {
        throw APIProblem(.notFound, "collection \(body.collection) not found")
      }
      guard policy.isRegister else {
        throw APIProblem(.wrongPolicy, "counters and sets cannot be synced")
      }
    }
    guard let id = body.question else { return .now(()) }
    let question = try questions.load(id)
    var call = self
    call.context.options.consistency = "quorum"
    return try call.writing.awaitLevel(of: [OperationID(question.stamp)])
  }

  // MARK: Claiming

  fileprivate func claim(_ request: ClaimRequest) throws(APIProblem) -> Deferred<MessageList> {
    let kinds = try claimableKinds()
    guard localSwarm != 0 else { return .now(MessageList(messages: [])) }
    return try claim(request, kinds).then {
      messages throws(APIProblem) in
      try attachQuestions(messages, from: 0, until: backend.now + .seconds(2)).map {
        MessageList(messages: $0)
      }
    }
  }

  /// Claims messages; while there are none, waits for one and retries.
  private func claim(
    _ request: ClaimRequest, _ kinds: [PeeringKind]
  ) throws(APIProblem) -> Deferred<[MessageView]> {
    if let revocation { throw revocation }
    let command = SwarmCommand.claim(
      kinds, limit: request.limit, leaseSeconds: request.leaseSeconds, at: backend.wallMilliseconds)
    let deadline = backend.now + .milliseconds(UInt64(context.options.timeoutMilliseconds))
    return try swarms.control.submit(
      .swarm(localSwarm, command), commandID: context.commandID, until: deadline
    ).then {
      result throws(APIProblem) in
      let messages =
        result.outcome == .swarmsChanged ? swarms.state.queue.claimed(with: result.revision) : []
      guard messages.isEmpty else {
        return .now(messages.map { MessageView($0, in: swarms.state) })
      }
      return try awaitMessage(kinds, until: context.start + .seconds(request.waitSeconds)).then {
        isReady throws(APIProblem) in
        isReady && !context.isDisconnected() ? try claim(request, kinds) : .now([])
      }
    }
  }

  private func awaitMessage(_ kinds: [PeeringKind], until deadline: Instant) -> Deferred<Bool> {
    guard backend.now < deadline else { return .now(false) }
    return .later { done in
      backend.requestWaits.begin(.event, on: .inbox, until: deadline) { () -> Bool? in
        guard isServing else { return false }
        return swarms.state.queue.ready(for: localSwarm, kinds, limit: 1).isEmpty ? nil : true
      } completion: {
        done(.success($0 ?? false))
      }
    }
  }

  /// Attaches fencing tokens and fetches questions sequentially, since a peer limits concurrent
  /// requests.
  private func attachQuestions(_ messages: [MessageView], from index: Int, until deadline: Instant)
    throws(APIProblem) -> Deferred<[MessageView]>
  {
    guard index < messages.count else { return .now(messages) }
    let needsQuestion = messages[index].message.spec.kind == .handoff && backend.now < deadline
    return try (needsQuestion ? exchange.fetch(messages[index].message) : .now(nil)).then {
      content throws(APIProblem) in
      var messages = messages
      messages[index].includesToken = true
      messages[index].question = content
      return try attachQuestions(messages, from: index + 1, until: deadline)
    }
  }

  fileprivate func settle(_ request: SettlementRequest, _ verdict: QueuedMessage.Verdict)
    throws(APIProblem) -> Deferred<MessageView>
  {
    let kinds = try claimableKinds()
    let id = UInt64(context.pathParameters[0])
    return try swarms.control.synchronize().then { () throws(APIProblem) -> Deferred<String> in
      let message = try message(id) { $0.spec.target == localSwarm }.message
      guard kinds.contains(message.spec.kind) else {
        throw APIProblem(.forbidden, "the caller cannot settle a \(message.spec.kind) message")
      }
      guard verdict == .ack, message.spec.kind == .handoff else { return .now(request.result) }
      guard message.state == .claimed, message.token == request.token else {
        return .now(String(decoding: message.result, as: UTF8.self))
      }
      guard swarms.state.permits(message) else { throw APIProblem(SwarmRefusal.isolation) }
      return try exchange.ask(handedOff: message, as: context.credentials)
    }.then { result throws(APIProblem) in
      try swarms.control.order(
        .swarm(
          localSwarm,
          .settle(
            id ?? 0, token: request.token, verdict, result: Array(result.utf8),
            at: backend.wallMilliseconds)))
    }.map { _ throws(APIProblem) in try message(id) }
  }
}
