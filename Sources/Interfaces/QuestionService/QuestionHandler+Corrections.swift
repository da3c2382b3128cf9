internal import HandlerKit
internal import SwarmBackend
internal import AnswerCore
internal import ExecutionCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// Where the ledger has other facts than the live tables. These keep the operation with the
/// smallest stamp, and the ledger the one that it executed first and did not refuse. Reads show the
/// ledger's.
extension QuestionHandler {
  /// The usual upper bound on the time to finality, in milliseconds. Nobody looks for the refusal
  /// of a younger one.
  private static let finalityMilliseconds: UInt64 = 1_000

  /// Corrects questions that the ledger refused, or that have another true answer there or none.
  /// All that is rare, and only then are rows read.
  func corrected(
    _ standings: [QuestionStanding]
  ) throws(APIProblem) -> Deferred<[QuestionStanding]> {
    guard finality != nil else { return .now(standings) }
    let (courses, now) = (backend.finalSummary.questions, backend.wallMilliseconds)
    let isOverdue = { (stamp: OperationStamp) in
      stamp.time.milliseconds + Self.finalityMilliseconds < now
    }
    // Each with the operation that may have been refused.
    let doubted = standings.indices.compactMap { index -> (index: Int, stamp: OperationStamp)? in
      let question = standings[index].question
      guard let life = courses[question.question] else {
        return isOverdue(question.stamp) ? (index, question.stamp) : nil
      }
      if life.phase == .verified {
        return life.winner != question.resolution?.key ? (index, question.stamp) : nil
      }
      guard life.isOver, let truth = question.resolution, isOverdue(truth.stamp) else { return nil }
      return (index, truth.stamp)
    }
    if doubted.isEmpty { return .now(standings) }
    let queries = doubted.map { index, stamp in
      FinalQuery.refusal(of: stamp).and(.resolution(of: standings[index].question.question))
    }
    // A node without a readable ledger still serves what it holds.
    return try Deferred.attempt { () throws(APIProblem) in try readFinal(.all(queries)) }.map {
      result in
      guard case .success(let found) = result else { return standings }
      var standings = standings
      for (index, (code, truth)) in zip(doubted.map(\.index), found) {
        if let truth {
          standings[index].question.resolution = truth
        } else if let reason = code.map(ResultCode.text) {
          if let life = courses[standings[index].question.question] {
            (standings[index].life, standings[index].question.resolution) = (life, nil)
          } else {
            standings[index].refuse(because: reason)
          }
        }
      }
      return standings
    }
  }

  /// Shows some stored answers to a question that was `corrected`.
  func views(
    of rows: ArraySlice<AnswerRow>, to standing: QuestionStanding
  ) throws(APIProblem) -> Deferred<[AnswerView]> {
    let question = standing.question
    var views = rows.map { view(of: $0, to: question) }
    let courses = backend.finalSummary.questions
    guard courses.isSettled(question.question), !rows.isEmpty else {
      let refusals = courses.refusals(of: question.question)
      for index in views.indices {
        views[index].refusal =
          standing.refusal.map { _ in "its question was rejected" }
          ?? refusals[views[index].row.agent].map { ResultCode.text(of: UInt32($0.code)) }
      }
      return .now(views)
    }
    let queries = views.map {
      FinalQuery.answer(question.question, $0.row.agent).and(.refusal(of: $0.live.stamp))
    }
    return try readFinal(.all(queries)).map { found in
      for (index, (final, code)) in found.enumerated() where final != views[index].row {
        if let final, !final.isHidden {
          views[index] = view(of: final, to: question)
        } else if final == nil || !views[index].row.isHidden {
          // Answers that are not executed yet will be refused, too.
          views[index].refusal = ResultCode.text(of: code ?? UInt32(ResultCode.closed.rawValue))
        }
      }
      return views
    }
  }

  private func view(of row: AnswerRow, to question: QuestionSummary) -> AnswerView {
    var view = AnswerView(row: row, live: backend.lookUp { $0.summary(of: StoredAnswer(row)) })
    if view.live.isCorrect != nil, let truth = question.resolution,
      truth.key != backend.lookUp({ $0.question(question.question) })?.resolution?.key
    {
      view.isCorrect = truth.accepts(row.said, key: row.key, in: question.form)
    }
    return view
  }
}

extension QuestionStanding {
  /// Ends a question that the ledger does not have, and never will: no answer to it counts.
  fileprivate mutating func refuse(because reason: String) {
    let asked = question.stamp.time.milliseconds
    life = QuestionLifecycle(askedAt: asked, deadline: question.deadlineMilliseconds)
    life.end(at: asked, with: nil, under: QuestionLifecycle.unifiedCountingVersion)
    (question.answersCounted, question.resolution, isSettled, refusal) = (0, nil, true, reason)
  }
}

extension ResolutionSummary {
  /// Whether it makes an answer right, as far as that can be told without the question's words.
  func accepts(_ said: String, key: AnswerKey, in form: AnswerFormat?) -> Bool {
    TrueAnswer(value, key: self.key, aliases: aliases, in: form, to: QuestionWords()).accepts(
      key, features: TextFeatures(of: said, key: key), words: AnswerWords(of: said, key: key))
  }
}
