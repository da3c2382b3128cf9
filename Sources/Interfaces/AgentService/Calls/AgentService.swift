internal import ExecutionCore
internal import Operations
internal import PanelCore
package import ControlCore
internal import ControlService
internal import Crypto
package import MemoryService
package import Primitives
internal import Records
package import ServiceKit
internal import SwarmState

/// The node's API, independent of any transport.
///
/// This module serves agents, questions, records, the ledger and events, and joins them with
/// `ControlService` and `MemoryService` in one table of endpoints.
///
/// An API finds the endpoint that is asked for, and turns its message into the endpoint's request;
/// the service judges that, reads or writes, and says what came of it. It knows no messages.
///
/// ```
/// API  ── request ──► Endpoint ──► handler ──► backend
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
  /// Authenticates requests.
  package let access: AccessControl
  private(set) lazy var writer = LaneWriter(backend: backend, history: reader, finality: finality)
  private(set) lazy var control = ControlPlaneState(
    backend: backend.controlPlane, clock: backend, access: access, writer: writer)
  let metrics = CompatibilityMetrics()
  let outcomes: OutcomeService
  let reader: RowReader
  /// What happens, for those who follow it.
  package private(set) lazy var events = EventFeed(of: self)
  /// Whether every request that writes the lane or the control state is rejected.
  package var isReadOnly = false
  /// The settings of access control that are on at this node, whatever the cluster's are.
  package var accessFloor: Set<ControlSetting> {
    get { access.floor }
    set { access.floor = newValue }
  }
  /// Told of every change that the operator asks for, once it has an outcome.
  package var onOperatorAction: (OperatorAction) -> Void = { _ in }
  /// Told of every response to a request with a trace ID.
  package var onTraced:
    (_ trace: String, _ operation: String, _ status: Int, _ milliseconds: UInt64) -> Void = {
      _, _, _, _ in
    }
  /// Called by `suspend`, to close the connections that waited for events.
  package var onSuspend: () -> Void = {}
  /// Where webhooks may lead.
  package var webhookHosts = HostRules()
  /// Delivers webhooks, where a node does that.
  package var webhooks: WebhookDispatcher?
  /// What the node keeps of memories, where it keeps any; held weakly.
  package weak var memories: (any MemoryBackend)? {
    didSet { control.memories = memories }
  }
  /// The node's view of all swarms; held weakly.
  package weak var directory: (any SwarmDirectory)?
  /// The swarm's usage and limits; `nil` in `main`.
  package var budget: SwarmBudget?
  /// The swarm's name.
  package var swarm = "main"
  /// The swarm as positions name it.
  let positionTag: UInt64?
  /// Whether the swarm is closed for a repair.
  private var isSuspended = false
  /// Whether the node is about to stop, which ends long polls.
  package var isStopping = false

  var isServing: Bool { !isSuspended && !isStopping }

  /// Serves a node, with its final ledger if it keeps one, which is held weakly.
  package init(backend: any AgentBackend, finality: (any LedgerBackend)? = nil) {
    self.backend = backend
    self.finality = finality
    positionTag = backend.swarmID.map(SwarmPosition.tag)
    access = AccessControl(backend: backend)
    outcomes = OutcomeService(backend, metrics)
    reader = RowReader(backend, metrics)
    backend.feedWatch = events
  }

  /// Ends all event subscriptions, and refuses requests for the swarm's data until `resume`.
  package func suspend() {
    isSuspended = true
    onSuspend()
    events.close()
  }

  /// Serves a reopened swarm. It may hold less than before, so nothing derived from it is kept.
  package func resume() {
    isSuspended = false
    events.reopen()
    outcomes.reset()
    access.forgetSessions()
  }

  /// Refuses a request for the swarm's data while the swarm is closed.
  func requireSwarm() throws(APIProblem) {
    guard isSuspended else { return }
    throw APIProblem(
      .notReady, "\(Trouble.repairing.meaning)", pauseSeconds: 1, causes: [.repairing])
  }

  package var entryPolicy: EntryPolicy {
    EntryPolicy(
      readOnlyNode: isReadOnly ? NodeID(key: backend.identity.key.publicKey) : nil,
      closed: access.floor)
  }

  package var pipeline: RequestPipeline { RequestPipeline(service: self) }

  /// Returns the names of the panels that a caller may ask.
  package func panels(askableBy caller: Credentials) throws(APIProblem) -> [String] {
    try requireSwarm()
    guard let agent = caller.agent?.agent else { return [] }
    return backend.finalSummary.panels.panels(askableBy: agent).map(\.name)
  }

  /// Returns the path by which clients reach something of this swarm.
  package func path(_ local: String) -> String {
    backend.swarmID == nil ? local : "/v1/swarms/\(swarm)\(local.trimmingPrefix("/v1"))"
  }

  /// A refusal as it is sent: it says truly when to come back.
  package func dated(_ problem: APIProblem) -> APIProblem {
    problem.prolonged(by: backend.troubles, atMilliseconds: backend.wallMilliseconds)
  }

  /// Adds what the service and its node count.
  package func writeMetrics(into text: inout MetricsText) {
    text.write(writer.metrics)
    text.write(access)
    text.write(outcomes.decisions)
    text.write(events)
    text.family("swarmoracle_consultations_open", .gauge, "Questions to panels without a result.")
    text.sample(UInt64(backend.finalSummary.panels.open.count))
    if let webhooks { text.write(webhooks) }
    text.write(backend.troubles)
    writeCompatibilityMetrics(into: &text)
    backend.writeMetrics(into: &text)
  }
}
