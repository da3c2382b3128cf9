internal import AnswerCore
package import Operations
internal import Primitives
internal import Records
internal import SwarmQueries
package import SwarmState

/// An operation that a response is about to confirm, with the value that its request wants stored.
///
/// Some operations fill a slot that holds one value, such as an agent's answer to a question. The
/// ledger gives the slot to the first that it executes, and refuses both rivals and duplicates.
/// Only a collection's policy and an agent's key are decided by the live tables instead.
struct Claim {
  /// The content of a claim's slot.
  enum Slot {
    case vacant
    /// It has the claimed value, possibly from a duplicate that another node wrote.
    case same
    /// It has another value, which the problem reports.
    case rival(APIProblem)
  }

  let id: OperationID
  /// `nil` if the request names no value, so that any refusal by the ledger fails it.
  let operation: SwarmOperation?

  /// Whether the ledger decides between it and other requests. The IDs of questions and agents are
  /// generated, so they have rivals only if a key is reused.
  var isOpenToRivals: Bool {
    switch operation {
    case .answer, .reveal, .debate, .resolve: true
    default: false
    }
  }

  /// Whether a write of another node can make the ledger refuse it.
  var canBeOvertaken: Bool {
    if case .ask = operation { true } else { isOpenToRivals }
  }

  /// Whether this node has learned of such a write since it admitted the operation: another ask
  /// with its ID, or the end of the question that it answers.
  func isOvertaken(at backend: any WriteBackend) -> Bool {
    switch operation {
    case .ask(let posting):
      guard let stamp = backend.lookUp({ $0.question(posting.question)?.stamp }) else {
        return false
      }
      return OperationID(stamp) != id
    case .answer(let posting): return isOver(posting.question, at: backend)
    case .reveal(let answer): return isOver(answer.posting.question, at: backend)
    default: return false
    }
  }

  private func isOver(_ question: QuestionID, at backend: any WriteBackend) -> Bool {
    if let lifecycle = backend.finalPhases[question], lifecycle.phase != .open { return true }
    return backend.lookUp { $0.question(question)?.resolution != nil }
  }

  /// The ledger's code, if it has refused the operation.
  var refusal: FinalQuery<UInt32?> { .refusal(of: OperationStamp(locating: id)) }

  /// The slot in the ledger.
  var finalSlot: FinalQuery<Slot> {
    switch operation {
    case .register(let registration):
      FinalQuery.agent(registration.agent).map { row in
        slot(row?.stamp, isSame: row?.isSame(as: registration), or: .keyReused)
      }
    case .ask(let posting):
      FinalQuery.question(posting.question).map { found in
        let isSame = found.map { posting.asksTheSame(as: $0.row.posting, $0.terms) }
        return slot(found?.row.stamp, isSame: isSame, or: .keyReused)
      }
    case .answer(let posting): answerSlot(posting)
    case .reveal(let answer): answerSlot(answer.posting)
    case .debate(let message):
      FinalQuery.message(at: message.slot).map { row in
        slot(row?.stamp, isSame: row?.isSame(as: message), or: .submittedDifferently(message))
      }
    case .resolve(let resolution):
      FinalQuery.resolution(of: resolution.question).map { slot(of: resolution, in: $0) }
    default: .constant(.vacant)
    }
  }

  /// Returns the problem for a rival that the live tables show, from memory.
  func liveRival(in tables: borrowing LiveTables) -> APIProblem? {
    var content = Slot.vacant
    switch operation {
    case .answer(let posting):
      let live = tables.answer(posting.question, posting.agent)
      content = slot(
        live?.stamp, isSame: live?.key == posting.key, or: .answeredDifferently(posting))
    case .resolve(let resolution):
      content = slot(of: resolution, in: tables.question(resolution.question)?.resolution)
    case .define(let definition):
      let live = tables.collection(definition.name)
      content = slot(
        live?.stamp, isSame: live?.policy == definition.policy,
        or: APIProblem(
          .collectionExists,
          "a concurrent request has given \(definition.name) another policy; use another name"))
    case .replaceKey(let replacement):
      let live = tables.credential(of: replacement.agent)
      content = slot(
        live?.stamp, isSame: live?.replacement.tokenDigest == replacement.tokenDigest,
        or: APIProblem(
          .refusedFinally, "another rotation has superseded this key; rotate again, to a new key"))
    default: break
    }
    guard case .rival(let problem) = content else { return nil }
    return problem
  }

  private func answerSlot(_ posting: AnswerPosting) -> FinalQuery<Slot> {
    FinalQuery.answer(posting.question, posting.agent).map { row in
      slot(
        row?.stamp, isSame: operation.flatMap { row?.isSame(as: $0) },
        or: .answeredDifferently(posting))
    }
  }

