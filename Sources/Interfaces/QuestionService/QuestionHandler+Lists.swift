internal import HandlerKit
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmQueries
internal import SwarmState

/// The rows that may belong to one page of a list of questions, newest first.
private struct Candidates {
  /// Decodes one row, so that a page pays only for those that it tests.
  let row: (Int) throws(APIProblem) -> QuestionRow
  let count: Int
  /// Whether more may follow.
  let hasMore: Bool
  /// The questions that the caller has answered, and that the source could not leave out.
  var answered: Set<QuestionID> = []
}

/// Lists of questions. Those in progress come from an index in memory, and all others from SQL.
extension QuestionHandler {
  /// The number of answers to weigh at which a page ends, because the request waits for a worker
  /// thread to compute its questions' outcomes.
  package static let weighedAnswersMax: UInt32 = 4_096
  /// The rows that one page tests, if the source cannot apply the whole filter.
  private static let testedRowsMax = 200

  func listQuestions(
    _ request: QuestionsRequest
  ) throws(APIProblem) -> Deferred<SubscribablePage<QuestionView>> {
    let eventsAfter = feedPosition
    let filter = try QuestionFilter(request, caller: context.credentials.agent)
    let range = try PageRange(
      request.page, of: .questions, filters: filter.parts, now: backend.wallMilliseconds)
    return try page(filter, range, after: range.after, batch: 0).map {
      SubscribablePage(page: $0, eventsAfter: eventsAfter)
    }
  }

  /// Returns the page after a cursor. It tests at least `batch` open questions at once.
  private func page(
    _ filter: QuestionFilter, _ range: PageRange, after cursor: PageKey?, batch: Int
  )
    throws(APIProblem) -> Deferred<Page<QuestionView>>
  {
    let isInProgress = filter.conditions.isInProgress && filter.idPrefix == nil
    let source =
      isInProgress
      ? try openCandidates(filter, range, after: cursor, batch: batch)
      : try storedCandidates(filter, range, after: cursor)
    return try source.then { candidates throws(APIProblem) in
      let (matches, last) = try matches(among: candidates, filter, range)
      return try computeProgress(matches.map(\.live)).then { states throws(APIProblem) in
        let views = zip(matches, states).filter {
          lists($1, filter.conditions, at: range.asOfMilliseconds)
        }.map { view(of: $0.row, $1) }
        guard let last else { return .now(Page(views, next: nil)) }
        let time = Int64(bitPattern: last.stamp.time.raw)
        // An empty page would tell a client that reads only one that there is no work.
        if views.isEmpty, isInProgress {
          return try nextIteration.then { () throws(APIProblem) in
            try page(
              filter, range, after: (time, last.posting.question.bytes), batch: Self.testedRowsMax)
          }
        }
        return .now(Page(views, next: range.next(time, last.posting.question)))
      }
    }
  }

  /// Returns the candidates that may match, up to the limits of a page, and the last one tested if
  /// more follow.
  private func matches(among candidates: Candidates, _ filter: QuestionFilter, _ range: PageRange)
    throws(APIProblem) -> ([(row: QuestionRow, live: QuestionSummary)], last: QuestionRow?)
  {
    let now = backend.wallMilliseconds
    var matches: [(row: QuestionRow, live: QuestionSummary)] = []
    var answerCount: UInt32 = 0
    var bytes = 0
    var last: QuestionRow?
    for index in 0..<candidates.count {
      guard matches.count < range.limit, answerCount < Self.weighedAnswersMax,
        bytes < PageLimits.bytesMax
      else { return (matches, last) }
      let row = try candidates.row(index)
      last = row
      let id = row.posting.question
      guard filter.matches(row.posting.text), !candidates.answered.contains(id),
        let live = questions.summary(of: id),
        mayList(live, filter.conditions, at: range.asOfMilliseconds)
      else { continue }
      if let signed = statement(row, live.terms), signed.protocolVersion > filter.statementVersion {
        continue
      }
      matches.append((row, live))
      bytes += row.listedByteCount + 40 * (live.terms?.admittedAgents.count ?? 0)
      if questions.needsOutcome(live, at: now) { answerCount += live.answers }
    }
    return (matches, candidates.hasMore ? last : nil)
  }

  private func storedCandidates(
    _ filter: QuestionFilter, _ range: PageRange, after cursor: PageKey?
  )
    throws(APIProblem) -> Deferred<Candidates>
  {
    let count = filter.testsRows ? Self.testedRowsMax : range.limit + 1
    let query = Query.questions(filter.conditions, after: cursor, limit: count)
    return try reader.rowSets([query.statement]).then { sets in
      let rows = sets[0]
      let candidates = Candidates(
        row: { index throws(APIProblem) in
          do throws(CorruptRow) { return try query.decode(rows[index]) } catch {
            throw APIProblem(error)
          }
        }, count: rows.count, hasMore: rows.count == count)
      guard questions.hasUnloaded else { return .now(candidates) }
      let ids = rows.compactMap {
        if case .bytes(let id)? = $0.first { QuestionID(id) } else { nil }
      }
      return questions.preload(ids, for: candidates)
    }
  }

  private func openCandidates(
    _ filter: QuestionFilter, _ range: PageRange, after cursor: PageKey?, batch: Int
  )
    throws(APIProblem) -> Deferred<Candidates>
  {
    let count = filter.search == nil ? max(range.limit + 1, batch) : Self.testedRowsMax
    return try questions.indexOpenQuestions().then { () throws(APIProblem) in
      let open = questions.openQuestions(
        matching: filter.conditions, at: range.asOfMilliseconds, after: cursor, limit: count)
      let ids = open.map(\.question)
      // The index may have a question whose row has expired or is postponed.
      let stored: Deferred<[QuestionRow?]> =
        ids.isEmpty ? .now([]) : try readFirst(ids.map { .question($0) })
      return try stored.then { found throws(APIProblem) in
        let rows = found.compactMap(\.self)
        if rows.isEmpty, open.count == count, let last = open.last {
          let next = (Int64(bitPattern: last.stamp.time.raw), last.question.bytes)
          return try nextIteration.then { () throws(APIProblem) in
            try openCandidates(filter, range, after: next, batch: Self.testedRowsMax)
          }
        }
        return try answered(among: ids, by: filter.conditions.unansweredBy).then { answered in
          let candidates = Candidates(
            row: { rows[$0] }, count: rows.count, hasMore: open.count == count, answered: answered)
          return questions.preload(ids, for: candidates)
        }
      }
    }
  }

  /// Looks up an agent's evicted answers: a debate can outlast the deadline.
  private func answered(among ids: [QuestionID], by agent: AgentID?) throws(APIProblem)
    -> Deferred<Set<QuestionID>>
  {
    guard let agent else { return .now([]) }
    return try questions.storedAnswers(by: agent, to: ids).map { Set($0.keys) }
  }
}

extension QuestionRow {
  /// The size of two IDs, the text, and the choices with line ends between them.
  var listedByteCount: Int {
    32 + posting.text.utf8.count + max(0, posting.choices.reduce(-1) { $0 + $1.utf8.count + 1 })
  }
}
