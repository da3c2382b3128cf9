internal import DecisionCore
internal import Operations
internal import Primitives
package import Records

/// The rows of the accuracy statistics; a zero sum has no row.
extension LiveTables {
  /// Per agent and category, the number of answers to resolved questions with a form, and how many
  /// were correct. `errors` holds the `ErrorSketch` sums as zigzag varints; it is empty without
  /// errors.
  package static let topicRecordSchema = TableSchema(
    of: TopicRecordRow.self, number: 65, name: "topic_record", keyColumnCount: 2,
    residency: .resident, lifetime: .state)

  /// Recurring choice lists with ground truth: the choices' keys, how often each was correct, and
  /// the pooled confusion matrix, with one row per ground truth.
  package static let choiceListSchema = TableSchema(
    of: ChoiceListRow.self, number: 66, name: "choice_list", keyColumnCount: 1,
    residency: .resident, lifetime: .state)

  /// Each agent's confusion matrix, with one row per ground truth.
  package static let choiceTableSchema = TableSchema(
    of: ChoiceTableRow.self, number: 67, name: "choice_table", keyColumnCount: 2,
    residency: .resident, lifetime: .state)

  /// Per agent and category, the errors on questions with a policy, see `ErrorRecord`.
  package static let errorsSchema = TableSchema(
    of: ErrorsRow.self, number: 71, name: "topic_errors", keyColumnCount: 2, residency: .resident,
    lifetime: .state)

  /// Writes the rows of changed statistics, within `budget`.
  mutating func writeStatistics(within budget: inout Int, into rows: inout [Row]) {
    while budget > 0, let statistic = work.dirtyStatistics.popLast() {
      budget -= StepCost.scoreRow
      switch statistic {
      case .record(let key): writeRecord(key, into: &rows)
      case .errors(let key): writeErrors(key, into: &rows)
      case .list(let index): writeList(Int(index), into: &rows)
      case .table(let list, let agent): writeTable(of: agent, in: Int(list), into: &rows)
      }
    }
  }

  private mutating func writeRecord(_ key: UInt32, into rows: inout [Row]) {
    let position = statistics.records.search(key)
    let entry = statistics.records[position]
    let category = QuestionCategory.allCases[Int(key % 4)]
    let row = TopicRecordRow(entry.record, of: agents[Int(key / 4)].agent, in: category)
    let digest = replace(entry.rowDigest, with: row, isZero: row.answers == 0, into: &rows)
    if digest == nil {
      statistics.records.remove(at: position)
    } else {
      statistics.records[position].isDirty = false
      statistics.records[position].rowDigest = digest
    }
  }

  private mutating func writeErrors(_ key: UInt32, into rows: inout [Row]) {
    guard let entry = statistics.errors[key] else { preconditionFailure("I10: errors are gone") }
    let row = ErrorsRow(
      agent: agents[Int(key / 4)].agent, category: QuestionCategory.allCases[Int(key % 4)],
      record: entry.record)
    let digest = replace(entry.rowDigest, with: row, isZero: entry.record.isEmpty, into: &rows)
    statistics.errors[key] = digest.map {
      AccuracyStatistics.TopicErrors(record: entry.record, rowDigest: $0)
    }
  }

  private mutating func writeList(_ index: Int, into rows: inout [Row]) {
    let entry = statistics.lists[index]
    var row = ChoiceListRow()
    row.list = entry.list
    row.category = entry.topic
    row.choices.list = entry.choices
    row.truths.counts = entry.truthCounts
    row.answers.counts = entry.pooledMatrix
    // During expiry, an agent's base can arrive before the base of the ground truth counts.
    let isZero = !entry.truthCounts.contains { $0 > 0 } && !entry.pooledMatrix.contains { $0 > 0 }
    statistics.lists[index].isDirty = false
    statistics.lists[index].rowDigest = replace(
      entry.rowDigest, with: row, isZero: isZero, into: &rows)
  }

  private mutating func writeTable(of agent: UInt32, in list: Int, into rows: inout [Row]) {
    let position = statistics.lists[list].matrices.search(agent)
    let entry = statistics.lists[list].matrices[position]
    var row = ChoiceTableRow()
    row.list = statistics.lists[list].list
    row.agent = agents[Int(agent)].agent
    row.answers.counts = entry.cells
    let isZero = !entry.cells.contains { $0 > 0 }
    let digest = replace(entry.rowDigest, with: row, isZero: isZero, into: &rows)
    if digest == nil {
      statistics.lists[list].matrices.remove(at: position)
    } else {
      statistics.lists[list].matrices[position].isDirty = false
      statistics.lists[list].matrices[position].rowDigest = digest
    }
  }

  /// Writes a row if it changed, or removes it if it is all zero. Returns its digest unless
  /// removed.
  private mutating func replace(
    _ old: Digest?, with new: some LiveRow, isZero: Bool, into rows: inout [Row]
  ) -> Digest? {
    if isZero {
      guard let old else { return nil }
      rowHash.remove(old)
      rows.append(new.removal)
      return nil
    }
    let row = new.row
    if old == row.digest { return old }
    rowHash.replace(old, with: row.digest)
    rows.append(row)
    return row.digest
  }

  /// Attaches the agents' restored confusion matrices to their lists.
  mutating func attachTables() throws(RestoreError) {
    for (list, agent, table) in restoration.choiceTables {
      guard let index = indexes.choiceLists[list].map({ Int($0) }),
        table.cells.count == statistics.lists[index].pooledMatrix.count
      else { throw RestoreError(LiveTables.choiceTableSchema.number, .wrongSums) }
      let position = statistics.lists[index].matrices.search(agent)
      guard !position.isFound else {
        throw RestoreError(LiveTables.choiceTableSchema.number, .repeatedKey)
      }
      statistics.lists[index].matrices.insert(agent, table, at: position)
    }
    restoration.choiceTables = []
  }
}
