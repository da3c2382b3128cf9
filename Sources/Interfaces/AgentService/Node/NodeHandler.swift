internal import SwarmBackend
internal import QuestionService
internal import HandlerKit
internal import ControlService
internal import ServiceKit

/// The handler of the node's health and status.
struct NodeHandler: SwarmHandler {
  let shared: SharedServices
  let outcomes: OutcomeService
  var context: RequestContext

  var backend: any NodeBackend & TableBackend & ClockBackend { shared.backend }
  var controlStatus: ControlStatus { shared.backend.controlPlane.controlStatus }
  var decisions: DecisionStatus { DecisionStatus(outcomes.decisions) }
}
