internal import ControlCore
internal import Histories
internal import NodeCore
internal import Primitives
internal import RaftCore
internal import Records

/// The driver of the control plane clients.
extension World {
  /// The time after a request's deadline within which the node must respond.
  private static let responseGrace = TimeSpan.seconds(1)
  /// The time after a request's deadline at which the client abandons it.
  private static let clientGrace = TimeSpan.milliseconds(200)

  func planCommands() {
    for client in commands.clients.indices {
      queue.add(.command(client), at: now + .milliseconds(200) + commands.thinkTime())
    }
  }

  /// Sends a client's next operation to a running node.
  func runCommand(_ client: Int) {
    guard !isHealing, commands.clients[client].pending == nil else { return }
    guard !isIdle else { return queue.add(.command(client), at: now + commands.thinkTime()) }
    let step = commands.next(client)
    let liveNodes = nodes.indices.filter {
      nodes[$0].isAlive && !removedNodes.contains($0)
    }
    guard !liveNodes.isEmpty else {
      queue.add(.command(client), at: now + .milliseconds(50))
      return
    }
    let preferredNode = commands.clients[client].preferredNode
    let isSticky = (step.choice >> 32) % 4 > 0
    let randomNode = liveNodes[Int(step.choice % UInt64(liveNodes.count))]
    let node = liveNodes.first { isSticky && $0 == preferredNode } ?? randomNode
    if case .watch(let after) = step.action {
      watch(client, after: after, at: node)
      queue.add(.command(client), at: now + commands.thinkTime())
      return
    }
    sendRequest(client, intrusion(by: client, replacing: step, at: node) ?? step, at: node)
  }

  /// Sometimes returns an intrusion for a locker, once the state machine protects owners.
  private func intrusion(by client: Int, replacing step: CommandClients.Step, at node: Int)
    -> CommandClients.Step?
  {
    guard commands.agent(of: client) != nil, (step.choice >> 40) % 8 == 0,
      nodes[node].withMachine({ $0.control.state.settings.protectsOwners }) ?? false,
      let operation = commands.intrusion(by: client)
    else { return nil }
    return CommandClients.Step(
      action: .intrude(operation), key: step.key, timeout: step.timeout, choice: step.choice)
  }

  /// Checks that an intrusion was refused, or found its target gone.
  private func checkIntrusion(_ reply: ControlReply, at index: Int) {
    guard case .result(let result) = reply else { return }
    if [.refused(.foreignLease), .refused(.operatorKey)].contains(result.outcome) {
      probes[.intrusionRefused] += 1
    } else if !result.isRefused, result.outcome != .unchanged {
      report(
        .ownership, index, "an agent's command on another's lease or key gives \(result.outcome)")
    }
  }

  private func sendRequest(_ client: Int, _ step: CommandClients.Step, at node: Int) {
    let request = commands.makeRequest()
    let name = commands.name(client, step.key)
    let deadline = now + step.timeout
    var handle: History.Handle?
    if let operation = step.action.operation {
      handle = commands.history.begin(
        client: UInt64(client), key: name, operation: operation, at: now.nanoseconds)
      // An operation that cannot be recorded must not be sent.
      guard handle != nil else { return }
      ledger.commandNodes.append(step.timeout < RunLedger.shortTimeout ? nil : node)
    }
    guard let key = ControlName(name) else { preconditionFailure("'\(name)' is not a name") }
    var event = step.action.event(request, key, by: commands.agent(of: client), deadline: deadline)
    if options.mutant == .leaseReads, nodes[node].withMachine({ $0.control.raft.isLeader }) == true,
      case .read(_, let query, _, _) = event
    {
      event = .read(request, query, .local, deadline: deadline)
    }
    commands.clients[client].pending = CommandClients.PendingRequest(
      request: request, node: node, incarnation: nodes[node].incarnation, key: step.key,
      handle: handle,
      deadline: deadline, calledAt: now, isIntrusion: step.action.isIntrusion)
    addToTrace { "client \(client) asks node \(node + 1): \(step.action) of \(name)" }
    queue.add(.commandTimeout(client, request), at: deadline + World.clientGrace)
    enqueue(.control(event), to: node)
  }

  /// Submits a command to a running node without recording it in the history. `completion` is not
  /// called if the process ends first.
  func submitCommand(
    _ operation: ControlOperation, within timeout: TimeSpan, at node: Int,
    completion: @escaping (ControlReply) -> Void
  ) {
    let request = commands.makeRequest()
    adminRequests[request] = (node, completion)
    enqueue(
      .control(.submit(request, operation, idempotencyKey: nil, deadline: now + timeout)), to: node)
  }

  /// Handles a node's response to a request.
  func receive(_ reply: ControlReply, of request: ControlRequestID, at index: Int) {
    audit.mix(0xe5, request.value, UInt64(index))
    if let adminRequest = adminRequests.removeValue(forKey: request) {
      return adminRequest.done(reply)
    }
    if let pending = commands.abandonedRequests[request] {
      commands.abandonedRequests[request] = nil
      checkResponse(to: pending, from: index)
      return
    }
    let owner = commands.clients.firstIndex { $0.pending?.request == request }
    guard let client = owner, let pending = commands.clients[client].pending else {
      report(.exactlyOneResponse, index, "request \(request.value) gets a second response")
      return
    }
    checkResponse(to: pending, from: index)
    addToTrace { "node \(index + 1) answers client \(client): \(reply)" }
    if pending.isIntrusion {
      checkIntrusion(reply, at: index)
    } else {
      trackLease(reply, pending, client)
    }
    finish(pending, of: client, World.result(of: reply))
  }

