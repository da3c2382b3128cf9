internal import AnswerCore
package import Operations
internal import Primitives
package import Records
internal import Wire

/// The record of one correction of a ground truth.
package struct TruthCorrection: Hashable, Sendable {
  package let number: UInt8
  package let resolver: AgentID
  /// The value before the correction.
  package let replaced: String
  package let stamp: OperationStamp
}

/// The corrections of a ground truth, stored alongside its row.
struct CorrectionsRow: LiveRow {
  static var schema: TableSchema { LiveTables.correctionsSchema }

  var question = QuestionID(high: 0, low: 0)
  /// The author of the first ground truth.
  var resolver = AgentID(high: 0, low: 0)
  /// In ascending order of their numbers.
  var corrections: [TruthCorrection] = []

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&resolver, "resolver")
    var column = CorrectionsColumn(list: corrections)
    columns.visit(&column, "corrections")
    corrections = column.list
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) {
    tables.restoration.corrections.append(self)
    tables.rowHash.replace(nil, with: digest)
  }
}

extension CorrectionsRow {
  init?(_ corrections: [TruthCorrection], of resolution: Resolution) {
    if corrections.isEmpty { return nil }
    self.init(
      question: resolution.question, resolver: resolution.resolver, corrections: corrections)
  }
}

/// Each correction's number, author, replaced value and stamp.
private struct CorrectionsColumn {
  var list: [TruthCorrection]
}

extension CorrectionsColumn: ColumnCoded, WireCodable {
  static var columnType: ColumnType { .bytes }

  var column: ColumnValue { .bytes(encoded) }

  init?(column: ColumnValue) {
    // The caller reports the column as invalid, whatever the cause.
    guard case .bytes(let bytes) = column, let decoded = try? Self(decoding: bytes) else {
      return nil
    }
    self = decoded
  }

  func encode(into writer: inout WireWriter) {
    writer.writeVariable(UInt64(list.count))
    for correction in list {
      writer.writeVariable(UInt64(correction.number))
      writer.write(correction.resolver)
      writer.writeText(correction.replaced)
      writer.writeVariable(correction.stamp.time.raw)
      writer.write(correction.stamp.lane.digest)
      writer.writeVariable(correction.stamp.number)
      writer.writeVariable(UInt64(correction.stamp.index))
    }
  }

  init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let numberMax = OperationLimits.correction.upperBound
    list = []
    for _ in 0..<(try cursor.readCount(span, limit: Int(numberMax))) {
      list.append(
        TruthCorrection(
          number: UInt8(try cursor.readVariable(span, limit: numberMax)),
          resolver: try cursor.readIdentifier(span),
          replaced: try cursor.readText(span, limit: OperationLimits.structuredBytesMax),
          stamp: OperationStamp(
            time: HybridTime(raw: try cursor.readVariable(span)),
            lane: LaneID(digest: try cursor.readDigest(span)),
            number: try cursor.readVariable(span),
            index: Int(try cursor.readVariable(span, limit: UInt64(BundleLimits.operationsMax))))))
    }
  }
}

/// A correction replaces the value in the first ground truth's row, so every reader of that row
/// follows it. The highest number wins, and among equal numbers the smallest stamp. The ledger
/// overrules that if it has accepted another (I16).
extension LiveTables {
  /// The corrections of ground truths.
  package static let correctionsSchema = TableSchema(
    of: CorrectionsRow.self, number: 158, name: "resolution_correction", keyColumnCount: 2,
    residency: .unloadable, lifetime: .question, parent: resolutionSchema)

  mutating func correct(
    _ resolution: Resolution, _ correction: Resolution.Correction, _ stamp: OperationStamp,
    into rows: inout [Row]
  ) {
    var truth = resolution
    truth.resolver = correction.declarer
    let old = storedResolution(like: truth)
    var history = old?.corrections ?? []
    if let other = history.first(where: { $0.number == correction.number })?.stamp {
      if other != stamp { recordRival(max(other, stamp), of: .resolve(resolution), into: &rows) }
      guard stamp < other else { return }
    }
    history.removeAll { $0.number == correction.number }
    history.append(
      TruthCorrection(
        number: correction.number, resolver: resolution.resolver, replaced: correction.replaced,
        stamp: stamp))
    history.sort { $0.number < $1.number }
    replace(
      CorrectionsRow(old?.corrections ?? [], of: truth), with: CorrectionsRow(history, of: truth),
      into: &rows)
    if history.last?.stamp == stamp {
      if let declared = old.map({ lanes.expand($0.stamp) }), declared != correction.declaration {
        recordRival(declared, of: .resolve(resolution), into: &rows)
      }
      store(truth, key: truth.key, at: correction.declaration, after: history, into: &rows)
    } else if let old,
      let slot = indexes.resolutions[Self.resolutionKey(old.question, old.resolver)]
    {
      resolutions[Int(slot)].corrections = history
    }
  }

  /// Returns the index of the author of the last correction; `noIndex` if there is none.
  mutating func corrector(in corrections: [TruthCorrection]) -> UInt32 {
    corrections.last.map { index(of: $0.resolver) } ?? noIndex
  }

  /// Attaches the restored corrections to their resolutions.
  mutating func attachCorrections() throws(RestoreError) {
    for row in restoration.corrections {
      let pair = LiveTables.resolutionKey(index(of: row.question), index(of: row.resolver))
      guard let slot = indexes.resolutions[pair], resolutions[Int(slot)].corrections.isEmpty else {
        throw CorrectionsRow.repeatedKey
      }
      let corrector = corrector(in: row.corrections)
      resolutions[Int(slot)].corrections = row.corrections
      resolutions[Int(slot)].corrector = corrector
    }
    restoration.corrections = []
  }
}
