internal import ControlService
internal import MemoryService
package import ServiceKit

/// An endpoint as an API runs it.
package typealias ServiceEndpoint = Endpoint<(service: AgentService, context: RequestContext)>

extension ServiceEndpoint {
  /// Every endpoint that all APIs have, in the order of the description.
  package static let all: [ServiceEndpoint] = Array(
    [
      serve(Endpoint<AgentHandler>.all), serve(Endpoint<SessionHandler>.sessions),
      serve(Endpoint<QuestionHandler>.all), serve(Endpoint<RecordHandler>.all), memories,
      serve(Endpoint<LedgerHandler>.all), control, webhooks, node,
      serve(Endpoint<PanelHandler>.all), swarms, serve(Endpoint<QueueHandler>.queue),
    ].joined())

  private static let swarms = serve(
    Endpoint<ManagementHandler>.lifecycle + Endpoint<ManagementHandler>.health
      + Endpoint<ManagementHandler>.peerings)

  private static let memories: [ServiceEndpoint] = Endpoint<MemoryHandler>.all.map {
    $0.served {
      MemoryHandler(
        $0.service.backend, $0.service.memories, $0.service.writer, $0.service.control, $0.context)
    }
  }
  private static let control: [ServiceEndpoint] = Endpoint<ControlHandler>.all.map {
    $0.served { ControlHandler($0.service.control, $0.context) }
  }
  private static let webhooks = serve(Endpoint<WebhookHandler>.webhooks)
  private static let node = serve(Endpoint<NodeHandler>.node + Endpoint<NodeHandler>.history)

  private static func serve<Subject: SwarmHandler>(_ list: [Endpoint<Subject>]) -> [ServiceEndpoint]
  {
    list.map { $0.served { Subject(service: $0.service, context: $0.context) } }
  }
}

extension Endpoint<AgentHandler> {
  fileprivate static let all = agents + credentials + patterns
}

extension Endpoint<QuestionHandler> {
  fileprivate static let all = questions + explanations + estimates + endings + answers + debates
}

extension Endpoint<LedgerHandler> {
  fileprivate static let all = ledger + changes + [path]
}

extension Endpoint<RecordHandler> {
  fileprivate static let all = collections + records + conflicts
}

extension Endpoint<PanelHandler> {
  fileprivate static let all = panels + [asking] + consultations + [receipt] + tasks
}
