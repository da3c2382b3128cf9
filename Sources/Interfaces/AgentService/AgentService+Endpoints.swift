internal import HandlerKit
internal import SwarmService
internal import RecordService
internal import QuestionService
internal import PanelService
internal import LedgerService
internal import IdentityService
internal import EventService
internal import ControlService
internal import MemoryService
package import ServiceKit

/// An endpoint bound to the service, ready for any API to run.
package typealias ServiceEndpoint = Endpoint<(service: AgentService, context: RequestContext)>

extension ServiceEndpoint {
  /// The endpoints common to all APIs, in the order of the OpenAPI document.
  package static let all: [ServiceEndpoint] = Array(
    [
      serve(Endpoint<AgentHandler>.all) { AgentHandler(shared: $0.shared, context: $1) },
      serve(Endpoint<SessionHandler>.sessions) { SessionHandler(shared: $0.shared, context: $1) },
      serve(Endpoint<QuestionHandler>.all) { $0.questionHandler($1) },
      serve(Endpoint<RecordHandler>.all) { RecordHandler(shared: $0.shared, context: $1) },
      serve(Endpoint<MemoryHandler>.all) {
        MemoryHandler($0.backend, $0.shared.memories, $0.shared.writer, $0.shared.control, $1)
      },
      serve(Endpoint<LedgerHandler>.all) { LedgerHandler(shared: $0.shared, context: $1) },
      serve(Endpoint<ControlHandler>.all) { ControlHandler($0.shared.control, $1) },
      serve(Endpoint<WebhookHandler>.webhooks) {
        WebhookHandler(shared: $0.shared, events: $0.events, context: $1)
      },
      serve(Endpoint<NodeHandler>.node + Endpoint<NodeHandler>.history) {
        NodeHandler(shared: $0.shared, outcomes: $0.outcomes, context: $1)
      },
      serve(Endpoint<PanelHandler>.all) { $0.panelHandler($1) },
      serve(Endpoint<ManagementHandler>.all) { ManagementHandler(shared: $0.shared, context: $1) },
      serve(Endpoint<QueueHandler>.queue) {
        QueueHandler(shared: $0.shared, exchange: $0.exchange, context: $1)
      },
    ].joined())

  private static func serve<Subject>(
    _ list: [Endpoint<Subject>], by make: @escaping (AgentService, RequestContext) -> Subject
  ) -> [ServiceEndpoint] {
    list.map { $0.served { make($0.service, $0.context) } }
  }
}
