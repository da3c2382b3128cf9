package import AnswerCore
internal import Operations
internal import Primitives
package import Records

/// The state of following the ledger's refusals.
struct Rulings {
  var rivals = ChunkedMap<Rival, Void>()
  var totals = RulingTotalsRow()
  /// The totals as storage has them.
  var writtenTotals = RulingTotalsRow()
  /// The number of the operation that completed the last page.
  var version = 0
  var reinstatedAsks = 0
}

/// The progress of the rulings, and the numbers of marked rows. It is node-local.
struct RulingTotalsRow: LiveRow, Equatable {
  static let schema = TableSchema(
    of: RulingTotalsRow.self, number: 162, name: "ruling_totals", keyColumnCount: 1,
    residency: .resident, lifetime: .state, isSealed: true)

  var id: UInt8 = 0
  /// The first height whose refusals may be missing.
  var nextHeight: UInt64 = 0
  var refusedQuestions = 0
  var refusedAnswers = 0

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&id, "id")
    columns.visit(&nextHeight, "height")
    columns.visit(&refusedQuestions, "questions")
    columns.visit(&refusedAnswers, "answers")
  }

  func restore(into tables: inout LiveTables, _: Digest) {
    tables.rulings.totals = self
    tables.rulings.writtenTotals = self
  }
}

/// Rulings: the one way in which the ledger overrules the live tables (I16).
///
/// A slot gets a `Ruling` when the ledger refuses one of its operations, and when it executes one
/// that the live tables have dropped (`Rival`). Each is applied like an operation, so scores and
/// totals follow incrementally.
extension LiveTables {
  /// The first height of the ledger whose refusals may be missing here.
  package var nextRulingHeight: UInt64 { rulings.totals.nextHeight }

  /// The number of the operation that completed the last page of rulings; 0 if there was none.
  package var rulingVersion: Int { rulings.version }

  /// The number of asks that the ledger's have replaced since startup.
  package var reinstatedAskCount: Int { rulings.reinstatedAsks }

  /// The numbers of the stored questions and answers that the ledger has refused.
  package var refusedCounts: (questions: Int, answers: Int) {
    (rulings.totals.refusedQuestions, rulings.totals.refusedAnswers)
  }

  /// Whether any slot awaits the execution of a dropped operation.
  package var hasRivals: Bool { !rulings.rivals.isEmpty }

  /// Returns up to `limit` rivals whose slots need a ruling, given the ledger's cut and phases.
  /// O(rivals).
  package func dueRivals(below cut: Frontier, _ phases: FinalPhases, limit: Int) -> [Rival] {
    let due = rulings.rivals.lazy.map(\.key).filter { rival in
      guard rival.awaitsReveal else { return rival.stamp.number <= cut[rival.stamp.lane] }
      return !(phases[rival.slot.question]?.acceptsReveals ?? false)
    }
    return Array(due.prefix(limit))
  }

  /// Records that the operation at `stamp` has lost the slot of `operation`.
  mutating func recordRival(
    _ stamp: OperationStamp, of operation: @autoclosure () -> SwarmOperation, into rows: inout [Row]
  ) {
    guard followsLedger, let slot = Slot(of: operation()) else { return }
    add(Rival(for: slot, stamp), into: &rows)
  }

  /// Records the loser of two operations for one slot, unless they are the same.
  mutating func recordLoser(
    of new: CompactStamp, _ old: CompactStamp, for operation: @autoclosure () -> SwarmOperation,
    into rows: inout [Row]
  ) {
    guard new != old else { return }
    recordRival(lanes.expand(lanes.precedes(new, old) ? old : new), of: operation(), into: &rows)
  }

  private mutating func add(_ rival: Rival, into rows: inout [Row]) {
    guard !rulings.rivals.contains(rival) else { return }
    rulings.rivals[rival] = ()
    rows.append(rival.row)
  }

  /// Counts a change of the mark of a row. Startup reads the totals instead.
  mutating func countRefusal(
    from old: UInt8?, to new: UInt8?, in total: WritableKeyPath<RulingTotalsRow, Int>
  ) {
    guard old != new, !restoration.isActive else { return }
    rulings.totals[keyPath: total] += (new == nil ? 0 : 1) - (old == nil ? 0 : 1)
  }

  mutating func writeRulingTotals(into rows: inout [Row]) {
    rulings.writtenTotals = rulings.totals
    rows.append(rulings.totals.row)
  }

  // MARK: Pages

  /// Applies the current page's rulings within `budget`; returns `true` when none is left.
  mutating func applyRulings(within budget: inout Int, into rows: inout [Row]) -> Bool {
    // First, since a ruling may add its rival again.
    while let rival = expiry.page?.ruledRivals.popLast() {
      rulings.rivals[rival] = nil
      rows.append(rival.removal)
    }
    while resume(within: &budget, into: &rows) {
      guard let ruling = expiry.page?.rulings.last else { return true }
      guard budget > 0 else { return false }
      budget -= StepCost.loadQuestion
      if begin(ruling, into: &rows) { expiry.page?.rulings.removeLast() }
    }
    return false
  }

  /// Records that the tables have all refusals below a height.
  mutating func recordRulings(before height: UInt64, into rows: inout [Row]) {
    totals.appliedOperations += 1
    rulings.version = totals.appliedOperations
    rulings.totals.nextHeight = max(rulings.totals.nextHeight, height)
    writeRulingTotals(into: &rows)
  }

