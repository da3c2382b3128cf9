internal import SwarmBackend
package import HandlerKit
internal import ControlService
internal import Crypto
internal import Operations
internal import Primitives
internal import Records
package import ServiceKit
internal import SwarmState

/// The enforcement of `EndpointPolicy`, which every authenticated request of any protocol passes.
///
/// ```
/// scope (403) ─ availability (503) ─ read-only node (421) ─ rights (403) ─ stalled disk (503)
///   ─ priority and quota (503, 507) ─ finality (503) ─ handler ─ audit
/// ```
package struct RequestPipeline: EndpointCaller {
  let service: AgentService

  private var backend: any AgentBackend { service.backend }

  /// Runs an endpoint; `values` have passed its validation.
  package func run(_ endpoint: ServiceEndpoint, _ call: RequestContext, _ values: FieldValues)
    throws(APIProblem) -> Deferred<Output>
  {
    try check(endpoint, call, values)
    // The control plane keeps its own deadlines, and needs no disk of a follower.
    if endpoint.use == .command || endpoint.use == .control {
      return try admit(endpoint, call, values)
    }
    return try DiskDeadline(call, isWrite: endpoint.takesKey, on: backend).run {
      () throws(APIProblem) in try admit(endpoint, call, values)
    }
  }

  package func call<Handler: SwarmHandler, Input, Result>(
    _ endpoint: TypedEndpoint<Handler, Input, Result>, _ input: Input, on handler: Handler
  ) throws(APIProblem) -> Deferred<Result> {
    try endpoint.call(input) { (caller: (service: AgentService, context: RequestContext)) in
      var handler = handler
      handler.context = caller.context
      return handler
    } through: { erased throws(APIProblem) in
      try run(erased, handler.context, FieldValues())
    }
  }

  /// Applies the checks up to the rights. That is all for a stream, which has no handler.
  package func check(_ endpoint: ServiceEndpoint, _ call: RequestContext, _ values: FieldValues)
    throws(APIProblem)
  {
    let policy = endpoint.policy.resolved(for: values)
    if policy.scope == .cluster || policy.scope == .lifecycle, backend.swarmID != nil {
      throw APIProblem(
        .forbidden, "\(endpoint.name) is an operation of the cluster; call it without a swarm")
    }
    if policy.availability == .swarm { try service.shared.requireSwarm() }
    if call.isInternal { return }
    if endpoint.isWrite, let node = call.readOnlyEntry ?? service.entryPolicy.readOnlyNode {
      throw APIProblem(
        readOnlyAt: node,
        among: backend.controlPlane.members.filter {
          backend.swarmID == nil || backend.isMember($0.node)
        })
    }
    guard let agent = call.credentials.agent else { return }
    service.shared.metrics.agents.note(agent.agent, at: backend.now)
    // In `main`, agents without capabilities have been released with the right to write.
    if policy.right == .write,
      agent.capabilities == .readOnly || agent.capabilities.isEmpty && backend.swarmID != nil
    {
      throw APIProblem(
        .forbidden, "agent \(agent.agent) can only read; use an agent that has a capability")
    }
    guard policy.sessions != .all, let session = call.credentials.session else { return }
    guard policy.sessions == .unrestricted else {
      throw APIProblem(.forbidden, "a session cannot call \(endpoint.name); use the API key")
    }
    guard session.isRestricted || session.capabilities != agent.capabilities else { return }
    throw APIProblem(
      .forbidden,
      "a session with restricted capabilities cannot erase or share a space, change a panel, or"
        + " delete by filter; use the API key")
  }

  private func admit(_ endpoint: ServiceEndpoint, _ call: RequestContext, _ values: FieldValues)
    throws(APIProblem) -> Deferred<Output>
  {
    guard let budget = service.shared.budget else { return try serve(endpoint, call, values) }
    var call = call
    call.position.swarm = service.shared.positionTag
    guard endpoint.use == .lane else { return try serve(endpoint, call, values) }
    return try budget.admit(endpoint.policy.resolved(for: values).quota, call, values) {
      [call] () throws(APIProblem) in
      // It may have waited.
      try service.shared.requireSwarm()
      return try serve(endpoint, call, values)
    }
  }

  private func serve(_ endpoint: ServiceEndpoint, _ call: RequestContext, _ values: FieldValues)
    throws(APIProblem) -> Deferred<Output>
  {
    if endpoint.use == .lane, call.options.level == .final {
      _ = try service.shared.runningFinality()
    }
    if call.credentials.isOperator, endpoint.policy.audit != .none {
      return try service.audited(endpoint, call) { () throws(APIProblem) in
        try endpoint.run((service, call), values)
      }
    }
    guard backend.hasUnloaded, let question = call.names.first.flatMap({ QuestionID(text: $0) })
    else { return try endpoint.run((service, call), values) }
    return try backend.prefetching([question], for: ()).then { () throws(APIProblem) in
      try endpoint.run((service, call), values)
    }
  }
}
