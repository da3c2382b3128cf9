internal import SwarmBackend
package import HandlerKit
package import ServiceKit

/// The handler of blocks, proofs and reads of the final state.
package struct LedgerHandler: TableHandler {
  package let shared: SharedServices
  package var context: RequestContext

  package init(shared: SharedServices, context: RequestContext) {
    self.shared = shared
    self.context = context
  }

  var backend: any TableBackend & ReadBackend & ClockBackend { shared.backend }
}

extension Endpoint<LedgerHandler> {
  /// The endpoints, in the order of the API description.
  package static let all = ledger + changes + erasure + [path]
}
