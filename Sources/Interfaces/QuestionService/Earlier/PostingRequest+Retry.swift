internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit

extension PostingRequest {
  /// Whether a stored question has the terms that the request names.
  ///
  /// A retry may follow an upgrade, so the rules that a node adds are not compared. A question of
  /// protocol version 1 has no terms, and one of version 6 has no policy: both stand for defaults.
  func matches(_ stored: QuestionTerms?) throws(APIProblem) -> Bool {
    let requestedForm = form.form(choices: text.choices)
    guard stored != nil || !form.isSpecified else { return false }
    let terms = stored ?? QuestionTerms(requestedForm)
    let policy = terms.policy ?? QuestionPolicy()
    let isSameForm =
      terms.form.kind == requestedForm.kind && terms.form.unit == requestedForm.unit
      && terms.form.toleranceMillionths == requestedForm.toleranceMillionths
    guard isSameForm, terms.schema.isSame(as: try form.schemaText()),
      terms.rule == (try options.rule()), terms.respondents == (try options.respondents())
    else { return false }
    // The default may have changed since, with the release or with the setting `registration`.
    let limitsNewcomers = options.limitsNewcomers ?? policy.limitsNewcomers
    return terms.mode.name == options.mode && UInt32(terms.rounds) == options.rounds
      && terms.rewardMillionths == UInt64(options.reward.number)
      && policy.forfeitMillionths == UInt32(options.forfeit.number)
      && policy.closeAfterAnswers == options.closeAfterAnswers
      && policy.limitsNewcomers == limitsNewcomers
  }
}
