internal import JSONText
package import Operations
internal import PanelCore
internal import Primitives
internal import Records

/// The typed result of a member, or of a panel, without an answer.
package struct PassResult: Equatable {
  package let cause: PassCause
  /// The truncated reply, or the refusal.
  package var content: String?
  /// The provider's error code.
  package var code: String?
  package var retryAfterSeconds: Int?
}

extension ConsultationView {
  /// The result that most members without a draft share; `nil` unless the consultation has failed.
  package var failure: PassResult? {
    guard consultation.end != nil, consultation.winner == nil else { return nil }
    let passes = consultation.panel.members.compactMap(pass)
    let groups = PassCause.allCases.map { cause in passes.filter { $0.cause == cause } }
    var shared = groups.max { $0.count < $1.count } ?? []
    // The asker can fix a long prompt, but nothing that has no known cause.
    if [.other, .timeout, .blocked].contains(shared.first?.cause), !groups[0].isEmpty {
      shared = groups[0]
    }
    let rank = { (pass: PassResult) in
      let hasDetail = !(pass.content ?? "").isEmpty || pass.code != nil
      return hasDetail ? shared.count { $0 == pass } : 0
    }
    var result = shared.max { rank($0) < rank($1) } ?? PassResult(cause: .other)
    result.retryAfterSeconds = shared.compactMap(\.retryAfterSeconds).max()
    return result
  }

  /// Returns why a member gave no first draft; `nil` if it did, may still, or was not awaited.
  func pass(of member: AgentID) -> PassResult? {
    guard let item = consultation.steps[0][member] else {
      guard consultation.end != nil, consultation.cancellation == nil,
        consultation.steps[0].members.contains(member)
      else { return nil }
      let endedEarly = consultation.winner != nil || consultation.steps[0].isClosing
      let hasTimedOut = consultation.askedEveryone || !endedEarly
      return hasTimedOut ? PassResult(cause: .timeout) : nil
    }
    guard !item.kind.isDraft else { return nil }
    let text = texts[item.text]
    let cause =
      text?["cause"]?.string.flatMap(PassCause.init(rawValue:))
      ?? PassCause(describedBy: text?["reasoning"]?.string ?? "")
    return PassResult(
      cause: cause == .other && item.kind == .abstained ? .refused : cause,
      content: text?["content"]?.string,
      code: text?["code"]?.string,
      retryAfterSeconds: text?["retryAfterSeconds"]?.integer.map { Int($0) })
  }
}
