internal import AnswerCore
internal import Operations
internal import ServiceKit
internal import SwarmBackend

extension QuestionHandler {
  /// Whether questions are asked as protocol version 10 defines. A node of release 0.10 can read
  /// no bitmap, and would reject the retry of a request that has got `limitNewcomers` by default.
  var asksWithBitmap: Bool { backend.protocolVersion >= 10 }
}

extension QuestionPosting {
  /// Whether a question without a bitmap is decided like one that release 0.10 builds.
  var hasRulesOfVersion9: Bool {
    guard let terms, let policy = terms.policy, policy.boundsWeights else { return false }
    return choices.isEmpty ? terms.form == terms.form.lenient : !terms.form.isLenient
  }
}
