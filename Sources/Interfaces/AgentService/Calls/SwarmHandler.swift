internal import AnswerCore
internal import ExecutionCore
internal import MemoryService
internal import PanelCore
internal import ControlService
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

/// A handler of one request to a subject of this module.
///
/// A handler's service is private to its declaration below, so the code of a subject reaches only
/// the backend protocols and collaborators that are listed there.
protocol SwarmHandler: SendableMetatype {
  var context: RequestContext { get }

  init(handle: ServiceHandle, context: RequestContext)
}

extension SwarmHandler {
  init(service: AgentService, context: RequestContext) {
    self.init(handle: ServiceHandle(service: service), context: context)
  }

  var agent: AgentSummary { context.agent }
  var wantsFinal: Bool { context.options.consistency == "final" }
}

/// A reference to the service that only this file can follow.
struct ServiceHandle {
  fileprivate let service: AgentService
}

/// A handler of a subject that has rows in the swarm's tables.
protocol TableHandler: SwarmHandler, LaneHandler {
  var handle: ServiceHandle { get }
}

extension TableHandler {
  var writer: LaneWriter { handle.service.writer }
  var reader: RowReader { handle.service.reader }
  /// The same request at the final ledger.
  var finalReads: LedgerHandler { LedgerHandler(handle: handle, context: context) }

  var isServing: Bool { handle.service.isServing }
  /// The refusal of a caller that was revoked while its request waited.
  var revocation: APIProblem? { handle.service.access.refusal(of: context.credentials) }

  func finalLedger() throws(APIProblem) -> any LedgerBackend { try handle.service.finalLedger() }
}

/// The handler of agents and their keys.
struct AgentHandler: TableHandler {
  let handle: ServiceHandle
  var context: RequestContext

  var backend: any TableBackend & AccessBackend { handle.service.backend }
  var control: ControlHandler { ControlHandler(handle.service.control, context) }
  var budget: SwarmBudget? { handle.service.budget }
}

/// The handler of session tokens.
struct SessionHandler: TableHandler {
  let handle: ServiceHandle
  var context: RequestContext

  var backend: any TableBackend & AccessBackend { handle.service.backend }
  var members: [MemberStatus] { handle.service.backend.controlPlane.members }
  var swarms: ManagementHandler { ManagementHandler(handle: handle, context: context) }
}

/// The handler of questions, answers and debates.
struct QuestionHandler: TableHandler {
  let handle: ServiceHandle
  var context: RequestContext

  var backend: any TableBackend & ReadBackend & AccessBackend { handle.service.backend }
  var outcomes: OutcomeService { handle.service.outcomes }
  var finality: (any LedgerBackend)? { handle.service.finality }
  var feedPosition: SwarmPosition { handle.service.events.position }
  var metrics: CompatibilityMetrics { handle.service.metrics }
  var members: [MemberStatus] { handle.service.backend.controlPlane.members }

  /// The question, if this node knows it.
  func knownQuestion() throws(APIProblem) -> QuestionSummary {
    let id = try context.questionID()
    guard let question = backend.summary(of: id) else { throw backend.unknownQuestion(id) }
    return question
  }
}

/// The handler of panels and their consultations.
struct PanelHandler: TableHandler {
  let handle: ServiceHandle
  var context: RequestContext

  var backend: any TableBackend & AccessBackend { handle.service.backend }
  var root: String { handle.service.path("/v1") }
  var directory: PanelDirectory { handle.service.backend.finalSummary.panels }

  /// The store of the texts, with a timeout that starts now, since the request may have waited.
  var memory: MemoryHandler {
    let service = handle.service
    let renewed = RequestContext(
      by: context.credentials, seeing: context.position, context.options, about: [], bytes: [],
      since: backend.now, hasLeft: context.hasLeft)
    return MemoryHandler(service.backend, service.memories, writer, service.control, renewed)
  }

  func requireFinality() throws(APIProblem) { _ = try handle.service.runningFinality() }
}

/// The handler of collections and their records.
struct RecordHandler: TableHandler {
  let handle: ServiceHandle
  var context: RequestContext

  var backend: any TableBackend & ClockBackend { handle.service.backend }
}

/// The handler of blocks, proofs and reads of the final state.
struct LedgerHandler: TableHandler {
  let handle: ServiceHandle
  var context: RequestContext

  var backend: any TableBackend & ReadBackend & ClockBackend { handle.service.backend }
}

/// The handler of the node's health and status.
struct NodeHandler: SwarmHandler {
  let handle: ServiceHandle
  let context: RequestContext

  var backend: any NodeBackend & TableBackend & ClockBackend { handle.service.backend }
  var controlStatus: ControlStatus { handle.service.backend.controlPlane.controlStatus }
  var decisions: DecisionStatus { DecisionStatus(handle.service.outcomes.decisions) }
}

/// The handler of webhooks, which deliver events.
struct WebhookHandler: SwarmHandler {
  let handle: ServiceHandle
  let context: RequestContext

  var backend: any ControlBackend { handle.service.backend.controlPlane }
  var clock: any ClockBackend { handle.service.backend }
  var control: ControlHandler { ControlHandler(handle.service.control, context) }
  var events: EventFeed { handle.service.events }
  var hosts: HostRules { handle.service.webhookHosts }
}

/// The handler of the lifecycle, health and peerings of swarms.
struct ManagementHandler: SwarmHandler {
  let handle: ServiceHandle
  let context: RequestContext

  var backend: any AccessBackend { handle.service.backend }
  var control: ControlHandler { ControlHandler(handle.service.control, context) }
  var members: [MemberStatus] { handle.service.backend.controlPlane.members }
  var directory: (any SwarmDirectory)? { handle.service.directory }
  var budget: SwarmBudget? { handle.service.budget }
}

/// The handler of messages between swarms.
struct QueueHandler: TableHandler {
  let handle: ServiceHandle
  var context: RequestContext

  var backend: any TableBackend & AccessBackend { handle.service.backend }
  var swarms: ManagementHandler { ManagementHandler(handle: handle, context: context) }
  var controlRevision: UInt64 { handle.service.backend.controlPlane.controlRevision }
  var exchange: SwarmExchange { SwarmExchange(handle.service) }
}

extension TableBackend {
  /// The refusal for a question that retention has removed; `nil` for any other.
  func expiry(of id: QuestionID) -> APIProblem? {
    // The live tables follow the ledger a moment later.
    let final =
      finalSummary.retention.lastExpiryHeight > 0
      ? finalSummary.questions.unloaded(id)?.tombstone : nil
    return (final ?? lookUp { $0.tombstone(of: id) }).map {
      APIProblem(
        .questionExpired, "question \(id) was settled, and removed after the retention period"
      ).with("expiredAt", Timestamp($0.milliseconds)).with("phase", $0.phase.name)
    }
  }

  func unknownQuestion(_ id: QuestionID) -> APIProblem {
    expiry(of: id)
      ?? APIProblem(
        .notFound,
        "question \(id) not found on this node; if it was posted on another node, retry shortly")
  }
}
