internal import AnswerCore
internal import Primitives
package import SwarmState
package import Records
internal import ExecutionCore
package import SwarmBackend
package import ServiceKit

extension TableBackend {
  /// Returns the error for a question that retention has removed, or `nil` for any other.
  package func expiry(of id: QuestionID) -> APIProblem? {
    // The live tables lag slightly behind the ledger.
    let finalTombstone =
      finalSummary.retention.lastExpiryHeight > 0
      ? finalSummary.questions.unloaded(id)?.tombstone : nil
    return (finalTombstone ?? lookUp { $0.tombstone(of: id) }).map {
      APIProblem(
        .questionExpired,
        "question \(id) was settled, and removed after the retention period or by the operator"
      ).with("expiredAt", Timestamp($0.milliseconds)).with("phase", $0.phase.name)
    }
  }

  /// Returns the question in a request's path, which this node must know.
  package func question(of context: RequestContext) throws(APIProblem) -> QuestionSummary {
    let id = try context.questionID()
    guard let question = summary(of: id) else { throw unknownQuestion(id) }
    return question
  }

  /// Returns the error for a question that this node does not have.
  package func unknownQuestion(_ id: QuestionID) -> APIProblem {
    expiry(of: id)
      ?? APIProblem(
        .notFound,
        "question \(id) not found on this node; if it was posted on another node, retry shortly")
  }

  /// Returns a registered agent's score, without the grades of what the ledger refused.
  package func score(of agent: AgentID) -> Score? {
    let live = lookUp { $0.score(agent) }
    guard let final = finalSummary.records.score(of: agent) else { return live }
    // The ledger counts only the answers that it still holds in memory.
    return Score(
      answersCounted: live?.answersCounted ?? final.answersCounted,
      resolvedAnswers: final.resolvedAnswers, correct: final.correct)
  }

  /// Returns a question from the live tables, corrected by the finalized state.
  package func summary(of question: QuestionID) -> QuestionSummary? {
    if finalSummary.retention.lastExpiryHeight > 0, expiry(of: question) != nil { return nil }
    return lookUp { $0.question(question) }.map { live in
      var live = live
      for (agent, _) in finalSummary.questions.refusals(of: question)
      where live.passes > 0 && lookUp({ $0.answerKey(question, agent) }) == .pass {
        live.passes -= 1
      }
      return finalSummary.questions.corrected(live) {
        lookUp({ [agent = $0] in $0.answer(question, agent) })?.isCounted ?? false
      }
    }
  }
}

extension TableBackend where Self: ReadBackend {
  package var hasUnloaded: Bool { finalSummary.questions.hasUnloaded || lookUp { $0.hasUnloaded } }

  /// Completes with `value` once `summary` needs no disk for these questions.
  package func prefetching<Value>(_ questions: [QuestionID], for value: Value) -> Deferred<Value> {
    let unloaded = questions.filter { question in
      // A question with resident answers is more likely not final yet than unloaded.
      lookUp { $0.mayBeUnloaded(question) }
        || finalSummary.questions.mayBeUnloaded(question) && !lookUp { $0.isResident(question) }
    }
    guard !unloaded.isEmpty else { return .now(value) }
    return .later { done in
      self.prefetch(unloaded) { done($0.map { value }.mapError(APIProblem.init)) }
    }
  }
}
