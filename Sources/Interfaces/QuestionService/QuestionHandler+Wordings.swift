internal import SwarmBackend
internal import HandlerKit
internal import AnswerCore
internal import Operations
internal import Records
internal import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// What groups of equal answers say: an outcome knows them by their keys.
extension QuestionHandler {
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
      for ((key, _), row) in zip(first, rows) { texts[key] = row.said }
      return try wordings(of: groups.map(\.key).filter { texts[$0] == nil }, to: known).map {
        texts.merging($0) { first, _ in first }
      }
    }
  }

  private func answerRows(
    by agents: [AgentID], to known: QuestionSummary, areFinal: Bool
  ) throws(APIProblem) -> Deferred<[AnswerRow]> {
    guard areFinal, !agents.isEmpty else {
      return try readRows(
        agents.map { agent in
          // Answers that are not at hand are stored: there is no write to wait for.
          (
            .answer(known.question, agent),
            backend.lookUp({ $0.answer(known.question, agent) })?.stamp ?? known.stamp
          )
        })
    }
    let queries = agents.map { FinalQuery.answer(known.question, $0) }
    return try readFinal(.all(queries)).map { rows throws(APIProblem) in
      try rows.map { row throws(APIProblem) in
        guard let row else {
          throw APIProblem(
            .storageFailed,
            "a finalized answer is missing; check this node's storage and try another node")
        }
        return row
      }
    }
  }

  /// What answers with some keys say that were given in a debate; none for a key that nobody has
  /// put into words, as only a dishonest node votes for it.
  func wordings(
    of keys: [AnswerKey], to question: QuestionSummary
  ) throws(APIProblem) -> Deferred<[AnswerKey: String]> {
    if keys.isEmpty { return .now([:]) }
    let choices = question.offered
    let shown = { (wording: Wording) in choices.shown(AnswerText.said(in: wording)) }
    return try readFirst(keys.map { .wording(of: $0, to: question.question) }).then {
      rows throws(APIProblem) in
      var wordings: [AnswerKey: String] = [:]
      for (key, row) in zip(keys, rows) { wordings[key] = row.map(shown) }
      guard wordings.count < keys.count, finality != nil else { return .now(wordings) }
      // A revision with an earlier stamp, which the ledger refused, has replaced the live row.
      return try readFinal(.revisions(of: question.question)).map { rows in
        for key in keys where wordings[key] == nil {
          wordings[key] = rows.first { $0.key == key }.map {
            shown(($0.posting.value, $0.posting.content))
          }
        }
        return wordings
      }
    }
  }
}
