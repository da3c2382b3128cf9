internal import Operations
package import HTTPClient

/// Why a model gave no answer to a question.
package enum ModelFault: Error, Hashable, Sendable, CustomStringConvertible {
  /// What follows from a fault.
  package enum Consequence: Hashable, Sendable {
    /// The model has replied, and that is all it says to this question.
    case unanswered
    /// The server takes this request never, but may take others.
    case rejected
    /// It may pass. A server that has begun to work on a request is not asked for ever.
    case passing(isCostly: Bool)
    /// Nobody is there.
    case gone
    /// Every request would fare alike until somebody does something about it.
    case blocked
    /// Nobody wanted the reply any more.
    case abandoned
  }

  /// The model's reply cannot be read as an answer.
  case unreadable(String)
  /// The server gave another status than success, its message, and in how many milliseconds to come
  /// back.
  case refused(status: Int, message: String, retryMilliseconds: Int?)
  /// The server sent something else than a chat.
  case garbled(String)
  /// No whole reply came.
  case unreached(HTTPClientError.Reason, message: String)
  /// The agent's budget allows no request.
  case overBudget(String)

  /// The model does not know, or declines.
  static let noAnswer = ModelFault.unreadable("the reply contains no answer")
  /// A limit ended the reply.
  static let truncated = ModelFault.unreadable("the token limit truncated the output")

  /// Statuses that tell of a wrong address, key or model, or of a moved server.
  private static let blocking: Set<Int> = [401, 402, 404, 405, 407, 410, 501, 505]
  /// Statuses of a server that has not begun to work on the request.
  private static let early: Set<Int> = [425, 429, 502, 503, 529]

  /// What follows from it.
  package var consequence: Consequence {
    switch self {
    case .unreadable, .overBudget: .unanswered
    case .garbled(let message):
      message.contains("insufficient_quota") ? .blocked : .passing(isCostly: true)
    case .refused(let status, let message, _):
      if ModelFault.blocking.contains(status) || status < 400
        || message.contains("insufficient_quota")
        || status == 400 && message.lowercased().contains("api key")
      {
        .blocked
      } else if status == 408 || status >= 500 || ModelFault.early.contains(status) {
        .passing(isCostly: !ModelFault.early.contains(status))
      } else {
        .rejected
      }
    case .unreached(let reason, _):
      switch reason {
      case .cannotConnect: .gone
      case .timedOut, .connectionLost: .passing(isCostly: true)
      case .responseTooLarge: .unanswered
      case .tls, .other: .blocked
      case .cancelled: .abandoned
      }
    }
  }

  var passCause: PassCause {
    switch self {
    case .refused(_, let message, _), .garbled(let message): PassCause(describedBy: message)
    case .unreadable, .unreached, .overBudget: self == .truncated ? .tokenLimit : .other
    }
  }

  /// Whether it is a 403, which moderation returns for one question, and a firewall for all.
  var isForbidden: Bool { if case .refused(403, _, _) = self { true } else { false } }

  /// Whether it shows a wrong URL, key or model when it is the reply to a trivial request.
  package var isMisconfiguration: Bool {
    switch self {
    // Reasoning models reject a limit that they cannot finish within.
    case .refused(400, let message, _) where message.contains("_tokens"): false
    case .garbled(let message) where message.hasPrefix("the response"): true
    default: [.rejected, .gone, .blocked].contains(consequence)
    }
  }

  /// Whether people who know of another fault need not be told of this one.
  func isLike(_ other: ModelFault?) -> Bool {
    switch (self, other) {
    case (.refused(let status, _, _), .refused(let other, _, _)?): status == other
    case (.unreached(let reason, _), .unreached(let other, _)?): reason == other
    case (.garbled, .garbled?): true
    default: false
    }
  }

  /// In how many milliseconds the server wants to be asked again, if it said so.
  package var retryMilliseconds: Int? {
    if case .refused(_, _, let milliseconds) = self { milliseconds } else { nil }
  }

  /// One line.
  package var description: String {
    switch self {
    case .unreadable(let reason), .garbled(let reason), .overBudget(let reason): reason
    case .refused(let status, let message, _): "the server returned \(status): \(message)"
    case .unreached(_, let message): message
    }
  }
}
