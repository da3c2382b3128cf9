internal import Operations
internal import Records

/// A visitor that declares, writes or reads the columns of a row, in order.
struct Columns {
  enum Mode {
    case declare
    case write
    case read
    /// Reads an encoded row.
    case decode(Row)
  }

  private let mode: Mode
  private(set) var declarations: [TableSchema.Column] = []
  /// The row that is written.
  var builder: RowBuilder?
  /// The values that are read.
  private var storedValues: [ColumnValue] = []
  private var columnIndex = 0
  private var offset = 2
  /// The first column that failed to decode or validate; its value is left unchanged.
  private(set) var invalidColumn: Int?

  init(_ mode: Mode, _ storedValues: [ColumnValue] = []) {
    self.mode = mode
    self.storedValues = storedValues
  }

  init(writing builder: consuming RowBuilder) {
    mode = .write
    self.builder = consume builder
  }

  /// Visits a column; a decoded value is rejected unless `isValid`.
  mutating func visit<Value: ColumnCoded>(
    _ value: inout Value, _ name: String, where isValid: (Value) -> Bool = { _ in true }
  ) {
    switch mode {
    case .declare: declarations.append(TableSchema.Column(name, Value.columnType))
    case .write: value.append(to: &builder)
    case .read: assign(Value(column: storedValues[columnIndex]), &value, isValid)
    case .decode(let row):
      let field = Row.Field(at: offset, in: row.encoded)
      offset = field.end
      assign(Value(field, of: row), &value, isValid)
    }
  }

  private mutating func assign<Value>(
    _ decodedValue: Value?, _ value: inout Value, _ isValid: (Value) -> Bool
  ) {
    if let decodedValue, isValid(decodedValue) {
      value = decodedValue
    } else if invalidColumn == nil {
      invalidColumn = columnIndex
    }
    columnIndex += 1
  }

  mutating func visit(
    _ value: inout some ColumnCoded & BinaryInteger, _ name: String,
    in range: ClosedRange<some BinaryInteger>
  ) {
    visit(&value, name) { $0 >= range.lowerBound && $0 <= range.upperBound }
  }

  /// Visits the four columns of a stamp; `isFirst` selects the `first_` column names.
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
  /// The bit offset of the reveal delay in the last column of an answer's stamp; operation indices
  /// need far fewer bits.
  static let revealShift: UInt64 = 20

  /// The bit offset of the four bits that hold the code of a refusal. The ledger's rows have the
  /// same columns, so the code cannot have one of its own.
  static let refusalShift = 16
  static let refusalMask = 15 << refusalShift

  /// Visits a stamp and the code with which the ledger has refused its operation.
  mutating func visit(_ stamp: inout OperationStamp, refusal: inout UInt8?) {
    stamp.pack(refusal)
    visit(&stamp)
    refusal = stamp.unpackRefusal()
  }

  /// Visits an answer's stamp, refusal and reveal delay, which is 0 for a plain answer. They share
  /// a column because the table predates commit-reveal.
  mutating func visit(
    _ stamp: inout OperationStamp, refusal: inout UInt8?, revealedAfter milliseconds: inout UInt64
  ) {
    stamp.pack(refusal)
    var (time, lane, number) = (stamp.time.raw, stamp.lane.digest, stamp.number)
    var index = UInt64(stamp.index) | milliseconds << Columns.revealShift
    visit(&time, "time")
    visit(&lane, "lane")
    visit(&number, "number")
    visit(&index, "idx") { $0 >> 62 == 0 }
    milliseconds = index >> Columns.revealShift
    stamp = OperationStamp(
      time: HybridTime(raw: time), lane: LaneID(digest: lane), number: number,
      index: Int(index & (1 << Columns.revealShift - 1)))
    refusal = stamp.unpackRefusal()
  }
}

extension OperationStamp {
  fileprivate mutating func pack(_ refusal: UInt8?) {
    guard let refusal else { return }
    let bits = Int(refusal) << Columns.refusalShift
    precondition(bits & ~Columns.refusalMask == 0, "the code \(refusal) does not fit its column")
    self = OperationStamp(time: time, lane: lane, number: number, index: index | bits)
  }

  fileprivate mutating func unpackRefusal() -> UInt8? {
    let bits = index & Columns.refusalMask
    guard bits != 0 else { return nil }
    self = OperationStamp(time: time, lane: lane, number: number, index: index - bits)
    return UInt8(bits >> Columns.refusalShift)
  }
}
