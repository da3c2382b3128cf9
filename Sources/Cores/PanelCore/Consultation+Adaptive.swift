internal import Operations
internal import Primitives
package import Records

/// The choice of whom to ask and to wait for, and the confidence in the result.
extension Consultation {
  package var isAdaptive: Bool { request.procedure.rule == .adaptive }

  /// The number of drafts that a result needs.
  package var minimumAnswers: Int { panel.minimumAnswers(under: request.procedure.rule) }

  /// Whether every member has had the whole first step, whatever the others answered.
  package var askedEveryone: Bool {
    if asksEveryone { return true }
    return !isAdaptive && (!steps[0].isClosing || steps[0].missing.isEmpty)
  }

  /// Whether a member's first draft is the ground truth; `nil` without one, or if the member was
  /// not waited for.
  package func isCorrect(_ member: AgentID) -> Bool? {
    guard let resolution, steps[0][member] != nil || askedEveryone else { return nil }
    guard let draft = steps[0][member], draft.kind.isDraft else { return false }
    return draft.value == resolution.value || aliases.contains(draft.value)
  }

  /// Whether it counts in the panel's track record. If it did without asking everyone, the later
  /// members would be judged on hard questions alone.
  package var isSample: Bool {
    guard let resolution, askedEveryone else { return false }
    let drafts = drafts(before: 1)
    return drafts.isEmpty || drafts.contains { $0.kind != .prose || $0.value == resolution.value }
  }

  /// The past results with this much agreement. `nil` without enough ground truths, and after a
  /// debate or ballots, which cannot be replayed.
  package var confidence: Accuracy? {
    // The truths of requests that name no kind may all be of texts.
    request.kind == nil && winner?.kind == .toolCall ? nil : calibratedAccuracy
  }

  /// Whether the calibration alone would let it answer, whatever the kind of request.
  package var passesCalibration: Bool { isConfident(calibratedAccuracy) }

  private var calibratedAccuracy: Accuracy? {
    guard basis == .vote, steps.count == 1 else { return nil }
    return calibration?.accuracy(
      at: isAdaptive
        ? adaptiveVote.agreement : Agreement(support: agreeingCount, asked: panel.members.count))
  }

  /// Whether the asker must get no answer. An unknown confidence is too low.
  package var isBelowMinConfidence: Bool { !isConfident(confidence) }

  /// Whether it can get a ground truth. A failure counts if it was asked in order to learn, or the
  /// track record would lack the hardest questions.
  package var isResolvable: Bool {
    if winner != nil { return true }
    return end != nil && cancellation == nil && asksEveryone
  }

  /// Whether a missing member is worth waiting for when its provider is rate-limited.
  package var needsMissing: Bool {
    guard !asksEveryone || steps.count > 1 else { return true }
    guard steps.count == 1, !step.isClosing else { return false }
    guard nextMembers.isEmpty else {
      return drafts.count + panel.members.count - step.members.count < minimumAnswers
    }
    if drafts.count < minimumAnswers { return true }
    return majority == nil && drafts.contains { $0.kind != .prose }
  }

  var asksEveryone: Bool {
    if let options = request.options, options.asksEveryone { return true }
    return request.id.low % 100 < UInt64(panel.policy?.samplePercent ?? 0)
  }

  var graceMilliseconds: UInt64? {
    guard let seconds = request.options?.graceSeconds, seconds > 0, !asksEveryone else {
      return nil
    }
    return UInt64(seconds) * 1_000
  }

  /// The members in the order in which the first step asks them.
  var order: [AgentID] {
    guard isAdaptive, let calibration else { return panel.members }
    return calibration.order.map { panel.members[$0] }
  }

  var adaptiveVote: WeightedVote<KeyedHash> {
    let votes = steps[0].contributions.map { draft -> WeightedVote<KeyedHash>.Vote? in
      guard let draft, draft.kind.isDraft else { return nil }
      return (keys(of: draft)?.action, draft.value, weight(of: draft.member))
    }
    let hashes = steps[0].contributions.map { $0.map(fields) ?? [] }
    return WeightedVote(votes, fields: hashes, stoppingAfter: minimumAnswers)
  }

  /// Whether an adaptive vote needs no further draft.
  var hasAgreed: Bool { isAdaptive && steps.count == 1 && !asksEveryone && adaptiveVote.hasStopped }

  /// The members to ask if those asked so far do not agree.
  var nextMembers: [AgentID] {
    guard steps.count == 1, step.members.count < panel.members.count, !hasAgreed else { return [] }
    // Prose hardly ever agrees, so asking one by one would only add latency.
    let drafts = drafts
    let isProse = drafts.count > 1 && drafts.allSatisfy { $0.kind == .prose }
    return Array(order.dropFirst(step.members.count).prefix(isProse ? .max : 1))
  }

  /// Whether the missing members can no longer change the result of the drafts.
  var shouldBeginGrace: Bool {
    guard graceMilliseconds != nil, !step.isClosing, !hasAgreed,
      steps[0].members.count == panel.members.count,
      step.phase == .drafting || step.phase == .debating
    else { return false }
    let missing = step.missing
    guard !missing.isEmpty else { return false }
    let fixed = drafts.filter { !missing.contains($0.member) }
    guard fixed.count + missing.count >= minimumAnswers else { return true }
    guard drafts.count >= minimumAnswers, isAdaptive || request.procedure.rule == .vote else {
      return false
    }
    let total = { (members: [AgentID]) in members.reduce(0) { $0 + weight(of: $1) } }
    return fixed.contains { draft in
      let supporters = fixed.filter { $0.value == draft.value }.map(\.member)
      return 2 * total(supporters) > total(fixed.map(\.member) + missing)
        && (supporters.count > 1 || draft.kind != .prose)
        && !mayGainConfidence(support: supporters.count)
    }
  }

  /// Whether the missing members could turn an abstention into an answer.
  private func mayGainConfidence(support: Int) -> Bool {
    let suffices = {
      isConfident(calibration?.accuracy(at: Agreement(support: $0, asked: panel.members.count)))
    }
    return steps.count == 1 && !suffices(support) && suffices(support + step.missing.count)
  }

  private func isConfident(_ accuracy: Accuracy?) -> Bool {
    let minimum = request.options?.minConfidence ?? 0
    guard let accuracy, accuracy.count > 0 else { return minimum == 0 }
    return accuracy.probability >= minimum
  }

  private func weight(of member: AgentID) -> UInt32 {
    guard isAdaptive, let calibration, let index = panel.members.firstIndex(of: member) else {
      return 1
    }
    return calibration.members[index].weight
  }
}
