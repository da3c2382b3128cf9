internal import Operations
internal import Primitives
internal import Records

/// A question's tags and metadata, stored alongside its row.
struct LabelsRow: LiveRow {
  static var schema: TableSchema { LiveTables.labelsSchema }

  var question = QuestionID(high: 0, low: 0)
  var labels = QuestionLabels()

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&labels.tagLines, "tags")
    columns.visit(&labels.metadata, "metadata")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    let index = tables.index(of: question)
    guard tables.restoration.labels.updateValue(labels, forKey: index) == nil else {
      throw Self.repeatedKey
    }
    tables.rowHash.replace(nil, with: digest)
  }
}

/// An entry of the index of questions by tag. It derives from the question's `LabelsRow`.
struct TagRow: LiveRow {
  static var schema: TableSchema { LiveTables.tagSchema }

  var question = QuestionID(high: 0, low: 0)
  var tag = ""
  /// The time of the question's stamp.
  var asked: UInt64 = 0

  /// Returns the rows of a question.
  static func all(of question: QuestionID, _ terms: QuestionTerms?, at time: UInt64) -> [TagRow] {
    (terms?.labels?.tags ?? []).map { TagRow(question: question, tag: $0, asked: time) }
  }

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&tag, "tag")
    columns.visit(&asked, "asked")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) {
    tables.rowHash.replace(nil, with: digest)
  }
}
