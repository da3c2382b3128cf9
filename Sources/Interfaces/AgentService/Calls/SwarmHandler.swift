internal import ControlService
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

/// A handler of one request that reads or writes the swarm's tables.
protocol SwarmHandler: LaneHandler, SendableMetatype {
  var service: AgentService { get }

  init(service: AgentService, context: RequestContext)
}

/// The handler of agents and their keys.
struct AgentHandler: SwarmHandler {
  let service: AgentService
  var context: RequestContext
}

/// The handler of session tokens.
struct SessionHandler: SwarmHandler {
  let service: AgentService
  var context: RequestContext
}

/// The handler of questions, answers and debates.
struct QuestionHandler: SwarmHandler {
  let service: AgentService
  var context: RequestContext
}

/// The handler of collections and their records.
struct RecordHandler: SwarmHandler {
  let service: AgentService
  var context: RequestContext
}

/// The handler of blocks, proofs and reads of the final state.
struct LedgerHandler: SwarmHandler {
  let service: AgentService
  var context: RequestContext
}

/// The handler of the node's health and status.
struct NodeHandler: SwarmHandler {
  let service: AgentService
  var context: RequestContext
}

/// The handler of webhooks, which deliver events.
struct WebhookHandler: SwarmHandler {
  let service: AgentService
  var context: RequestContext
}

extension SwarmHandler {
  var backend: any AgentBackend { service.backend }
  var writer: LaneWriter { service.writer }
  var agent: AgentSummary { context.agent }
  var wantsFinal: Bool { context.options.consistency == "final" }
  /// The same request at the control plane.
  var control: ControlHandler { ControlHandler(service.control, context) }
  /// The same request at the final ledger.
  var finalReads: LedgerHandler { LedgerHandler(service: service, context: context) }

  /// The question, if this node knows it.
  func knownQuestion() throws(APIProblem) -> QuestionSummary {
    let id = try context.questionID()
    guard let question = service.summary(of: id) else { throw APIProblem.unknownQuestion(id) }
    return question
  }
}

extension APIProblem {
  static func unknownQuestion(_ id: QuestionID) -> APIProblem {
    APIProblem(
      .notFound,
      "question \(id) not found on this node; if it was posted on another node, retry shortly")
  }
}