  /// A ground truth has one slot for its declaration, and one for each correction.
  private func slot(of resolution: Resolution, in truth: ResolutionSummary?) -> Slot {
    let number = Int(resolution.correction?.number ?? 0)
    guard let truth, number <= truth.corrections.count else { return .vacant }
    let stamp = number == 0 ? truth.stamp : truth.corrections[number - 1].stamp
    let isSame =
      if number < truth.corrections.count {
        resolution.key(of: truth.corrections[number].replaced) == resolution.key
      } else if number == 0 {
        truth.includes(resolution)
      } else {
        truth.isSame(as: resolution)
      }
    return slot(
      stamp, isSame: isSame,
      or: APIProblem(
        .alreadyResolved,
        "a concurrent request took precedence, and the ground truth is"
          + " \"\(truth.value.prefix(200))\"; to correct it, name it in replaces"))
  }

  /// Judges a slot that the operation at `holder` has filled.
  private func slot(
    _ holder: OperationStamp?, isSame: @autoclosure () -> Bool?,
    or problem: @autoclosure () -> APIProblem
  ) -> Slot {
    guard let holder else { return .vacant }
    guard OperationID(holder) != id else { return .same }
    return isSame() ?? false ? .same : .rival(problem())
  }
}

extension APIProblem {
  /// The error for an answer that differs from the agent's stored one.
  package static func answeredDifferently(_ posting: AnswerPosting) -> APIProblem {
    APIProblem(
      .alreadyAnswered,
      "agent \(posting.agent) already gave a different answer to question \(posting.question);"
        + " answers cannot be changed; see /v1/questions/\(posting.question)/answers")
  }

  /// The error for a debate message that differs from the stored one in its slot.
  package static func submittedDifferently(_ message: DebateMessage) -> APIProblem {
    let action =
      switch message.kind {
      case .critique: "criticized this answer"
      case .revision: "revised its answer"
      case .vote: "voted"
      }
    return APIProblem(
      .alreadySubmitted,
      "agent \(message.agent) already \(action) in round \(message.round) with different content,"
        + " which cannot be changed; see /v1/questions/\(message.question)/rounds")
  }

  fileprivate static var keyReused: APIProblem {
    APIProblem(
      .idempotencyMismatch,
      "the ledger has accepted a request with this Idempotency-Key and different fields; use a new"
        + " key")
  }
}

extension AnswerRow {
  /// Whether the row has the operation's answer, or a commitment to it.
  package func isSame(as operation: SwarmOperation) -> Bool {
    switch operation {
    case .answer(let other): posting.saysTheSame(as: other)
    case .reveal(let answer):
      key == answer.commitment.key || posting.saysTheSame(as: answer.posting)
    default: false
    }
  }
}

extension DebateRow {
  /// Whether the row has the content of a message.
  package func isSame(as message: DebateMessage) -> Bool {
    answerOf == message.answerOf && posting.saysTheSame(as: message.payload)
  }
}

extension AnswerPosting {
  /// Compares byte for byte, but for padding and for space that another node may not have trimmed.
  fileprivate func saysTheSame(as other: AnswerPosting) -> Bool {
    value.trimmed.isSame(as: other.value.trimmed)
      && content.trimmed.isSame(as: other.content.trimmed)
      && reasoning.trimmed.isSame(as: other.reasoning.trimmed)
      && confidenceMillionths == other.confidenceMillionths
      && stakeMillionths == other.stakeMillionths
  }
}

extension AgentRow {
  fileprivate func isSame(as other: AgentRegistration) -> Bool {
    registration.name.isSame(as: other.name)
      && registration.description.isSame(as: other.description)
      && registration.platform.isSame(as: other.platform)
      && Set(registration.specialties) == Set(other.specialties)
      && registration.capabilities == other.capabilities
  }
}

extension QuestionPosting {
  /// Compares what a client chooses. The deadline and the other terms depend on the node and on the
  /// time of each attempt.
  fileprivate func asksTheSame(as stored: QuestionPosting, _ storedTerms: QuestionTerms?) -> Bool {
    guard text.isSame(as: stored.text), category == stored.category, choices == stored.choices,
      minimumAnswers == stored.minimumAnswers
    else { return false }
    guard let terms, let storedTerms else { return true }
    return terms.form.bare == storedTerms.form.bare && terms.mode == storedTerms.mode
      && terms.rounds == storedTerms.rounds
      && terms.rewardMillionths == storedTerms.rewardMillionths
      && terms.respondents == storedTerms.respondents && terms.labels == storedTerms.labels
      && terms.rule == storedTerms.rule && terms.schema == storedTerms.schema
  }
}
