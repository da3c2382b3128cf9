internal import ExecutionCore
internal import Operations
package import Records
package import ServiceKit
package import SwarmQueries
package import SwarmState

/// The ledger's verdict on an answer or a debate message.
package enum Standing: Hashable, Sendable {
  /// The ledger has not executed it yet.
  case pending
  case accepted
  /// The ledger has rejected it, or is bound to.
  case refused(reason: String)

  /// The refusal of an operation that arrives after its question has settled.
  static let late = Standing(refusedWith: UInt32(ResultCode.closed.rawValue))
  static let ofRejectedQuestion = Standing.refused(reason: "its question was rejected")

  init(refusedWith code: UInt32) { self = .refused(reason: ResultCode.text(of: code)) }

  /// The reason for a refusal.
  package var refusal: String? { if case .refused(let reason) = self { reason } else { nil } }

  private var name: String {
    switch self {
    case .pending: "pending"
    case .accepted: "accepted"
    case .refused: "refused"
    }
  }

  /// The response fields.
  package static let properties: [Property<Standing>] = [
    Property(
      "standing", as: .choice(["pending", "accepted", "refused"]),
      note: "The ledger's verdict; pending until it is final."
    ) { $0.name },
    Property(optional: "refused", note: "True if the ledger rejected it. It does not count.") {
      $0.refusal.map { _ in true }
    },
    Property(optional: "refusedBecause") { $0.refusal },
  ]
}

/// An answer with its standing and its grade.
package struct ReconciledAnswer {
  package let row: AnswerRow
  package let live: AnswerSummary
  package let standing: Standing
  /// Whether it matches the ground truth; `nil` if it has no grade.
  package var isCorrect: Bool?
  /// Whether the ground truth shows it to be neither right nor wrong.
  package var isUngraded = false

  package var isCounted: Bool { live.isCounted && standing.refusal == nil }
}

/// A debate message with its standing.
package struct ReconciledMessage {
  package let row: DebateRow
  package let standing: Standing
}

extension AnswerRow {
  package var agent: AgentID { posting.agent }
  /// The text that is compared with other answers.
  package var comparedText: String { Self.comparedText(in: (posting.value, posting.content)) }
  /// Whether it is a commitment that is not revealed yet.
  package var isHidden: Bool { posting.comparedText.isEmpty }

  /// Returns the form of a stored answer that is compared with others, without padding.
  package static func comparedText(in wording: StoredAnswerText) -> String {
    let value = wording.value.trimmed
    return value.isEmpty ? wording.content.trimmed : value
  }
}
