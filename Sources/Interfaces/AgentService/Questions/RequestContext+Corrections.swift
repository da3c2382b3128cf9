internal import AnswerCore
internal import ExecutionCore
internal import OperationCore
internal import Primitives
internal import Records

/// Where the ledger has other facts than the live tables. These keep the operation with the
/// smallest stamp, and the ledger the one that it executed first and did not refuse. Reads show the
/// ledger's.
extension RequestContext {
  /// The usual upper bound on the time to finality, in milliseconds. Nobody looks for the refusal
  /// of a younger one.
  private static let finalityMilliseconds: UInt64 = 1_000

  /// Corrects questions that the ledger refused, or that have another true answer there or none.
  /// All that is rare, and only then are rows read.
  func corrected(
    _ standings: [QuestionStanding]
  ) throws(APIProblem) -> Deferred<[QuestionStanding]> {
    guard service.finality != nil else { return .now(standings) }
    let (courses, now) = (backend.finalSummary.questions, backend.wallMilliseconds)
    let isOverdue = { (stamp: OperationStamp) in
      stamp.time.milliseconds + RequestContext.finalityMilliseconds < now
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
    let queries = doubted.flatMap { index, stamp in
      [.refusal(of: stamp)] + FinalRowQuery.resolution(of: standings[index].question.question)
    }
    // A node without a readable ledger still serves what it holds.
    return try Deferred.attempt { () throws(APIProblem) in try readFinal(queries) }.map {
      result throws(APIProblem) in
      guard case .success(let found) = result else { return standings }
      var standings = standings
      for (offset, index) in doubted.map(\.index).enumerated() {
        let rows = Array(found.rows[3 * offset..<3 * offset + 3])
        if let truth = try RequestContext.resolution(rows[1], aliases: rows[2]) {
          standings[index].question.resolution = truth
        } else if let reason = RequestContext.refusal(in: rows[0]) {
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
    of values: ArraySlice<[ColumnValue]>, to standing: QuestionStanding
  ) throws(APIProblem) -> Deferred<[AnswerView]> {
    let question = standing.question
    let rows = try values.map { values throws(APIProblem) in try AnswerRow(values) }
    var views = try rows.map { row throws(APIProblem) in try view(of: row, to: question) }
    let courses = backend.finalSummary.questions
    guard courses.isSettled(question.question), !rows.isEmpty else {
      let refusals = courses.refusals(of: question.question)
      for index in views.indices {
        views[index].refusal =
          standing.refusal.map { _ in "its question was rejected" }
          ?? refusals[rows[index].agent].map { FinalTables.refusal(UInt32($0.code)) }
      }
      return .now(views)
    }
    let queries = views.flatMap {
      [FinalRowQuery.answer(question.question, $0.row.agent), .refusal(of: $0.live.stamp)]
    }
    return try readFinal(queries).map { found throws(APIProblem) in
      for index in views.indices {
        let accepted = found.rows[2 * index].first?.values
        if accepted == rows[index].values { continue }
        let final = try accepted.map { values throws(APIProblem) in try AnswerRow(values) }
        if let final, !final.isHidden {
          views[index] = try view(of: final, to: question)
        } else if final == nil || !rows[index].isHidden {
          // Answers that are not executed yet will be refused, too.
          views[index].refusal =
            RequestContext.refusal(in: found.rows[2 * index + 1])
            ?? FinalTables.refusal(UInt32(ResultCode.closed.rawValue))
        }
      }
      return views
    }
  }

  private func view(of row: AnswerRow, to question: QuestionSummary) throws(APIProblem)
    -> AnswerView
  {
    var view = AnswerView(row: row, live: backend.summary(of: try row.stored()))
    if view.live.isCorrect != nil, let truth = question.resolution,
      truth.key != backend.question(question.question)?.resolution?.key
    {
      view.isCorrect = truth.accepts(row.text.said, key: row.key, in: question.form)
    }
    return view
  }

  /// The resolution among the rows that `FinalRowQuery.resolution` finds.
  static func resolution(_ rows: [Row], aliases: [Row]) throws(APIProblem) -> ResolutionSummary? {
    guard let row = rows.first else { return nil }
    do throws(RestoreError) { return try ResolutionSummary(row, aliases: aliases.first) } catch {
      throw APIProblem(.storageFailed, "a stored ground truth cannot be read: \(error.reason)")
    }
  }

  /// Why an operation was refused, by its row of the table `refused`.
  private static func refusal(in rows: [Row]) -> String? {
    let column = Ledger.refusedSchema.columns.firstIndex { $0.name == "code" }
    guard let column, case .integer(let code)? = rows.first?.values[column] else { return nil }
    return FinalTables.refusal(UInt32(clamping: code))
  }
}

extension QuestionStanding {
  /// Ends a question that the ledger does not have, and never will: no answer to it counts.
  fileprivate mutating func refuse(because reason: String) {
    let asked = question.stamp.time.milliseconds
    life = QuestionLifecycle(askedAt: asked, deadline: question.deadlineMilliseconds)
    life.end(at: asked, with: nil, under: QuestionLifecycle.commonRules)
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

extension FinalRowQuery {
  static func answer(_ question: QuestionID, _ agent: AgentID) -> FinalRowQuery {
    .row(table: LiveTables.answerSchema.number, key: [.bytes(question.bytes), .bytes(agent.bytes)])
  }

  /// The true answer of a question, and its aliases: the ledger accepts one at most.
  static func resolution(of question: QuestionID) -> [FinalRowQuery] {
    [LiveTables.resolutionSchema, LiveTables.aliasSchema].map {
      .rows(table: $0.number, prefix: [.bytes(question.bytes)], limit: 1)
    }
  }

  /// One part of the decision on a question.
  static func decision(on question: QuestionID, part: Int = 0) -> FinalRowQuery {
    .row(
      table: Ledger.decisionPartSchema.number, key: [.bytes(question.bytes), .integer(Int64(part))])
  }

  fileprivate static func refusal(of stamp: OperationStamp) -> FinalRowQuery {
    .row(
      table: Ledger.refusedSchema.number,
      key: [
        .bytes(stamp.lane.digest.bytes), .integer(Int64(bitPattern: stamp.number)),
        .integer(Int64(stamp.index)),
      ])
  }
}
