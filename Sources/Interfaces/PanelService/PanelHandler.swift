internal import ExecutionCore
package import HandlerKit
internal import MemoryService
internal import Operations
internal import PanelCore
package import ServiceKit
internal import SwarmBackend

/// The request handler for panels (named groups of agents) and consultations (questions to a
/// panel).
package struct PanelHandler: TableHandler {
  package let shared: SharedServices
  package var context: RequestContext
  /// In a signed swarm, maps a derived ID to that of the consultation which it salts.
  var subjectID: ((ConsultationID) -> ConsultationID)?

  package init(shared: SharedServices, context: RequestContext) {
    self.shared = shared
    self.context = context
  }

  var backend: any TableBackend & AccessBackend { shared.backend }
  var root: String { shared.path("/v1") }
  var directory: PanelDirectory { shared.backend.finalSummary.panels }

  /// The handler with a timeout that starts now, for a request that may have waited.
  var renewed: PanelHandler {
    PanelHandler(
      shared: shared,
      context: RequestContext(
        by: context.credentials, after: context.position, context.options, path: [], bytes: [],
        since: backend.now, isDisconnected: context.isDisconnected))
  }

  /// The store of the texts.
  var memory: MemoryHandler {
    MemoryHandler(shared.backend, shared.memories, writer, shared.control, renewed.context)
  }

  func requireFinality() throws(APIProblem) { _ = try shared.runningFinality() }
}

extension Endpoint<PanelHandler> {
  /// The endpoints, in the order of the API description.
  package static let all =
    panels + [trackRecord, TypedEndpoint.consult.erased] + consultations + [cancel, receipt] + tasks
}
