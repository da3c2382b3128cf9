internal import PanelCore
internal import Operations
internal import PanelService
internal import HTTPServer
internal import JSONText
internal import Primitives
internal import ServiceKit

/// An error in the form that OpenAI's clients read.
struct OpenAIError: Error {
  let status: Int
  let code: String
  let message: String
  var parameter: String?
  var headers: [HTTPField] = []

  var json: JSONValue {
    [
      "message": .string(message),
      "type": status >= 500
        ? "server_error" : status == 429 ? "rate_limit_error" : "invalid_request_error",
      "param": .text(parameter), "code": .string(code),
    ]
  }

  var reply: Reply {
    .response(.json((["error": json] as JSONValue).compact, status: status, headers: headers))
  }
}

extension OpenAIError {

  init(_ problem: APIProblem) {
    let (status, code) =
      switch problem.kind {
      case .unauthenticated: (401, "invalid_api_key")
      case .notFound: (404, "model_not_found")
      case .payloadTooLarge: (400, "context_length_exceeded")
      case .invalid: (400, "invalid_value")
      case .tooManyWrites, .panelBusy: (429, "rate_limit_exceeded")
      default: (problem.kind.status, problem.kind.rawValue.replacing("-", with: "_"))
      }
    let hint = status == 401 ? "use the key in the file that panel up prints: " : ""
    self.init(
      status: status, code: code, message: hint + problem.detail,
      parameter: problem.errors.first?.field,
      headers: problem.retryAfterSeconds.map { [HTTPField("Retry-After", "\($0)")] } ?? [])
  }

  /// The error of a finished consultation; `nil` if it has a reply, which may be a refusal or
  /// incomplete.
  init?(_ reply: ConsultationView) {
    guard reply.answer == nil, !reply.abstains else { return nil }
    let name = "consultation \(reply.id)"
    let noRetry = [HTTPField("X-Should-Retry", "false")]
    if let cancellation = reply.consultation.cancellation, !cancellation.isAutomatic {
      self.init(status: 409, code: "cancelled", message: "\(name) was cancelled", headers: noRetry)
    } else if reply.consultation.cancellation != nil {
      self.init(
        APIProblem(
          .notReady, "\(name) was cancelled when its client left; retry", retryAfterSeconds: 1))
    } else if reply.access == .erased {
      self.init(
        status: 410, code: "erased", message: "the texts of \(name) were erased", headers: noRetry)
    } else if let failure = reply.failure, reply.access != .unavailable {
      guard let (status, code) = Self.status(of: failure, reply.consultation.panel) else {
        return nil
      }
      let prefix = failure.cause == .contextLength ? "\(APIProblem.contextOverflow) exceeded: " : ""
      self.init(
        status: status, code: code, message: "\(prefix)\(name) failed: \(reply.summary)",
        headers: failure.cause.isTemporary
          ? [HTTPField("Retry-After", "\(failure.retryAfterSeconds ?? 1)")] : noRetry)
    } else {
      self.init(
        APIProblem(
          .notReady, "no reachable node has the answer of \(name); retry", retryAfterSeconds: 1))
    }
  }

  private static func status(of failure: PassResult, _ panel: PanelDefinition) -> (Int, String)? {
    switch failure.cause {
    case .refused, .filtered: nil
    case .tokenLimit:
      if let policy = panel.policy, policy.failsTruncated {
        (400, "max_tokens_reached")
      } else {
        nil
      }
    case .contextLength: (400, "context_length_exceeded")
    case .invalid: (400, failure.code ?? "invalid_request")
    case .rateLimited: (429, "rate_limit_exceeded")
    case .unavailable, .timeout, .blocked, .other: (504, "too_few_answers")
    }
  }
}
