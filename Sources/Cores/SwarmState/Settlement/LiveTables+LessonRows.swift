internal import DecisionCore
internal import Operations
internal import Primitives
package import Records

/// Rows of what declared truths have taught; a sum that is zero has none.
extension LiveTables {
  /// Of each agent and category the answers to questions with a form whose truth was declared, and
  /// how many were right. `errors` has the sums of `ErrorSketch`, zigzag in base 128, or nothing
  /// when there are no errors.
  package static let topicRecordSchema = TableSchema(
    of: TopicRecordRow.self, number: 65, name: "topic_record", keyColumnCount: 2)

  /// Lists of choices that recur and of which a truth was declared: the keys of the choices, how
  /// often each was true, and how often each was said, row by row of what was true.
  package static let choiceListSchema = TableSchema(
    of: ChoiceListRow.self, number: 66, name: "choice_list", keyColumnCount: 1)

  /// How often an agent said each choice, row by row of what was true.
  package static let choiceTableSchema = TableSchema(
    of: ChoiceTableRow.self, number: 67, name: "choice_table", keyColumnCount: 2)

  /// Of each agent and category its errors in questions with a policy, see `ErrorRecord`.
  package static let errorsSchema = TableSchema(
    of: ErrorsRow.self, number: 71, name: "topic_errors", keyColumnCount: 2)

  /// Writes rows of lessons that changed, as far as `effort` goes.
  mutating func writeLessons(within effort: inout Int, into rows: inout [Row]) {
    while effort > 0, let changed = work.changedLessons.popLast() {
      effort -= StepCost.scoreRow
      switch changed {
      case .record(let key): writeRecord(key, into: &rows)
      case .errors(let key): writeErrors(key, into: &rows)
      case .list(let index): writeList(Int(index), into: &rows)
      case .table(let list, let agent): writeTable(of: agent, in: Int(list), into: &rows)
      }
    }
  }

  private mutating func writeRecord(_ key: UInt32, into rows: inout [Row]) {
    let place = lessons.records.search(key)
    let entry = lessons.records[place]
    let category = QuestionCategory.allCases[Int(key % 4)]
    let row = TopicRecordRow(entry.record, of: agents[Int(key / 4)].agent, in: category)
    let digest = replace(entry.rowDigest, with: row, isZero: row.answers == 0, into: &rows)
    if digest == nil {
      lessons.records.remove(at: place)
    } else {
      lessons.records[place].isDirty = false
      lessons.records[place].rowDigest = digest
    }
  }

  private mutating func writeErrors(_ key: UInt32, into rows: inout [Row]) {
    guard let entry = lessons.errors[key] else { preconditionFailure("I10: errors are gone") }
    let row = ErrorsRow(
      agent: agents[Int(key / 4)].agent, category: QuestionCategory.allCases[Int(key % 4)],
      record: entry.record)
    let digest = replace(entry.rowDigest, with: row, isZero: entry.record.isEmpty, into: &rows)
    lessons.errors[key] = digest.map {
      AccuracyStatistics.TopicErrors(record: entry.record, rowDigest: $0)
    }
  }

  private mutating func writeList(_ index: Int, into rows: inout [Row]) {
    let entry = lessons.lists[index]
    var row = ChoiceListRow()
    row.list = entry.list
    row.category = entry.topic
    row.choices.list = entry.choices
    row.truths.counts = entry.truths
    row.answers.counts = entry.common
    // While questions expire, the base of an agent can arrive before that of the truths.
    let isZero = !entry.truths.contains { $0 > 0 } && !entry.common.contains { $0 > 0 }
    lessons.lists[index].isDirty = false
    lessons.lists[index].rowDigest = replace(
      entry.rowDigest, with: row, isZero: isZero, into: &rows)
  }

  private mutating func writeTable(of agent: UInt32, in list: Int, into rows: inout [Row]) {
    let place = lessons.lists[list].tables.search(agent)
    let entry = lessons.lists[list].tables[place]
    var row = ChoiceTableRow()
    row.list = lessons.lists[list].list
    row.agent = agents[Int(agent)].agent
    row.answers.counts = entry.cells
    let isZero = !entry.cells.contains { $0 > 0 }
    let digest = replace(entry.rowDigest, with: row, isZero: isZero, into: &rows)
    if digest == nil {
      lessons.lists[list].tables.remove(at: place)
    } else {
      lessons.lists[list].tables[place].isDirty = false
      lessons.lists[list].tables[place].rowDigest = digest
    }
  }

  /// Writes a row unless it stands, or takes it out when all of it is zero; gives its digest then.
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

  /// Puts the tables of agents that were loaded beside their lists.
  mutating func attachTables() throws(RestoreError) {
    for (list, agent, table) in restoration.choiceTables {
      guard let index = indexes.choiceLists[list].map({ Int($0) }),
        table.cells.count == lessons.lists[index].common.count
      else { throw RestoreError(LiveTables.choiceTableSchema.number, .wrongSums) }
      let place = lessons.lists[index].tables.search(agent)
      guard !place.isFound else {
        throw RestoreError(LiveTables.choiceTableSchema.number, .repeatedKey)
      }
      lessons.lists[index].tables.insert(agent, table, at: place)
    }
    restoration.choiceTables = []
  }
}
