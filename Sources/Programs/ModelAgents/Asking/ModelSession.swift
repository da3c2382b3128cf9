package import HTTPClient
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit

/// The requests that one task makes to a model: adapted to its server, and within its budget.
package final class ModelSession {
  /// The output limit unless the options or the asker set one.
  private static let outputTokensDefault = 4_096
  /// A conservative ratio for estimates.
  private static let bytesPerToken = 3

  private let model: ChatModel
  private let connection: HTTPConnection
  private let deadline: Int
  /// Waits before a retry; returns `false` to give up.
  var shouldRetry: (ModelFault) -> Bool = { _ in false }
  /// The tokens that the server has reported.
  private(set) var tokens = (input: 0, output: 0)

  package init(_ model: ChatModel, over connection: HTTPConnection, timeoutMilliseconds: Int) {
    (self.model, self.connection) = (model, connection)
    deadline = SystemClock.milliseconds + timeoutMilliseconds
  }

  /// Checks that the server has the model and accepts the key, whatever the model replies.
  package func probe() throws(ModelFault) {
    var request = ChatRequest(user: "Say OK.")
    request.fields = ["max_tokens": .number(16)]
    do throws(ModelFault) { _ = try complete(request) } catch {
      if error != .truncated { throw error }
    }
  }

  /// Sends a request and parses the reply. If the reply is unusable, retries once and states the
  /// reason.
  func ask<Value>(
    _ request: ChatRequest, read: (ChatCompletion) throws(ModelFault) -> Value
  ) throws(ModelFault) -> Value {
    let reply = try complete(request)
    do throws(ModelFault) {
      return try read(reply)
    } catch {
      guard case .unreadable(let reason) = error, error != .noAnswer else { throw error }
      var retry = request
      let advice =
        reply.isTruncated ? "Reply again, much more briefly." : "Reply again, without an apology."
      retry.append(
        reply: String(ReplyText.withoutLeadingReasoning(reply.text).prefix(1_000)),
        then: ["That reply was rejected: \(reason).", advice, request.formatHint].compactMap(\.self)
          .joined(separator: " "))
      return try read(try complete(retry))
    }
  }

  private func complete(_ original: ChatRequest) throws(ModelFault) -> ChatCompletion {
    let options = JSONValue.object(model.options)
    var request = original
    request.instruct(model.instructions, isFirst: true)
    let limits = [
      original.fields["max_tokens"], options["max_tokens"], options["max_completion_tokens"],
    ]
    let limit = limits.compactMap { $0?.integer }.filter { $0 > 0 }.min().map {
      Int(min($0, 1 << 20))
    }
    request.fields = JSONValue.object(
      (original.fields.object ?? []).filter { options[$0.key] == nil } + model.options
    )
    .merging([
      "temperature": model.temperature, "model": .string(model.source.model),
      "stream": .bool(false),
    ])
    var dialect = model.dialect.value.subtracting(limit == nil ? [] : .noTokenLimit)
    if options.nonNull("max_completion_tokens") != nil { dialect.insert(.completionTokens) }
    // A workaround that only this request's length or schema needs is not remembered.
    var workarounds: ServerDialect = []
    while true {
      var body = JSONValue.null
      do throws(ModelFault) {
        var completion = try metered(request, limit: limit ?? Self.outputTokensDefault) {
          cappedRequest throws(ModelFault) in
          body = dialect.render(cappedRequest)
          return try send(body)
        }
        model.dialect.update { [workarounds] in $0.formUnion(workarounds) }
        if dialect.contains(.noStop) { completion.stop(at: request.fields["stop"]) }
        return completion
      } catch {
        guard case .refused(let status, let message, _) = error, status == 400 || status == 422,
          case let workaround = ServerDialect.workaround(for: message, to: body),
          !dialect.contains(workaround),
          workaround != .noTokenLimit || model.budget?.limits.tokens == nil
        else {
          if shouldRetry(error) { continue }
          throw error
        }
        dialect.insert(workaround)
        if workaround.isPersistent(after: message, hasOwnLimit: limit != nil) {
          workarounds.insert(workaround)
        }
      }
    }
  }

  /// Sends a request with the token limit that the budget grants, and accounts for it.
  private func metered(
    _ request: ChatRequest, limit: Int, _ send: (ChatRequest) throws(ModelFault) -> ChatCompletion
  ) throws(ModelFault) -> ChatCompletion {
    let input =
      JSONValue.array(request.messages + [request.fields]).compact.count / Self.bytesPerToken
    let reservation = try model.budget?.reserve(
      input: input, output: limit, atMilliseconds: SystemClock.wallMilliseconds)
    var cappedRequest = request
    cappedRequest.fields = request.fields.merging([
      "max_tokens": .number(reservation?.outputTokens ?? limit)
    ])
    do throws(ModelFault) {
      let reply = try send(cappedRequest)
      tokens = (tokens.input + (reply.inputTokens ?? 0), tokens.output + (reply.outputTokens ?? 0))
      let usedTokens =
        (reply.inputTokens ?? input) + (reply.outputTokens ?? reply.byteCount / Self.bytesPerToken)
      if let reservation { model.budget?.settle(reservation, tokens: usedTokens) }
      return reply
    } catch {
      // After any other fault, the request may have run to its token limit.
      let unbilledFaults: [ModelFault.Consequence] = [
        .rejected, .unreachable, .blocked, .transient(isCostly: false),
      ]
      if let reservation, unbilledFaults.contains(error.consequence) {
        model.budget?.settle(reservation, tokens: nil)
      }
      throw error
    }
  }

  private func send(_ body: JSONValue) throws(ModelFault) -> ChatCompletion {
    let response: HTTPClientResponse
    do throws(HTTPClientError) {
      response = try connection.send(
        method: "POST", url: model.source.address.description, headers: model.headers,
        body: body.compact,
        timeoutMilliseconds: max(
          1, min(model.timeoutMilliseconds, deadline - SystemClock.milliseconds)))
    } catch {
      throw .transport(error.reason, message: error.message)
    }
    // If the server echoes the key, it must not be printed or stored.
    let secret = model.source.key.flatMap { $0.count >= 8 ? $0 : nil }
    guard !(200..<300).contains(response.status) else {
      return try ChatCompletion(response.body, redacting: secret)
    }
    var message = ServerMessage.text(response.body, redacting: secret)
    // Reasoning models report a truncation as an error.
    if response.status == 400, message.contains("output limit was reached") { throw .truncated }
    if (300..<400).contains(response.status), let location = response.header("Location") {
      message = "redirected to \(ServerMessage.line(location, redacting: secret)); use that URL"
    } else if response.status == 401, model.source.key == nil {
      message += " (no API key was sent: pass --key-file or --key-variable)"
    }
    throw .refused(
      status: response.status, message: message,
      retryMilliseconds: response.header("Retry-After").flatMap {
        RetryAfter.milliseconds($0, now: Int(SystemClock.wallMilliseconds))
      })
  }
}
