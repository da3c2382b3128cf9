package import Records
internal import Primitives
internal import AnswerCore
internal import Operations
internal import DecisionCore
internal import Wire

/// The part of a track record that comes from expired questions, as a sparse vector of sums.
///
/// The ledger adds to it, without changing its own scores. Live tables may have judged a question
/// differently, so they subtract their own counts and add the base's delta.
struct TrackBase: LiveRow {
  static var schema: TableSchema { LiveTables.baseSchema }

  struct Key: Hashable, Comparable {
    /// Zeros for the ground truth counts of a choice list.
    var agent = AgentID(high: 0, low: 0)
    var category = QuestionCategory.factual
    /// Zeros for all but confusion tables.
    var list = ChoiceListID(high: 0, low: 0)

    static func < (left: Key, right: Key) -> Bool {
      (left.agent, left.category.rawValue, left.list) < (
        right.agent, right.category.rawValue, right.list
      )
    }
  }

  /// The first index of each kind of sum.
  enum Cell: Int {
    case counted, resolved, correct, samples, correctSamples, numbers, numericError
    case sketch = 64, errors = 1_024, truths = 2_048, confusion = 4_096
  }

  /// The nonzero sums, encoded as varint pairs of index and zigzag value.
  struct Sums: ColumnCoded {
    var cells = SortedMap<Int, Int64>()

    init() {}

    init?(column: ColumnValue) {
      guard case .bytes(let bytes) = column else { return nil }
      var cursor = WireCursor()
      while cursor.offset < bytes.count {
        // The row is rejected whatever the cause.
        guard let index = try? cursor.readVariable(bytes.span.bytes, limit: 1 << 20),
          let value = try? cursor.readVariable(bytes.span.bytes)
        else { return nil }
        cells[Int(index)] = Int64(value >> 1) ^ -Int64(value & 1)
      }
    }

    static var columnType: ColumnType { .bytes }

    var column: ColumnValue {
      var writer = WireWriter()
      for (index, value) in cells.entries {
        writer.writeVariable(UInt64(index))
        writer.writeVariable(UInt64(bitPattern: value << 1 ^ value >> 63))
      }
      return .bytes(writer.bytes)
    }

    subscript(cell: Cell, offset: Int = 0) -> Int64 {
      get { cells[cell.rawValue + offset] ?? 0 }
      set { cells[cell.rawValue + offset] = newValue == 0 ? nil : newValue }
    }
  }

  var key = Key()
  /// The number of blocks that have updated this base.
  var version: UInt64 = 0
  var choices = KeyList()
  var sums = Sums()

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&key.agent, "agent")
    columns.visit(&key.category, "category")
    columns.visit(&key.list, "list")
    columns.visit(&version, "version")
    columns.visit(&choices, "choices")
    columns.visit(&sums, "sums")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    guard !tables.expiry.base.contains(key) else { throw Self.repeatedKey }
    tables.expiry.base[key] = row
    tables.rowHash.replace(nil, with: digest)
    // The stored statistics already include the base; only scores are recomputed at startup.
    tables.addScore(sums, of: key.agent)
  }
}

extension LiveTables {
  /// The track records from expired questions.
  package static let baseSchema = TableSchema(
    of: TrackBase.self, number: 120, name: "track_base", keyColumnCount: 3, residency: .resident,
    lifetime: .state)

  // MARK: In the ledger

  /// Replaces questions by their tombstones, and folds their answers into the base. The caller
  /// removes their rows.
  package mutating func fold(
    _ expired: [(Tombstone, StoredQuestion, StoredAnswers)], into rows: inout [Row]
  ) {
    var changedBases: [TrackBase.Key: TrackBase] = [:]
    for (tombstone, stored, answers) in expired {
      if indexes.questions[stored.question] == nil { load(stored) }
      let index = index(of: stored.question)
      if let judgement = judgement(of: index) {
        fold(answers, under: judgement, into: &changedBases)
      }
      discard(answersTo: stored.question)
      unload(stored.question)
      totals.postedQuestions -= stored.posting == nil ? 0 : 1
      totals.resolutions -= stored.resolutions.count
      rows.append(tombstone.row)
    }
    for var base in changedBases.values.sorted(by: { $0.key < $1.key }) {
      base.version += 1
      let row = base.row
      expiry.base[base.key] = row
      rows.append(row)
    }
  }

  private func fold(
    _ answers: StoredAnswers, under judgement: Judgement,
    into changedBases: inout [TrackBase.Key: TrackBase]
  ) {
    let update = judgement.accuracyUpdate
    let choices = judgement.posted.choiceKeys
    func count(_ cell: TrackBase.Cell, _ offset: Int, of key: TrackBase.Key) {
      changedBases[key, default: base(key)].choices.list = choices
      changedBases[key]?.sums[cell, offset] += 1
    }
    if let update, let list = update.list {
      count(.truths, Int(update.truth), of: TrackBase.Key(category: update.topic, list: list))
    }
    for answer in answers.list {
      let standing =
        indexes.agents[answer.agent].map { visibleStanding(of: answer, by: $0, under: judgement) }
        ?? []
      guard standing.contains(.counted) else { continue }
      var key = TrackBase.Key(agent: answer.agent, category: judgement.posted.category)
      changedBases[key, default: base(key)].sums.count(answer, standing, under: update)
      guard standing.contains(.resolved), let update, let list = update.list,
        let choice = choices.firstIndex(of: answer.key)
      else { continue }
      key.list = list
      count(.confusion, Int(update.truth) * choices.count + choice, of: key)
    }
  }

