internal import ExecutionCore
internal import LedgerStorage
internal import Primitives
internal import Records
internal import Wire

extension LedgerReads {
  /// A `RowLookup.Reader`.
  func read(_ lookup: RowLookup) throws(LedgerError) -> [Row] {
    switch lookup {
    case .prefix(let table, let key): try rows(table: table, beginningWith: key)
    case .facts(let memory): try facts(about: memory)
    }
  }

  /// Encodes the metadata in which a commit records how many rows the next startup must load.
  static func expectedRowCount(
    _ count: Int, at height: UInt64
  ) -> (name: String, bytes: [UInt8]?) {
    var writer = WireWriter()
    writer.write(height)
    writer.write(UInt64(count))
    return ("rows.resident", writer.bytes)
  }
}
