internal import Operations
internal import Records

/// Goes over the columns of a row in order: declares them, writes them, or reads them.
struct Columns {
  enum Work {
    case declare
    case write
    case read
    /// Reads an encoded row.
    case decode(Row)
  }

  private let work: Work
  /// What was declared.
  private(set) var declared: [TableSchema.Column] = []
  /// The row that is written.
  var builder: RowBuilder?
  /// The values that are read.
  private var stored: [ColumnValue] = []
  private var place = 0
  private var offset = 2
  /// The first column that was read and refused; it stays as it is.
  private(set) var fault: Int?

  init(_ work: Work, _ stored: [ColumnValue] = []) {
    self.work = work
    self.stored = stored
  }

  init(writing builder: consuming RowBuilder) {
    work = .write
    self.builder = consume builder
  }

  /// Visits a column; what is read is refused unless `isSound`.
  mutating func visit<Value: ColumnCoded>(
    _ value: inout Value, _ name: String, where isSound: (Value) -> Bool = { _ in true }
  ) {
    switch work {
    case .declare: declared.append(TableSchema.Column(name, Value.columnType))
    case .write: value.append(to: &builder)
    case .read: take(Value(column: stored[place]), &value, isSound)
    case .decode(let row):
      let field = Row.Field(at: offset, in: row.encoded)
      offset = field.end
      take(Value(field, of: row), &value, isSound)
    }
  }

  private mutating func take<Value>(
    _ found: Value?, _ value: inout Value, _ isSound: (Value) -> Bool
  ) {
    if let found, isSound(found) { value = found } else if fault == nil { fault = place }
    place += 1
  }

  mutating func visit(
    _ value: inout some ColumnCoded & BinaryInteger, _ name: String,
    in range: ClosedRange<some BinaryInteger>
  ) {
    visit(&value, name) { $0 >= range.lowerBound && $0 <= range.upperBound }
  }

  /// Visits the four columns of a stamp: that of the fact, or that of the first one.
  mutating func visit(_ stamp: inout OperationStamp, isFirst: Bool = false) {
    var (time, lane, number) = (stamp.time.raw, stamp.lane.digest, stamp.number)
    var index = UInt32(stamp.index)
    visit(&time, isFirst ? "first_time" : "time")
    visit(&lane, isFirst ? "first_lane" : "lane")
    visit(&number, isFirst ? "first_number" : "number")
    visit(&index, isFirst ? "first_idx" : "idx")
    stamp = OperationStamp(
      time: HybridTime(raw: time), lane: LaneID(digest: lane), number: number, index: Int(index))
  }
}

extension Columns {
  /// Where the milliseconds begin in the last column of an answer's stamp; bundles have far fewer
  /// operations.
  static let openedShift: UInt64 = 20

  /// Visits the stamp of an answer, and after how many milliseconds it was opened: 0 when it never
  /// was sealed. They share a column, since the table is older than sealed answers.
  mutating func visit(_ stamp: inout OperationStamp, openedAfter milliseconds: inout UInt64) {
    var (time, lane, number) = (stamp.time.raw, stamp.lane.digest, stamp.number)
    var index = UInt64(stamp.index) | milliseconds << Columns.openedShift
    visit(&time, "time")
    visit(&lane, "lane")
    visit(&number, "number")
    visit(&index, "idx") { $0 >> 62 == 0 }
    milliseconds = index >> Columns.openedShift
    stamp = OperationStamp(
      time: HybridTime(raw: time), lane: LaneID(digest: lane), number: number,
      index: Int(index & (1 << Columns.openedShift - 1)))
  }
}