  /// Begins to apply a ruling as an operation of its own, which `resume` completes. Returns `false`
  /// if evicted answers must be loaded first.
  private mutating func begin(_ ruling: Ruling, into rows: inout [Row]) -> Bool {
    let id = ruling.slot.question
    guard tombstone(of: id) == nil else { return true }
    let question = index(of: id)
    if ruling.slot.kind == .answer || ruling.slot.kind == .message {
      guard questions[Int(question)].isResident else {
        loading.request = .answersTo(id)
        return false
      }
      // The answers stay until their changes are stored.
      loading.reviewedQuestion = noIndex
      expectMoreAnswers(to: question)
    }
    totals.appliedOperations += 1
    work.isStepwise = true
    defer { work.isStepwise = false }
    if ruling.awaitsReveal { add(Rival(for: ruling.slot, awaitsReveal: true), into: &rows) }
    let isCurrent = ruling.judgedDigest == digest(in: ruling.slot, of: question)
    switch isCurrent ? ruling.change : .retry {
    case .keep: break
    case .retry: add(Rival(for: ruling.slot), into: &rows)
    case .row(let row):
      if row.digest != ruling.judgedDigest { install(row, of: question, into: &rows) }
    case .ask(let ask, let stamp):
      rulings.reinstatedAsks += 1
      changeFacts(of: id) { $0.store(ask, at: $0.lanes.compact(stamp), into: &rows) }
    case .truth(let resolver, let accepted, let refused):
      let declared = Resolution(question: id, resolver: resolver, value: "")
      changeFacts(of: id) { $0.overrule(declared, by: accepted, refused, into: &rows) }
    }
    return true
  }

  /// Returns the digest of the row in a slot; `nil` for a ground truth, which is judged in memory.
  private mutating func digest(in slot: Slot, of question: UInt32) -> Digest? {
    func agent(_ column: Int) -> UInt32? {
      AgentID(column: slot.key[column]).flatMap { indexes.agents[$0] }
    }
    switch slot.kind {
    case .truth: return nil
    case .ask: return questions[Int(question)].posted?.rowDigest
    case .answer: return agent(1).flatMap { questions[Int(question)].answers[$0]?.rowDigest }
    case .message:
      guard let round = UInt8(column: slot.key[1]),
        let kind = DebateMessageKind(column: slot.key[2]), let author = agent(3),
        let target = agent(4)
      else { return nil }
      let key = DebateEntryKey(round: round, kind: kind, agent: author, target: target)
      return questions[Int(question)].messages[key]?.rowDigest
    }
  }

  /// Replaces an answer or a debate message, or marks an ask.
  private mutating func install(_ row: Row, of question: UInt32, into rows: inout [Row]) {
    if row.table == AnswerRow.schema.number {
      let answer = StoredAnswer(AnswerRow(valid: row))
      let agent = index(of: answer.agent)
      storeFeatures(answer.text, answer.key, to: question)
      install(
        AnswerEntry(answer, lanes.compact(answer.stamp)), by: agent, to: question,
        at: questions[Int(question)].answers.search(agent))
    } else if row.table == DebateRow.schema.number {
      let message = StoredDebateMessage(DebateRow(valid: row), row.digest)
      let (key, entry) = entry(of: message)
      storeFeatures(message.text, message.key, to: question)
      store(entry, at: key, about: question)
    } else if var posted = questions[Int(question)].posted {
      posted.refusal = QuestionRow(valid: row).refusal
      posted.rowDigest = row.digest
      changeFacts(of: questions[Int(question)].question) { $0.install(posted, as: question) }
    }
    rows.append(row)
  }

  // MARK: Ground truths

  /// Gives a resolver the ledger's ground truth, or none, unless the live one is that with
  /// operations that are still pending.
  private mutating func overrule(
    _ declared: Resolution, by accepted: ResolutionSummary?, _ refused: [OperationStamp],
    into rows: inout [Row]
  ) {
    let old = storedResolution(like: declared)
    let stamps = old.map { [lanes.expand($0.stamp)] + $0.corrections.map(\.stamp) } ?? []
    let acceptedStamps = accepted.map { [$0.stamp] + $0.corrections.map(\.stamp) } ?? []
    let hasRefused = stamps.contains(where: refused.contains)
    guard hasRefused || !stamps.starts(with: acceptedStamps) else { return }
    for stamp in stamps where !acceptedStamps.contains(stamp) && !refused.contains(stamp) {
      recordRival(stamp, of: .resolve(declared), into: &rows)
    }
    guard let accepted else { return withdrawResolution(like: declared, into: &rows) }
    var truth = declared
    truth.value = accepted.value
    truth.aliases = accepted.aliases
    truth.details = accepted.details
    replace(
      CorrectionsRow(old?.corrections ?? [], of: truth),
      with: CorrectionsRow(accepted.corrections, of: truth), into: &rows)
    store(truth, key: accepted.key, at: accepted.stamp, after: accepted.corrections, into: &rows)
  }

  private mutating func withdrawResolution(like resolution: Resolution, into rows: inout [Row]) {
    let question = index(of: resolution.question)
    let pair = Self.resolutionKey(question, index(of: resolution.resolver))
    guard let slot = indexes.resolutions.removeValue(forKey: pair) else { return }
    let entry = resolutions[Int(slot)]
    var previous = questions[Int(question)].firstResolution
    if previous == slot {
      questions[Int(question)].firstResolution = entry.nextOfQuestion
    } else {
      while resolutions[Int(previous)].nextOfQuestion != slot {
        previous = resolutions[Int(previous)].nextOfQuestion
      }
      resolutions[Int(previous)].nextOfQuestion = entry.nextOfQuestion
    }
    freeResolution(slot)
    removeRows(of: entry, into: &rows)
    recordReplacement(.resolution(slot, entry), isLong: hasManyAnswers(question))
    if electResolution(of: question) { scheduleReview(of: question) }
  }
}

extension QuestionLifecycle {
  /// Whether the phase precedes the end of reveals.
  package var acceptsReveals: Bool { phase == .open || phase == .opening }
}
