internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend

extension PostingRequest {
  /// Whether a stored question has the terms that the request names.
  ///
  /// A retry may follow an upgrade, so the rules that a node adds are not compared. A question of
  /// protocol version 1 has no terms, and one of version 6 has no policy: both stand for defaults.
  func matches(_ stored: QuestionTerms?) -> Bool {
    let requestedForm = form.form(choices: text.choices)
    guard stored != nil || !form.isSpecified else { return false }
    let terms = stored ?? QuestionTerms(requestedForm)
    let policy = terms.policy ?? QuestionPolicy()
    let respondents = Set(options.respondentTexts.compactMap { AgentID(text: $0) })
    // The default may have changed since, with the release or with the setting `registration`.
    let limitsNewcomers = options.limitsNewcomers ?? policy.limitsNewcomers
    return terms.form.lenient == requestedForm.lenient && terms.mode.name == options.mode
      && UInt32(terms.rounds) == options.rounds
      && terms.rewardMillionths == UInt64(options.reward.number)
      && policy.forfeitMillionths == UInt32(options.forfeit.number)
      && policy.closeAfterAnswers == options.closeAfterAnswers
      && policy.limitsNewcomers == limitsNewcomers && Set(terms.respondents) == respondents
  }
}

extension QuestionHandler {
  /// Whether a request that omits `limitNewcomers` may get it. Release 0.10 reads the omission as
  /// false, so a node that still runs it would reject the retry of such a request.
  var canDefaultToLimit: Bool { backend.protocolVersion >= 10 }
}
