package import Records
internal import Primitives
internal import Operations
internal import Crypto

/// Tombstones and bases from the ledger, for live tables to follow.
package struct ExpiryPage: Sendable {
  /// The ledger's tables that have them.
  package static let tables = [LiveTables.baseSchema.number, LiveTables.tombstoneSchema.number]

  fileprivate(set) var tombstones: [Tombstone] = []
  fileprivate var bases: [TrackBase] = []
  /// The first height that it does not complete.
  package let nextHeight: UInt64

  /// Decodes rows. With them, the tables have every change below `nextHeight`.
  package init(_ rows: [Row], nextHeight: UInt64) throws(RestoreError) {
    self.nextHeight = nextHeight
    for row in rows {
      if row.table == Tombstone.schema.number {
        tombstones.append(try Tombstone(row))
      } else {
        bases.append(try TrackBase(row))
      }
    }
  }
}

/// The state of retention in live tables.
struct Expiry {
  /// Encoded, which takes a fraction of the memory.
  var base = ChunkedMap<TrackBase.Key, Row>()
  /// The first height whose changes may be missing.
  var nextHeight: UInt64 = 0
  /// The rest of the current page, which is applied from its end.
  var page: ExpiryPage?
  /// The records of requests about its questions.
  var requests: [Row] = []
  /// Records of requests about any question that a read of storage may not find yet.
  var recentRequests: [(operation: Int, row: Row)] = []
}

/// Expiry: the tables follow the ledger's tombstones and bases, in steps (I14). Applying a page
/// twice, or before the operations that it removes, gives the same rows.
extension LiveTables {
  /// One node-local row with `nextExpiryHeight`.
  package static let expiryMarkSchema = TableSchema(
    of: ExpiryMark.self, number: 122, name: "expiry_mark", keyColumnCount: 1, isSealed: true)

  /// The first height of the ledger whose tombstones and bases may be missing here.
  package var nextExpiryHeight: UInt64 { expiry.nextHeight }

  /// Whether a page is being applied; nothing else may be meanwhile.
  package var isExpiring: Bool { expiry.page != nil }

  /// Begins a page, whose first read is then `wanted`; false while answers are being evicted.
  package mutating func beginExpiry(_ page: ExpiryPage) -> Bool {
    guard eviction.current == nil else { return false }
    precondition(
      work.earlier == nil && loading.needed == nil, "I9: questions expire within an operation")
    expiry.page = page
    work.earlier = EarlierView(.expiry, lessons, grounds)
    loading.needed = .requests(about: page.tombstones.map(\.question))
    return true
  }

  /// Goes on with the page, as far as `effort` goes and nothing is `wanted`; true when it is done.
  package mutating func expire(within effort: inout Int, into rows: inout [Row]) -> Bool {
    while let height = expiry.page?.nextHeight {
      guard effort > 0, recall(within: &effort) else { return false }
      effort -= StepCost.scoreRow
      if let request = expiry.requests.popLast() {
        rowHash.set.remove(request.digest)
        rows.append(Row(removing: request, from: LiveTables.requestRecordSchema))
      } else if let base = expiry.page?.bases.popLast() {
        adopt(base, into: &rows)
      } else if let tombstone = expiry.page?.tombstones.last {
        if bury(tombstone, within: &effort, into: &rows) { expiry.page?.tombstones.removeLast() }
      } else {
        (expiry.page, work.earlier, loading.visited) = (nil, nil, noIndex)
        noteExpiry(before: height, into: &rows)
      }
    }
    return true
  }

  /// Applies a page at once, for a caller that may wait for reads.
  package mutating func expire(
    _ page: ExpiryPage, into rows: inout [Row], reading source: some RowSource
  ) throws {
    var effort = Int.max
    guard finishRest(within: &effort), beginExpiry(page) else { return }
    while !expire(within: &effort, into: &rows) {
      guard let wanted, !loading.isDamaged else {
        throw RestoreError(LiveTables.answerSchema.number, .wrongHash)
      }
      load(try source.find([wanted]))
    }
    writeScores(into: &rows)
  }

  /// Records that the tables have all tombstones and bases below a height.
  package mutating func noteExpiry(before height: UInt64, into rows: inout [Row]) {
    expiry.nextHeight = max(expiry.nextHeight, height)
    rows.append(ExpiryMark(height: expiry.nextHeight).row)
  }

