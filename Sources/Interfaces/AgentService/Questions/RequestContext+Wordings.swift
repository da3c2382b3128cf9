internal import AnswerCore
internal import OperationCore
internal import Primitives
internal import Records

/// What groups of equal answers say: an outcome knows them by their keys.
extension RequestContext {
  /// The texts of a report's groups. Those from `count` on have none, unless they win.
  func texts(of report: ConsensusReport, count: Int) throws(APIProblem) -> Deferred<[String]> {
    let (known, all) = (report.question, report.figures.groups)
    let groups = all.indices.filter { $0 < count || all[$0].key == report.figures.winner }.map {
      (key: all[$0].key, agent: all[$0].count > 0 ? all[$0].representative : nil)
    }
    let isStored = if case .stored = report.source { true } else { false }
    return try texts(of: groups, to: known, areFinal: isStored).then { texts throws(APIProblem) in
      // Spelled as the final read spells it.
      let carried =
        !isStored && report.standing.life.phase == .consensus && report.standing.isSettled
      let final = Deferred<String?>.attempt { () throws(APIProblem) in
        carried ? try getFinalOutcome(of: known.question).map(\.winner) : .now(nil)
      }
      return try final.map { result in
        // While the ledger cannot be read, this node's spelling will do.
        let winner = try? result.get()
        return all.map { ($0.key == report.figures.winner ? winner : nil) ?? texts[$0.key] ?? "" }
      }
    }
  }

  /// The texts of some groups: in the words of an agent's first answer, as the ledger has it if
  /// they `areFinal`; without an agent, as it came up in a debate.
  func texts(
    of groups: [(key: AnswerKey, agent: AgentID?)], to known: QuestionSummary, areFinal: Bool
  ) throws(APIProblem) -> Deferred<[AnswerKey: String]> {
    let choices = known.offered
    var texts: [AnswerKey: String] = [:]
    for group in groups { texts[group.key] = choices.choice(group.key) }
    let first = groups.compactMap { key, agent in texts[key] == nil ? agent.map { (key, $0) } : nil
    }
    let rows = try answerRows(by: first.map(\.1), to: known, areFinal: areFinal)
    return try rows.then { rows throws(APIProblem) in
      for ((key, _), row) in zip(first, rows) { texts[key] = try AnswerRow(row).text.said }
      return try wordings(of: groups.map(\.key).filter { texts[$0] == nil }, to: known).map {
        texts.merging($0) { first, _ in first }
      }
    }
  }

  private func answerRows(
    by agents: [AgentID], to known: QuestionSummary, areFinal: Bool
  ) throws(APIProblem) -> Deferred<[[ColumnValue]]> {
    guard areFinal, !agents.isEmpty else {
      return try readRows(
        agents.map { agent in
          // Answers that are not at hand are stored: there is no write to wait for.
          (
            .answer(known.question, agent),
            backend.answer(known.question, agent)?.stamp ?? known.stamp
          )
        })
    }
    return try readFinal(agents.map { .answer(known.question, $0) }).map { found in
      found.rows.map { $0.first?.values ?? [] }
    }
  }

  /// What answers with some keys say that were given in a debate; none for a key that nobody has
  /// put into words, as only a dishonest node votes for it.
  func wordings(
    of keys: [AnswerKey], to question: QuestionSummary
  ) throws(APIProblem) -> Deferred<[AnswerKey: String]> {
    if keys.isEmpty { return .now([:]) }
    let choices = question.offered
    let shown = { (values: ArraySlice<ColumnValue>) throws(APIProblem) -> String in
      var reader = ColumnReader(Array(values))
      let (value, content) = (try reader.prose(), try reader.prose())
      return choices.shown(value.isEmpty ? content : value)
    }
    return try read(keys.map { .wording(of: $0, question.question) }).then {
      sets throws(APIProblem) in
      var wordings: [AnswerKey: String] = [:]
      for (key, rows) in zip(keys, sets) {
        if let row = rows.first { wordings[key] = try shown(row[...]) }
      }
      let column = LiveTables.debateSchema.columns.firstIndex { $0.name == "answer_key" }
      guard wordings.count < keys.count, service.finality != nil, let column else {
        return .now(wordings)
      }
      // A revision with an earlier stamp, which the ledger refused, has replaced the live row.
      return try readFinal(FinalRowQuery.revisions(of: question.question)).map {
        found throws(APIProblem) in
        for key in keys where wordings[key] == nil {
          let row = found.rows.joined().first { $0.values[column] == .bytes(key.bytes) }
          if let row { wordings[key] = try shown(row.values[(column + 1)...]) }
        }
        return wordings
      }
    }
  }
}

extension FinalRowQuery {
  /// The new answers of each round of a debate.
  fileprivate static func revisions(of question: QuestionID) -> [FinalRowQuery] {
    let kind = ColumnValue.integer(Int64(DebateWordKind.revision.rawValue))
    return OperationLimits.round.map {
      .rows(
        table: LiveTables.debateSchema.number,
        prefix: [.bytes(question.bytes), .integer(Int64($0)), kind],
        limit: RequestContext.answersMax)
    }
  }
}

extension RowQuery {
  /// An answer with a key, as somebody gave it in a debate or at first.
  fileprivate static func wording(of key: AnswerKey, _ question: QuestionID) -> RowQuery {
    // Each round is sought by itself, so that critiques and votes are not looked at.
    let rounds = OperationLimits.round.map { "\($0)" }.joined(separator: ", ")
    return RowQuery(
      "SELECT value, content FROM debate_word WHERE question = ? AND round IN (\(rounds))"
        + " AND kind = \(DebateWordKind.revision.rawValue) AND answer_key = ?"
        + " UNION ALL SELECT value, content FROM answer WHERE question = ? AND answer_key = ?"
        + " LIMIT 1",
      [
        .bytes(question.bytes), .bytes(key.bytes), .bytes(question.bytes), .bytes(key.bytes),
      ])
  }
}
