package import Wire

extension Row {
  /// Decodes untrusted bytes into the table's number and the values, without checking a schema.
  package static func decode(_ bytes: [UInt8]) throws(WireError) -> (
    table: UInt16, columns: [ColumnValue]
  ) {
    let span = bytes.span.bytes
    var cursor = WireCursor()
    var values = [ColumnValue]()
    let table = try cursor.readUInt16(span)
    values.reserveCapacity(12)
    while cursor.offset < bytes.count {
      switch try cursor.readUInt8(span) {
      case 0: values.append(.null)
      case 1: values.append(.integer(Int64(bitPattern: try cursor.readUInt64(span))))
      case 2: values.append(.text(try cursor.readText(span, limit: bytes.count)))
      case 3: values.append(.bytes(try cursor.readBytes(span, limit: bytes.count)))
      case let type: throw .unknownTag(type)
      }
    }
    return (table, values)
  }
}
