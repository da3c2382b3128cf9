internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records

/// The criteria for the answers to a question (I3, I4). A class, because the compiler would copy
/// it several times for each answer.
final class Judgement: Sendable {
  let posted: QuestionEntry.Posted
  let askerMayAsk: Bool
  /// The resolution that closes the question.
  let resolution: ResolutionEntry?
  /// The matcher for the ground truth, where equal keys do not suffice.
  let texts: JudgedTexts?

  init(
    _ posted: QuestionEntry.Posted, askerMayAsk: Bool, resolution: ResolutionEntry?,
    texts answers: @autoclosure () -> AnswerTexts?
  ) {
    (self.posted, self.askerMayAsk, self.resolution) = (posted, askerMayAsk, resolution)
    texts = resolution.flatMap { posted.truth($0.value, key: $0.key, aliases: $0.aliases) }.map {
      JudgedTexts(truth: $0, answers: answers() ?? AnswerTexts())
    }
  }

  /// What an answer that is not sealed contributes, by an agent that may answer; `isEarly` says
  /// whether it precedes the resolution.
  func standing(
    of key: AnswerKey, _ text: @autoclosure () -> TextFeatures?, _ words: AnswerWords?,
    at milliseconds: UInt64,
    openedAfter: UInt64, by agent: UInt32, isEarly: (CompactStamp) -> Bool
  ) -> AnswerStanding {
    guard posted.asks(agent), posted.offers(key), key != .abstention else { return [] }
    if openedAfter > 0 {
      guard posted.terms?.mode == .bft else { return [] }
      let opened = milliseconds + (openedAfter & ~AnswerEntry.recovered)
      if let resolution, opened >= resolution.stamp.time >> 16 { return [] }
    }
    let refusal = QuestionLifecycle.refusal(
      ofAnswerAt: milliseconds, deadline: posted.deadlineMilliseconds,
      isVerified: resolution.map { !isEarly($0.stamp) } ?? false, askerMayAsk: askerMayAsk)
    guard refusal == nil else { return [] }
    guard let resolution, resolution.resolver != agent else { return .counted }
    let isRight =
      key == resolution.key || texts?.truth.accepts(key, features: text(), words: words) == true
    return isRight ? [.counted, .resolved, .correct] : [.counted, .resolved]
  }

  /// The same of an answer that was read from storage; `end` is the stamp of the resolution.
  func standing(
    of answer: StoredAnswer, by agent: UInt32, before end: OperationStamp?
  ) -> AnswerStanding {
    if answer.isSealed { return [] }
    let time = answer.stamp.time.milliseconds
    return standing(
      of: answer.key, answer.text, answer.words, at: time, openedAfter: answer.openedAfter,
      by: agent
    ) { _ in end.map { answer.stamp < $0 } ?? true }
  }
}

extension LiveTables {
  /// What the answers to a question are judged by now; `nil` when it is not posted.
  func judgement(of question: UInt32) -> Judgement? {
    guard let posted = questions[Int(question)].posted else { return nil }
    let effective = questions[Int(question)].effective
    return Judgement(
      posted, askerMayAsk: agents[Int(posted.asker)].may(.ask),
      resolution: effective == noIndex ? nil : resolutions[Int(effective)], texts: texts[question])
  }

  /// The standing of an answer. Inlined, or mutating callers would copy the tables.
  @inline(__always) func standing(
    of answer: AnswerEntry, by agent: UInt32, under judgement: Judgement?
  ) -> AnswerStanding {
    guard let judgement, !answer.isSealed, agents[Int(agent)].may(.answer) else { return [] }
    return judgement.standing(
      of: answer.key, judgement.texts?.answers[answer.key], answer.words,
      at: answer.stamp.time >> 16,
      openedAfter: answer.openedAfter, by: agent
    ) { lanes.precedes(answer.stamp, $0) }
  }

  /// What the answers to a question are judged by as readers see it, also while an operation is at
  /// work: by this the sums were made.
  func shownJudgement(of question: UInt32) -> Judgement? {
    guard let posted = shownPosting(of: question) else { return nil }
    let effective = shownSums(of: question).effective
    return Judgement(
      posted, askerMayAsk: shownMay(posted.asker, .ask),
      resolution: effective == noIndex ? nil : shownResolution(effective), texts: texts[question])
  }

  /// What an answer that was read from storage contributes as readers see it.
  func shownStanding(
    of answer: StoredAnswer, by agent: UInt32, under judgement: Judgement?
  ) -> AnswerStanding {
    guard let judgement, shownMay(agent, .answer) else { return [] }
    return judgement.standing(
      of: answer, by: agent, before: judgement.resolution.map { lanes.expand($0.stamp) })
  }

  /// Whether readers see that an agent may do something.
  func shownMay(_ agent: UInt32, _ capability: Capabilities) -> Bool {
    shownRegistration(of: agent)?.capabilities.contains(capability) ?? false
  }
}
