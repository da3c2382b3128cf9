internal import AnswerCore
internal import ExecutionCore
internal import Operations
internal import Primitives
package import Records
package import ServiceKit
internal import SwarmBackend
package import SwarmQueries
package import SwarmState

/// The differences between the live tables and the ledger, for some questions.
package struct Refusals {
  /// The few questions with a refused operation.
  private var entries: [(progress: QuestionProgress, rows: RefusedRows)] = []
  /// The same, in the form that queries take.
  package fileprivate(set) var excluded = ExcludedRows()
  /// The first question that was not compared, because those before it have too many answers.
  fileprivate(set) var firstSkipped: QuestionID?
  private var indexes: [QuestionID: Int] = [:]

  /// Returns a question's state in the ledger and its refused rows; `nil` if nothing is refused.
  package subscript(id: QuestionID) -> (progress: QuestionProgress, rows: RefusedRows)? {
    indexes[id].map { entries[$0] }
  }

  fileprivate mutating func add(
    _ progress: QuestionProgress, _ rows: RefusedRows, liveTruth: ResolutionSummary?
  ) {
    let id = progress.question.question
    indexes[id] = entries.count
    entries.append((progress, rows))
    if progress.refusal != nil { excluded.add(question: id) }
    if liveTruth != nil, progress.question.resolution == nil { excluded.add(truthOf: id) }
    for answer in rows.lostAnswers { excluded.add(answerBy: answer.agent, to: id) }
    for answer in rows.acceptedAnswers { excluded.add(replacement: answer) }
  }
}

/// Figures over many rows. Each first looks up what the ledger has refused of its questions.
extension QuestionReader {
  /// The number of answers that one request compares with the ledger. No figure reads more.
  private static let comparedAnswersMax = 256_000

  /// Counts the answers to a question per value and minute.
  package func timeline(of id: QuestionID) throws(APIProblem) -> Deferred<[AnswerCount]> {
    try refusals(among: [id]).then { refusals throws(APIProblem) in
      try read(.timeline(of: id, without: refusals.excluded))
    }
  }

  /// Returns the totals of the answers to a question.
  package func totals(of id: QuestionID) throws(APIProblem) -> Deferred<AnswerTotals> {
    try refusals(among: [id]).then { refusals throws(APIProblem) in
      try read(.answerTotals(of: id, without: refusals.excluded)).map { $0[0] }
    }
  }

  /// Returns the totals of the newest questions of a period, and whether it may have more.
  package func totals(in milliseconds: Range<UInt64>) throws(APIProblem) -> Deferred<
    (categories: [CategoryTotals], answers: AnswerTotals, hasMore: Bool)
  > {
    try read(.questions(in: milliseconds)).then { ids throws(APIProblem) in
      try refusals(among: ids).then { refusals throws(APIProblem) in
        try read(.categoryTotals(in: milliseconds, without: refusals.excluded)).then {
          categories throws(APIProblem) in
          try read(.answerTotals(in: milliseconds, without: refusals.excluded)).map {
            (categories, $0[0], ids.count == CategoryTotals.questionsMax)
          }
        }
      }
    }
  }

  /// Returns the numbers of all questions and answers that have not expired.
  package func counts() throws(APIProblem) -> Deferred<(questions: Int, answers: Int)> {
    try refreshTotals().map {
      let stored = backend.lookUp { $0.counts }
      let excess = shared.refusalTotals
      // The live tables expire a question later than the ledger, but may do so during the refresh.
      return (
        max(stored.questions - excess.rejectedQuestions, 0), max(stored.answers - excess.answers, 0)
      )
    }
  }

  /// Corrects the input of an outcome, whether or not its question has settled.
  package func correct(_ input: OutcomeInput, by refusals: Refusals) -> OutcomeInput {
    guard let rows = refusals[input.question]?.rows else { return input }
    var answers = RefusedAnswers()
    rows.add(to: &answers)
    return input.without(answers).with(substitutes(in: rows, to: input.question))
  }

  /// Returns the authors of the refused answers that the live tables count, and in whose place the
  /// ledger has no other.
  func miscountedAgents(in rows: RefusedRows) -> [AgentID] {
    rows.lostAnswers.filter { answer in backend.lookUp { $0.summary(of: answer) }.isCounted }
      .map(\.agent)
  }

  func substitutes(in rows: RefusedRows, to id: QuestionID) -> Substitutes {
    let answers = rows.acceptedAnswers.map { StoredAnswer($0) }
    return backend.lookUp {
      $0.substitutes(answers: answers, messages: rows.acceptedMessages, to: id)
    }
  }

  /// Returns the agents that agree most with one.
  package func correlations(of agent: AgentID) throws(APIProblem) -> Deferred<[Correlation]> {
    try read(.correlatedQuestions(of: agent)).then(refusals).then { refusals throws(APIProblem) in
      try read(.correlations(of: agent, without: refusals.excluded))
    }
  }

  /// Finds what the ledger has refused of some questions, with one lookup for each. Only those with
  /// a refusal cost more.
  package func refusals(among ids: [QuestionID]) throws(APIProblem) -> Deferred<Refusals> {
    guard shared.finality != nil, !ids.isEmpty else { return .now(Refusals()) }
    return try readFinal(.questionsWithRefusals(among: ids)).then { found throws(APIProblem) in
      let indexed = Set(found)
      let log = backend.finalSummary.refusals
      return try compare(ids.filter { indexed.contains($0) || log.isUnindexed($0) })
    }
  }

  /// Compares questions with the ledger, in order, up to `comparedAnswersMax` answers.
  func compare(_ ids: [QuestionID]) throws(APIProblem) -> Deferred<Refusals> {
    guard !ids.isEmpty else { return .now(Refusals()) }
    return try summaries(of: ids).then { summaries throws(APIProblem) in
      var budget = Self.comparedAnswersMax
      let questions = summaries.prefix { question in
        defer { budget -= Int(question.answers) }
        return budget > 0
      }
      return try lifecycles(of: Array(questions), at: backend.wallMilliseconds).then {
        states throws(APIProblem) in
        try refusedRows(of: states).map { rows in
          var refusals = Refusals()
          refusals.firstSkipped = summaries.dropFirst(questions.count).first?.question
          for index in states.indices {
            refusals.add(states[index], rows[index], liveTruth: questions[index].resolution)
          }
          return refusals
        }
      }
    }
  }

  private func refusedRows(of states: [QuestionProgress]) throws(APIProblem) -> Deferred<
    [RefusedRows]
  > {
    let questions = states.map {
      (posted: posted($0.question.question) ?? $0.question, isSettled: $0.isSettled)
    }
    let queries = questions.map { FinalQuery.executedRows(of: $0.posted.question) }
    return try readFinal(.all(queries)).then { ledgerRows in
      deferredRead { done in
        backend.compute(
          { live in
            try zip(questions, ledgerRows).map { question, ledger in
              try RefusedRows(
                of: question.posted, in: live, ledger: ledger, isSettled: question.isSettled)
            }
          }, completion: done)
      }
    }
  }
}