  private func base(_ key: TrackBase.Key) -> TrackBase {
    guard let row = expiry.base[key] else { return TrackBase(key: key) }
    do { return try TrackBase(row) } catch { preconditionFailure("a base in memory: \(error)") }
  }

  // MARK: In live tables

  /// Adopts the ledger's version of a base if it is newer than the local one.
  mutating func adopt(_ new: TrackBase, into rows: inout [Row]) {
    let old = base(new.key)
    guard new.version > old.version else { return }
    var delta = new.sums
    for (index, value) in old.sums.cells.entries { delta[.counted, index] -= value }
    let row = new.row
    rowHash.replace(expiry.base[new.key]?.digest, with: row.digest)
    expiry.base[new.key] = row
    rows.append(row)
    addScore(delta, of: new.key.agent)
    if delta[.samples] > 0 { addRecord(delta, of: new.key) }
    if !new.choices.list.isEmpty { addTable(delta, of: new.key, new.choices.list) }
    revisions.records += 1
  }

  fileprivate mutating func addScore(_ sums: TrackBase.Sums, of agent: AgentID) {
    guard sums[.counted] > 0 else { return }
    let index = index(of: agent)
    saveToSnapshot(agent: index)
    agents[Int(index)].answersCounted += UInt32(sums[.counted])
    agents[Int(index)].resolvedAnswers += UInt32(sums[.resolved])
    agents[Int(index)].correct += UInt32(sums[.correct])
    if sums[.resolved] > 0 { markScoreDirty(of: index) }
  }

  private mutating func addRecord(_ sums: TrackBase.Sums, of key: TrackBase.Key) {
    let slot = AccuracyStatistics.key(of: index(of: key.agent), in: key.category)
    var entry = statistics.records[slot] ?? AccuracyStatistics.TopicRecord()
    entry.record = AgentRecord(
      answers: entry.record.answers + UInt32(sums[.samples]),
      correct: entry.record.correctAnswers + UInt32(sums[.correctSamples]),
      errorSums: entry.record.errorSums.enumerated().map { $1 + Int32(sums[.sketch, $0]) })
    if !entry.isDirty { work.dirtyStatistics.append(.record(slot)) }
    entry.isDirty = true
    statistics.records[slot] = entry

    var errors = statistics.errors[slot] ?? AccuracyStatistics.TopicErrors()
    errors.record = ErrorRecord(
      cells: errors.record.cells, numberCount: errors.record.numberCount + UInt32(sums[.numbers]),
      relativeErrorSum: errors.record.relativeErrorSum + UInt64(sums[.numericError]))
    for (index, value) in sums.cells.entries where index >= TrackBase.Cell.errors.rawValue {
      errors.record.count(error: UInt64(index - TrackBase.Cell.errors.rawValue) << 54, times: value)
    }
    if !errors.isDirty { work.dirtyStatistics.append(.errors(slot)) }
    errors.isDirty = true
    statistics.errors[slot] = errors
  }

  private mutating func addTable(
    _ sums: TrackBase.Sums, of key: TrackBase.Key, _ choices: [AnswerKey]
  ) {
    let list =
      indexes.choiceLists[key.list]
      ?? add(AccuracyStatistics.ChoiceList(key.list, of: key.category, keys: choices))
    for truth in choices.indices {
      statistics.lists[Int(list)].truthCounts[truth] += UInt32(sums[.truths, truth])
    }
    markDirty(ofList: list)
    for (cell, value) in sums.cells.entries where cell >= TrackBase.Cell.confusion.rawValue {
      count(
        cell: cell - TrackBase.Cell.confusion.rawValue, by: index(of: key.agent), in: list,
        times: value)
    }
  }
}

extension TrackBase.Sums {
  /// Adds a counted answer, with its error in the cells that `ErrorSketch` and `ErrorRecord` use.
  fileprivate mutating func count(
    _ answer: StoredAnswer, _ standing: AnswerStanding, under update: AccuracyUpdate?
  ) {
    self[.counted] += 1
    if standing.contains(.resolved) { self[.resolved] += 1 }
    if standing.contains(.correct) { self[.correct] += 1 }
    guard let sample = standing.sample(answer.key, under: update) else { return }
    var errors = ErrorRecord()
    sample.count(in: &errors, question: answer.question, times: 1)
    self[.samples] += 1
    self[.numbers] += Int64(errors.numberCount)
    self[.numericError] += Int64(errors.relativeErrorSum)
    if sample.isCorrect {
      self[.correctSamples] += 1
      return
    }
    let hash = ErrorSketch.hash(question: answer.question.high, answer: answer.key.high)
    let sign: Int64 = hash & 1 == 1 ? -1 : 1
    self[.sketch, Int(hash >> 58)] += sign
    if sample.update.tracksErrors { self[.errors, Int(hash >> 54)] += sign }
  }
}
