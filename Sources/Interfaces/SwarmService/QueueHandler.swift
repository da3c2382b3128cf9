internal import ControlService
internal import SwarmBackend
package import HandlerKit
package import ServiceKit

/// The handler of messages between swarms.
package struct QueueHandler: TableHandler {
  package let shared: SharedServices
  let exchange: SwarmExchange
  package var context: RequestContext

  package init(shared: SharedServices, exchange: SwarmExchange, context: RequestContext) {
    self.shared = shared
    self.exchange = exchange
    self.context = context
  }

  var backend: any TableBackend & AccessBackend { shared.backend }
  var swarms: ManagementHandler { ManagementHandler(shared: shared, context: context) }
}
