internal import SwarmBackend
package import HandlerKit
internal import ControlService
package import ServiceKit

/// The handler of agents and their keys.
package struct AgentHandler: TableHandler {
  package let shared: SharedServices
  package var context: RequestContext

  package init(shared: SharedServices, context: RequestContext) {
    self.shared = shared
    self.context = context
  }

  var backend: any TableBackend & AccessBackend & ReadBackend { shared.backend }
  var control: ControlHandler { ControlHandler(shared.control, context) }
  var budget: SwarmBudget? { shared.budget }
}

extension Endpoint<AgentHandler> {
  /// The endpoints, in the order of the API description.
  package static let all = agents + credentials + patterns + statistics
}
