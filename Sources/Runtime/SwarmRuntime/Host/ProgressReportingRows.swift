internal import LaneStorage
internal import Records
internal import SwarmState
internal import Telemetry

/// A row source that reports progress while it is read.
struct ProgressReportingRows: RowSource {
  private static let rowsPerReport = 4_096

  let reader: Reader
  let logger: Logger

  func forEachRow(of table: TableSchema, _ body: (Row) throws -> Void) throws {
    var count = 0
    try reader.forEachRow(of: table) { row in
      try body(row)
      count += 1
      if count.isMultiple(of: ProgressReportingRows.rowsPerReport) { logger.report(.advanced) }
    }
  }

  func forEachRow(
    of table: TableSchema, where first: ColumnValue, _ body: (Row) throws -> Void
  ) throws {
    try reader.forEachRow(of: table, where: first, body)
    logger.report(.advanced)
  }

  func forEachRow(of table: TableSchema, last count: Int, _ body: (Row) throws -> Void) throws {
    try reader.forEachRow(of: table, last: count, body)
  }

  func firstColumns(of table: TableSchema, where second: ColumnValue) throws -> [ColumnValue] {
    try reader.firstColumns(of: table, where: second)
  }
}
