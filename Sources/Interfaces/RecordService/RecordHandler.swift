internal import SwarmBackend
package import HandlerKit
package import ServiceKit

/// The handler of collections and their records.
package struct RecordHandler: TableHandler {
  package let shared: SharedServices
  package var context: RequestContext

  package init(shared: SharedServices, context: RequestContext) {
    self.shared = shared
    self.context = context
  }

  var backend: any TableBackend & ClockBackend { shared.backend }
}

extension Endpoint<RecordHandler> {
  /// The endpoints, in the order of the API description.
  package static let all = collections + records + conflicts
}
