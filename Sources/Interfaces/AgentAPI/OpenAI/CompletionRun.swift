internal import AgentService
internal import HTTPServer
internal import JSONText
internal import ServiceKit

/// One completion, from the opened consultation to its response or the end of its stream.
final class CompletionRun {
  /// The duration of one long poll, and so the interval of a stream's keep-alive comments.
  private static let pollMilliseconds = 10_000

  private let api: AgentAPI
  private let token: [UInt8]?
  private let hasLeft: () -> Bool
  private var format: any CompletionFormat
  private var sink: (any EventSink)?

  init(
    _ api: AgentAPI, _ format: any CompletionFormat, token: [UInt8]?, hasLeft: @escaping () -> Bool
  ) {
    (self.api, self.format, self.token, self.hasLeft) = (api, format, token, hasLeft)
  }

  func respond(_ first: ConsultationReply) -> Deferred<Reply> {
    .later { [self] done in
      api.service.backend.later { [self] in
        follow(first) { [self] result in
          switch result {
          case .success(let reply): done(.success(.response(.json(format.response(reply).compact))))
          case .failure(let error): done(.success(error.reply))
          }
        }
      }
    }
  }

  func stream(_ first: ConsultationReply) -> Reply {
    .stream(contentType: WatchHub.mediaType) { [self] sink in
      self.sink = sink
      send(format.begin(first))
      follow(first) { [self] result in
        switch result {
        case .success(let reply): send(format.finish(reply))
        case .failure(let error): send(format.fail(error))
        }
        sink.close()
      }
    }
  }

  private func send(_ events: String) { sink?.write(Array(events.utf8)) }

  /// Polls until the consultation has ended. It continues without a client, for a retry to join.
  private func follow(
    _ last: ConsultationReply, done: @escaping (Result<ConsultationReply, OpenAIError>) -> Void
  ) {
    guard !last.isOver else {
      return done(OpenAIError(last).map { .failure($0) } ?? .success(last))
    }
    guard sink?.isOpen ?? !hasLeft() else {
      return done(.failure(OpenAIError(status: 408, code: "cancelled", message: "the client left")))
    }
    let parameters = JSONValue.present([
      "consultationId": .string(last.id), "waitMilliseconds": .number(Self.pollMilliseconds),
      "after": sink == nil ? nil : last.json["version"],
    ])
    let call = OperationCall(
      operation: "getConsultation", parameters: parameters.object ?? [], token: token)
    let receive = { [self] (result: Result<Result<OperationResult, APIProblem>, APIProblem>) in
      switch result.flatMap({ $0 }) {
      case .success(let result):
        let next = ConsultationReply(json: MCPText.read(result.output.json))
        if sink != nil, !next.isOver {
          send(
            next.json["version"] == last.json["version"] ? ": waiting\n\n" : format.progress(next))
        }
        follow(next, done: done)
      case .failure(let problem): done(.failure(OpenAIError(problem)))
      }
    }
    Deferred.run(receive) { api.run(call) }
  }
}
