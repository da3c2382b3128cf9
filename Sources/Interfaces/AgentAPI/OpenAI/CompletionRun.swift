internal import PanelCore
internal import Operations
internal import PanelService
internal import AgentService
internal import HTTPServer
internal import JSONText
internal import ServiceKit

/// One completion request. It polls its consultation (a question to a panel of agents) until that
/// ends, then responds or finishes its stream.
final class CompletionRun {
  /// The duration of one long poll, and so the interval of a stream's keep-alive comments.
  private static let pollMilliseconds: UInt64 = 10_000

  private let api: AgentAPI
  private let caller: Credentials
  private let isDisconnected: () -> Bool
  private var format: any CompletionFormat
  private var sink: (any EventSink)?

  init(
    _ api: AgentAPI, _ format: any CompletionFormat, for caller: Credentials,
    isDisconnected: @escaping () -> Bool
  ) {
    self.api = api
    self.format = format
    self.caller = caller
    self.isDisconnected = isDisconnected
  }

  func respond(_ initialView: ConsultationView) -> Deferred<Reply> {
    .later { [self] done in
      api.service.backend.later { [self] in
        pollUntilFinished(initialView) { [self] result in
          switch result {
          case .success(let reply): done(.success(.response(.json(format.response(reply).compact))))
          case .failure(let error): done(.success(error.reply))
          }
        }
      }
    }
  }

  func stream(_ initialView: ConsultationView) -> Reply {
    .stream(contentType: WatchHub.mediaType) { [self] sink in
      self.sink = sink
      send(format.begin(initialView))
      pollUntilFinished(initialView) { [self] result in
        switch result {
        case .success(let reply): send(format.finish(reply))
        case .failure(let error): send(format.fail(error))
        }
        sink.close()
      }
    }
  }

  private func send(_ events: String) { sink?.write(Array(events.utf8)) }

  /// Polls until the consultation ends. The consultation outlives a disconnect, so a retry can join
  /// it.
  private func pollUntilFinished(
    _ lastView: ConsultationView, done: @escaping (Result<ConsultationView, OpenAIError>) -> Void
  ) {
    guard !lastView.isFinished else {
      return done(OpenAIError(lastView).map { .failure($0) } ?? .success(lastView))
    }
    guard sink?.isOpen ?? !isDisconnected() else {
      handler(for: lastView).abandon(lastView.consultation)
      return done(.failure(OpenAIError(status: 408, code: "cancelled", message: "the client left")))
    }
    let receive = { [self] (result: Result<ConsultationView, APIProblem>) in
      switch result.mapError(api.service.withRetryDelay) {
      case .success(let next):
        if sink != nil, !next.isFinished {
          send(
            next.consultation.version == lastView.consultation.version
              ? ": waiting\n\n" : format.progress(next))
        }
        pollUntilFinished(next, done: done)
      case .failure(let problem): done(.failure(OpenAIError(problem.afterWrite)))
      }
    }
    Deferred.run(receive) { () throws(APIProblem) in try poll(after: lastView) }
  }

  private func poll(after lastView: ConsultationView) throws(APIProblem) -> Deferred<
    ConsultationView
  > {
    let service = api.service
    if let refusal = service.access.refusal(of: caller) { throw refusal }
    var query = ConsultationQuery()
    let cancelsAbandoned = lastView.consultation.panel.policy?.cancelsAbandoned ?? false
    // A disconnect is noticed only between polls.
    query.waitMilliseconds = cancelsAbandoned ? 1_000 : Self.pollMilliseconds
    query.after = sink == nil ? nil : lastView.consultation.version
    return try service.pipeline.call(.getConsultation, query, on: handler(for: lastView))
  }

  private func handler(for view: ConsultationView) -> PanelHandler {
    var context = RequestContext(by: caller, path: [view.id], since: api.service.backend.now)
    // The run follows a consultation that this node has, so it needs no round to a majority.
    context.options.consistency = "local"
    return api.service.panelHandler(context)
  }
}
