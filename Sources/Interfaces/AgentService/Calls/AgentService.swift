package import ControlCore
internal import Crypto
internal import OperationCore
package import Primitives
package import Records

/// What agents and operators may do at a node, whichever door they come through.
///
/// A door finds the endpoint that is asked for, and turns its message into the endpoint's request;
/// the service judges that, reads or writes, and says what came of it. It knows no messages.
///
/// ```
/// door ── request ──► Endpoint ──► Call ──► AgentBackend
///      ◄── Output or problem, now or later ◄──┘
/// ```
///
/// Invariants:
/// - **A1** Every request is answered once: see `Deferred`.
/// - **A2** Of several requests that would write one object, one is under way at a time; the others
///   wait for it and are then handled anew, so that they find what it wrote.
/// - **A3** "Unknown" is never reported as "failed": a write whose deadline passes ends with the
///   names of its operations.
///
/// Confined to the loop thread of the node, which must outlive it.
package final class AgentService {
  /// The node behind the service.
  package unowned let backend: any AgentBackend
  /// The final ledger; `nil` on a node of a cluster without finality.
  private(set) weak var finality: (any LedgerBackend)?
  var metrics = ServiceMetrics()
  var familiar = CompatibilityMetrics()
  /// Objects that are being written (A2).
  var underWay: Set<ObjectKey> = []
  /// What answers amount to.
  var decisions = Decisions()
  /// Answers at rest that were read for that.
  var readAnswers = ReadAnswers()
  /// Second opinions.
  var estimates = Estimates()
  /// Reads that are under way, with the requests for the same that came meanwhile.
  var reads: [[RowQuery]: [(Result<[RowSet], ReadFault>) -> Void]] = [:]
  /// What clients may ask for again without knowing that it is there.
  var undecided = UndecidedCreations()
  /// The latest leadership transfers that came with an idempotency key.
  var transfers: [KeyedTransfer] = []
  /// Tokens of sessions that were checked.
  var sessions = KnownSessions()
  /// Requests that wait for their token to be known.
  var tokenWaits = 0
  /// What happens, for those who follow it.
  package private(set) lazy var events = EventFeed(of: self)
  /// Whether every request that writes the lane or the control state is rejected.
  package var isReadOnly = false
  /// The settings of access control that are on at this node, whatever the cluster's are.
  package var accessFloor: Set<ControlSetting> = []
  /// Told of every change that the operator asks for, once it has an outcome.
  package var onOperatorAction: (OperatorAction) -> Void = { _ in }
  /// The commands of agents in the current minute.
  var commandCounts = CommandCounts()
  /// Where webhooks may lead.
  package var webhookHosts = HostRules()
  /// Delivers webhooks, where a node does that.
  package var webhooks: WebhookDispatcher?
  /// What the node keeps of memories, where it keeps any; held weakly.
  package weak var memories: (any MemoryBackend)?
  /// Whether the swarm is closed for a repair.
  private var isSuspended = false

  /// Serves a node, with its final ledger if it keeps one, which is held weakly.
  package init(backend: any AgentBackend, finality: (any LedgerBackend)? = nil) {
    self.backend = backend
    self.finality = finality
    backend.feedWatch = events
  }

  /// Ends all event subscriptions, and refuses requests for the swarm's data until `resume`.
  package func suspend() {
    isSuspended = true
    events.close()
  }

  /// Serves a reopened swarm. It may hold less than before, so nothing derived from it is kept.
  package func resume() {
    isSuspended = false
    events.reopen()
    decisions.known = KnownOutcomes()
    readAnswers = ReadAnswers()
    estimates.last = nil
    sessions = KnownSessions()
  }

  /// Refuses a request for the swarm's data while the swarm is closed.
  func requireSwarm() throws(APIProblem) {
    guard isSuspended else { return }
    throw APIProblem(
      .notReady, "\(Trouble.repairing.meaning)", pauseSeconds: 1, causes: [.repairing])
  }

  /// Carries out what a request asks of an endpoint; `values` have passed the endpoint's rules.
  package func run(
    _ endpoint: Endpoint, _ call: RequestContext, _ values: FieldValues
  ) throws(APIProblem) -> Deferred<Output> {
    if isSuspended, !Endpoint.ofNode.contains(endpoint.name) { try requireSwarm() }
    if let agent = call.credentials.agent {
      familiar.agents.note(agent.agent, at: backend.now)
    }
    if isReadOnly, endpoint.use == .lane || endpoint.use == .command {
      throw APIProblem(
        readOnlyAt: NodeID(key: backend.identity.key.publicKey), among: backend.members)
    }
    if case .lane = endpoint.use, call.options.level == .final { _ = try runningFinality() }
    try checkSession(of: call, endpoint, values)
    // Keep-alives come every few seconds and change nothing that an auditor looks for.
    guard call.credentials.isOperator, endpoint.takesKey, endpoint.name != "keepLease" else {
      return try endpoint.run(call, values)
    }
    return try audited(endpoint, call) { () throws(APIProblem) in try endpoint.run(call, values) }
  }

  /// A refusal as it is sent: it says truly when to come back.
  package func dated(_ problem: APIProblem) -> APIProblem {
    problem.prolonged(by: backend.troubles, atMilliseconds: backend.wallMilliseconds)
  }

  /// Adds what the service and its node count.
  package func writeMetrics(into text: inout MetricsText) {
    text.write(metrics)
    text.write(decisions)
    text.write(events)
    if let webhooks { text.write(webhooks) }
    text.write(backend.troubles)
    writeFamiliarMetrics(into: &text)
    backend.writeMetrics(into: &text)
  }
}

/// One request under way: who asks, what it is about, and how it is to be served.
package struct RequestContext {
  let service: AgentService
  /// Who asks.
  package internal(set) var credentials: Credentials
  /// What the client has seen or written elsewhere: this node is at least that far.
  let position: SwarmPosition
  var options: CallOptions
  /// What the request is about, as its address names it.
  let names: [String]
  /// What the client sent: the same bytes mean the same request.
  let bytes: [UInt8]
  /// When the request came in.
  let start: Instant
  /// Whether the client has gone away; to be asked now and then by what waits long.
  let hasLeft: () -> Bool
  /// Whether it is handled once more, because what it wrote had been written through another node.
  var isOnceMore = false
  /// What it creates, of things that have no name of their own.
  var creation: IdempotentID?
  /// The request as `write` records it, inside `once`.
  var keyed: KeyedRequest?
  /// Whether the answer shows the receipts of a write that became final and was accepted.
  var showsReceipts = true

  /// Takes a request that a door has read.
  package init(
    _ service: AgentService, by credentials: Credentials, seeing position: SwarmPosition,
    _ options: CallOptions, about names: [String], bytes: [UInt8], since start: Instant,
    hasLeft: @escaping () -> Bool
  ) {
    self.service = service
    self.credentials = credentials
    self.position = position
    self.options = options
    self.names = names
    self.bytes = bytes
    self.start = start
    self.hasLeft = hasLeft
  }

  var backend: any AgentBackend { service.backend }

  /// The agent that asks; only where the endpoint is for agents.
  var agent: AgentSummary {
    guard let agent = credentials.agent else { preconditionFailure("nobody knows who asks") }
    return agent
  }

  /// Until when the client waits.
  var deadline: Instant { start + .milliseconds(UInt64(options.timeoutMilliseconds)) }

  /// How much of the client's patience is left.
  var remainingMilliseconds: Int {
    let elapsed = backend.now.since(start).nanoseconds / 1_000_000
    return max(0, options.timeoutMilliseconds - Int(min(elapsed, 1 << 32)))
  }
}
