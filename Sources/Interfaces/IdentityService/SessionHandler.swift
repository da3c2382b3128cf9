internal import SwarmBackend
package import HandlerKit
internal import ControlService
package import ServiceKit

/// The handler of session tokens.
package struct SessionHandler: TableHandler {
  package let shared: SharedServices
  package var context: RequestContext

  package init(shared: SharedServices, context: RequestContext) {
    self.shared = shared
    self.context = context
  }

  var backend: any TableBackend & AccessBackend { shared.backend }
  var members: [MemberStatus] { shared.backend.controlPlane.members }
}
