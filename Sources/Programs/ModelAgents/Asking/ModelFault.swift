package import Operations
package import HTTPClient

/// The reason that a model returned no answer.
package enum ModelFault: Error, Hashable, Sendable, CustomStringConvertible {
  /// The classification of a fault, which decides whether to retry.
  package enum Consequence: Hashable, Sendable {
    /// The model replied without a usable answer; the question is not retried.
    case unanswered
    /// The server rejects this request permanently, but may accept others.
    case rejected
    /// A transient fault. If the server may have started processing (`isCostly`), retries are
    /// limited.
    case transient(isCostly: Bool)
    /// The server does not accept connections.
    case unreachable
    /// Every request will fail until an operator intervenes.
    case blocked
    /// The caller cancelled the request.
    case abandoned
  }

  /// The model's reply cannot be parsed as an answer.
  case unreadable(String)
  /// The reply ended in a way that asking again would not change, with its text so far.
  case incomplete(PassCause, reason: String, content: String? = nil)
  /// The server returned an error status, with a message and an optional retry delay.
  case refused(status: Int, message: String, retryMilliseconds: Int?)
  /// The response is not a valid chat completion.
  case malformed(String)
  /// No complete response arrived.
  case transport(HTTPClientError.Reason, message: String)
  /// The agent's budget allows no request.
  case overBudget(String)

  /// The model does not know, or declines.
  static let noAnswer = ModelFault.unreadable("the reply contains no answer")
  /// The reply is no longer needed.
  static let cancelled = ModelFault.transport(.cancelled, message: "the request was cancelled")
  /// A token limit truncated the reply.
  static let truncated = ModelFault.unreadable("the token limit truncated the output")

  /// Statuses that indicate a wrong URL, key or model, or a server that has moved.
  private static let blockingStatuses: Set<Int> = [401, 402, 404, 405, 407, 410, 501, 505]
  /// Statuses that indicate that the server did not start processing the request.
  private static let unprocessedStatuses: Set<Int> = [425, 429, 502, 503, 529]

  package var consequence: Consequence {
    switch self {
    case .unreadable, .incomplete, .overBudget: .unanswered
    // Some servers report a context overflow or an unsupported input as their own failure.
    case .refused(500, let message, _)
    where PassCause(describedBy: message) == .contextLength || message.contains("is not supported"):
      .rejected
    case .malformed(let message):
      message.contains("insufficient_quota") ? .blocked : .transient(isCostly: true)
    case .refused(let status, let message, _):
      if ModelFault.blockingStatuses.contains(status) || status < 400
        || message.contains("insufficient_quota")
        || (status == 400 && message.lowercased().contains("api key"))
      {
        .blocked
      } else if status == 408 || status >= 500 || ModelFault.unprocessedStatuses.contains(status) {
        .transient(isCostly: !ModelFault.unprocessedStatuses.contains(status))
      } else {
        .rejected
      }
    case .transport(let reason, _):
      switch reason {
      case .cannotConnect: .unreachable
      case .timedOut, .connectionLost: .transient(isCostly: true)
      case .responseTooLarge: .unanswered
      case .tls, .other: .blocked
      case .cancelled: .abandoned
      }
    }
  }

  var passCause: PassCause {
    switch self {
    case .incomplete(let cause, _, _): cause
    case .refused(429, _, _) where consequence != .blocked: .rateLimited
    case .refused(413, _, _): .contextLength
    case .refused where PassCause(describedBy: description) == .contextLength,
      .malformed where PassCause(describedBy: description) == .contextLength:
      .contextLength
    case .refused(let status, let message, _) where consequence == .rejected:
      status != 403 || message.contains("flagged") ? .invalid : .blocked
    case .refused, .malformed, .transport:
      switch consequence {
      case .blocked: .blocked
      case .unanswered: .other
      default: .unavailable
      }
    case .overBudget: .blocked
    case .unreadable: self == .truncated ? .tokenLimit : .other
    }
  }

  /// Whether the question or the model's reply is the cause, so that waiting would not help.
  var isFinalForQuestion: Bool {
    if case .overBudget = self { return false }
    return consequence == .unanswered || consequence == .rejected && !isForbidden
  }

  var isTimeout: Bool { if case .transport(.timedOut, _) = self { true } else { false } }

  /// Whether it is a 403, which moderation returns for one question, and a firewall for all.
  var isForbidden: Bool { if case .refused(403, _, _) = self { true } else { false } }

  /// Whether this fault, in response to a trivial request, indicates a wrong URL, key or model.
  package var isMisconfiguration: Bool {
    switch self {
    // Reasoning models reject a limit that they cannot finish within.
    case .refused(400, let message, _) where message.contains("_tokens"): false
    case .malformed(let message) where message.hasPrefix("the response"): true
    default: [.rejected, .unreachable, .blocked].contains(consequence)
    }
  }

  /// Whether this fault is so similar to `other` that it need not be reported again.
  func isSimilar(_ other: ModelFault?) -> Bool {
    switch (self, other) {
    case (.refused(let status, _, _), .refused(let other, _, _)?): status == other
    case (.transport(let reason, _), .transport(let other, _)?): reason == other
    case (.malformed, .malformed?): true
    default: false
    }
  }

  /// The retry delay that the server requested, if any.
  package var retryMilliseconds: Int? {
    if case .refused(_, _, let milliseconds) = self { milliseconds } else { nil }
  }

  package var description: String {
    switch self {
    case .unreadable(let reason), .malformed(let reason), .overBudget(let reason),
      .incomplete(_, let reason, _):
      reason
    case .refused(let status, let message, _): "the server returned \(status): \(message)"
    case .transport(_, let message): message
    }
  }
}