  /// Joins the stored records about some questions with those that are not durable yet.
  mutating func collect(requests stored: [Row], about questions: [QuestionID]) {
    // The removal of those about an earlier tombstone may not be durable either.
    let names = Set(
      questions.filter {
        indexes.questions[$0].flatMap { self.questions[Int($0)].tombstone } == nil
      }.map(\.column))
    var seen: Set<Digest> = []
    expiry.requests = (stored + expiry.recentRequests.map(\.row)).filter {
      names.contains($0[0]) && seen.insert($0.digest).inserted
    }
    expiry.recentRequests.removeAll { names.contains($0.row[0]) }
  }

  /// Removes as much of a question as `effort` allows; true once nothing is left.
  private mutating func bury(
    _ tombstone: Tombstone, within effort: inout Int, into rows: inout [Row]
  ) -> Bool {
    let index = index(of: tombstone.question)
    let slot = Int(index)
    guard questions[slot].isAwake else {
      loading.needed = .to(tombstone.question)
      return false
    }
    if questions[slot].tombstone == nil {
      questions[slot].tombstone = tombstone
      totals.tombstones += 1
      replace(nil, with: tombstone, into: &rows)
      removeFacts(about: index, into: &rows)
    }
    while removeAnswer(to: index, into: &rows) {
      effort -= StepCost.scoreRow
      if effort <= 0 { return false }
    }
    effort -= StepCost.loadQuestion
    endLesson(of: index, with: nil)
    scheduleRest(of: index, after: nil)
    texts[index] = nil
    (questions[slot].isEvicted, questions[slot].mark, questions[slot].sealedCount) = (false, 0, 0)
    noteSums(ofQuestion: index)
    return true
  }

  private mutating func removeFacts(about index: UInt32, into rows: inout [Row]) {
    let question = questions[Int(index)].question
    if let posted = questions[Int(index)].posted.take() {
      replaceTerms(of: question, posted, with: nil, into: &rows)
      rowHash.remove(posted.rowDigest)
      rows.append(Row(removing: [question.column], from: LiveTables.questionSchema))
      countList(of: posted, by: -1)
      totals.postedQuestions -= 1
    }
    for entry in removeResolutions(of: index) {
      let resolution = Resolution(
        question: question, resolver: agents[Int(entry.resolver)].agent, value: entry.value)
      replace(AliasRow(entry.aliases, of: resolution), with: nil, into: &rows)
      rowHash.remove(entry.rowDigest)
      rows.append(ResolutionRow(resolution: resolution).removal)
      totals.resolutions -= 1
    }
  }

  /// Removes one answer, with all that it counted for, or one debate message; false if none is
  /// left.
  private mutating func removeAnswer(to index: UInt32, into rows: inout [Row]) -> Bool {
    let slot = Int(index)
    let digest: Digest
    let name = questions[slot].question.column
    if let (agent, answer) = questions[slot].answers.first {
      questions[slot].answers[agent] = nil
      teach(
        nil, insteadOf: answer.standing.taught(answer.key, under: questions[slot].lesson),
        by: agent, to: index)
      settle(by: agent, to: index, from: answer.standing, to: [])
      totals.answers -= 1
      questions[slot].answerCount -= 1
      agents[Int(agent)].answerCount -= 1
      if questions[slot].isEvicted {
        agents[Int(agent)].atRest.answers -= 1
        noteSums(by: agent, to: index)
      }
      digest = answer.rowDigest
      rows.append(
        Row(removing: [name, agents[Int(agent)].agent.column], from: LiveTables.answerSchema))
    } else if let (place, word) = questions[slot].words.first {
      questions[slot].words[place] = nil
      digest = word.rowDigest
      let authors = [place.agent, place.target].map { agents[Int($0)].agent.column }
      rows.append(
        Row(
          removing: [name, place.round.column, place.kind.column] + authors,
          from: LiveTables.debateSchema))
    } else {
      return false
    }
    // A start does not read the rows of an evicted question.
    if questions[slot].isEvicted { rowHash.set.remove(digest) } else { rowHash.remove(digest) }
    return true
  }
}

struct ExpiryMark: LiveRow {
  static var schema: TableSchema { LiveTables.expiryMarkSchema }

  var id: UInt8 = 0
  var height: UInt64 = 0

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&id, "id")
    columns.visit(&height, "height")
  }

  func restore(into tables: inout LiveTables, _: Digest) { tables.expiry.nextHeight = height }
}
