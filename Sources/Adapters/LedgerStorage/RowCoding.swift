package import Primitives
package import Records
package import Wire

/// The encoding of rows in the ledger's database.
///
/// The value is the preimage of `Row.digest`, so a stored row can be hashed directly. The key
/// encoding is order-preserving.
package enum RowCoding {
  /// Encodes key columns. Integers are eight big-endian bytes with the sign bit flipped; strings
  /// and blobs end with two zeros, and an inner zero is escaped by a following 255.
  package static func key(_ values: some Sequence<ColumnValue>) -> [UInt8] {
    var bytes: [UInt8] = []
    // Most keys are one identifier or two.
    bytes.reserveCapacity(40)
    for value in values {
      switch value {
      case .null: bytes.append(0)
      case .integer(let number):
        bytes.append(1)
        let flipped = UInt64(bitPattern: number) ^ (1 << 63)
        for shift in stride(from: UInt64(56), through: 0, by: -8) {
          bytes.append(UInt8(truncatingIfNeeded: flipped >> shift))
        }
      case .text(let text):
        bytes.append(2)
        append(text.utf8, to: &bytes)
      case .bytes(let content):
        bytes.append(3)
        append(content, to: &bytes)
      }
    }
    return bytes
  }

  private static func append(_ content: some Sequence<UInt8>, to bytes: inout [UInt8]) {
    for byte in content {
      bytes.append(byte)
      if byte == 0 { bytes.append(255) }
    }
    bytes.append(contentsOf: [0, 0])
  }

  /// Decodes a row of one of `tables`; pass its `digest` if known.
  package static func row(
    decoding bytes: [UInt8], tables: [TableSchema], digest: Digest? = nil
  ) throws(WireError) -> Row {
    let (number, values) = try Row.decode(bytes)
    guard let schema = tables.first(where: { $0.number == number }) else {
      throw .invalid("a row of an unknown table")
    }

    // The encoding is canonical, so re-encoding the row would yield these bytes.
    guard let row = Row(checking: values, of: schema, encoded: bytes, digest: digest) else {
      throw .invalid("a value of the wrong type for its column")
    }
    return row
  }

}
