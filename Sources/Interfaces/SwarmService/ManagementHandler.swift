internal import SwarmBackend
package import HandlerKit
internal import ControlService
package import ServiceKit

/// The handler of the lifecycle, health and peerings of swarms, and of changes that move them.
package struct ManagementHandler: SwarmHandler {
  package let shared: SharedServices
  package var context: RequestContext

  package init(shared: SharedServices, context: RequestContext) {
    self.shared = shared
    self.context = context
  }

  var backend: any AccessBackend { shared.backend }
  var control: ControlHandler { ControlHandler(shared.control, context) }
  var members: [MemberStatus] { shared.backend.controlPlane.members }
  var directory: (any SwarmDirectory)? { shared.directory }
  var budget: SwarmBudget? { shared.budget }
}

extension Endpoint<ManagementHandler> {
  /// The endpoints, in the order of the API description.
  package static let all = lifecycle + health + peerings + memberChanges + accessPolicy
}
