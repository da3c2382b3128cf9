internal import SwarmBackend
internal import Primitives
package import HandlerKit
internal import ControlService
package import ServiceKit

/// The handler of the webhook endpoints.
package struct WebhookHandler: SwarmHandler {
  package let shared: SharedServices
  let events: EventFeed
  package var context: RequestContext

  package init(shared: SharedServices, events: EventFeed, context: RequestContext) {
    self.shared = shared
    self.events = events
    self.context = context
  }

  var backend: any ControlBackend { shared.backend.controlPlane }
  var control: ControlHandler { ControlHandler(shared.control, context) }
  var hosts: EgressPolicy { shared.webhookHosts }
}