  private func checkResponse(to pending: CommandClients.PendingRequest, from index: Int) {
    if pending.node != index || pending.incarnation != nodes[index].incarnation {
      report(
        .exactlyOneResponse, index, "request \(pending.request.value) belongs to another node")
    }
    // A paused process cannot respond until it resumes.
    if now > max(pending.deadline, nodes[index].pausedUntil) + World.responseGrace {
      report(.exactlyOneResponse, index, "request \(pending.request.value) gets a late response")
    }
  }

  private func finish(
    _ pending: CommandClients.PendingRequest, of client: Int, _ result: HistoryResult
  ) {
    let succeeded = result != .unknown && result != .refused
    commands.clients[client].preferredNode = succeeded ? pending.node : nil
    if !pending.isIntrusion {
      updateClient(result, client, pending.key)
      recordCommandResult(result)
    }
    if let handle = pending.handle {
      commands.history.complete(handle, result, at: now.nanoseconds)
    }
    commands.clients[client].pending = nil
    if !isHealing { queue.add(.command(client), at: now + commands.thinkTime()) }
  }

  /// Times a request out at the client. The node must still respond.
  func abandonCommand(_ client: Int, _ request: ControlRequestID) {
    guard let pending = commands.clients[client].pending, pending.request == request else { return }
    commands.abandonedRequests[request] = pending
    finish(pending, of: client, .unknown)
  }

  private func updateClient(_ result: HistoryResult, _ client: Int, _ key: Int) {
    switch result {
    case .written(let version), .value(_, let version), .conflict(let version):
      commands.clients[client].versions[key] = version
    case .absent, .deleted: commands.clients[client].versions[key] = 0
    case .acquired(let token): commands.clients[client].hold = (key, token)
    case .released, .lost: commands.clients[client].hold = nil
    case .unknown, .refused, .held, .observed: break
    }
  }

  private static func result(of reply: ControlReply) -> HistoryResult {
    switch reply {
    case .unknown: return .unknown
    case .unavailable, .overloaded, .votersMissing: return .refused
    case .answer(let response, _):
      guard case .entry(let entry) = response.content else { return .refused }
      guard let entry else { return .absent }
      return .value(String(decoding: entry.value, as: UTF8.self), version: entry.version)
    case .result(let result):
      switch result.outcome {
      case .put: return .written(version: result.revision)
      case .deleted: return .deleted(version: result.revision)
      case .unchanged: return .absent
      case .lockHeld(let token): return .acquired(token: token)
      case .lockReleased: return .released
      case .refused(let refusal): return World.result(of: refusal)
      case .leaseGranted, .leaseRenewed, .leaseEnded, .lockQueued, .waitCancelled,
        .memberChanged, .settingChanged, .webhooksChanged, .swarmsChanged:
        return .refused
      }
    }
  }

  private static func result(of refusal: ControlRefusal) -> HistoryResult {
    switch refusal {
    case .conditionFailed(let version): .conflict(version: version)
    case .lockTaken: .held
    case .notHolder, .staleToken: .lost
    // An earlier attempt may have been applied.
    case .stale, .sessionExpired: .unknown
    case .storeFull, .leaseUnknown, .leaseOutOfRange, .tooManyLeases, .leaseFull,
      .tooManyWaiters, .memberRemoved, .tooManyMembers, .lastVoter, .settingOutOfRange,
      .idempotencyReused, .tooManyUnacknowledged, .tooManyNames, .tooManyWebhooks, .notOwner,
      .foreignLease, .leasedKey, .operatorKey, .suspended, .tooManySuspensions, .swarm, .member:
      .refused
    }
  }

  /// Ends a crashed node's pending requests with an unknown result. Their clients fail over.
  func abortCommands(at index: Int) {
    adminRequests = adminRequests.filter { $0.value.node != index }
    for entry in commands.abandonedRequests.entries where entry.value.node == index {
      commands.abandonedRequests[entry.key] = nil
    }
    for client in commands.clients.indices {
      guard let pending = commands.clients[client].pending, pending.node == index else { continue }
      finish(pending, of: client, .unknown)
    }
  }
}

extension CommandAction {
  /// Returns the control plane event for this action.
  func event(_ request: ControlRequestID, _ key: ControlName, by agent: AgentID?, deadline: Instant)
    -> ControlPlaneEvent
  {
    func submit(_ operation: ControlOperation) -> ControlPlaneEvent {
      let command = agent.map { ControlOperation.asAgent($0, operation) } ?? operation
      return .submit(request, command, idempotencyKey: nil, deadline: deadline)
    }
    switch self {
    case .register(.put(let value)):
      return submit(.put(key: key, value: Array(value.utf8)))
    case .register(.compareAndSet(let expected, let value)):
      let condition: ControlCondition = expected == 0 ? .mustBeAbsent : .version(expected)
      return submit(.put(key: key, value: Array(value.utf8), condition: condition))
    case .register(.delete(let expected)):
      return submit(.delete(key: key, version: expected))
    case .register(.get), .register(.lock), .register(.unlock), .register(.watch), .watch:
      return .read(request, .get(key: key), .linearizable, deadline: deadline)
    case .grant: return submit(.grantLease(ttlMilliseconds: CommandClients.leaseMilliseconds))
    case .intrude(let operation): return submit(operation)
    case .renew(let lease): return submit(.renewLease(lease))
    case .lock(let lease): return submit(.acquireLock(name: key, lease: lease, wait: false))
    case .unlock(let lease, let token):
      return submit(.releaseLock(name: key, lease: lease, token: token))
    }
  }
}
