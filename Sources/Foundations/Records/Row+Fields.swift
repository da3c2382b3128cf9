/// Access to the columns of a row in place, without allocation.
extension Row {
  /// The position of one column in an encoding.
  package struct Field {
    /// The type of the value; `nil` for null.
    package let type: ColumnType?
    /// The offset of the type byte.
    package let start: Int
    /// The value's bytes, without type and length.
    package let content: Range<Int>

    /// The offset of the next column.
    package var end: Int { content.upperBound }

    /// Finds the column at an offset of well-formed bytes.
    package init(at start: Int, in bytes: [UInt8]) {
      self.start = start
      var (offset, count, shift) = (start + 1, 0, 0)
      if bytes[start] < 2 {
        (type, count) = bytes[start] == 0 ? (nil, 0) : (.integer, 8)
      } else {
        type = bytes[start] == 2 ? .text : .bytes
        repeat {
          count |= Int(bytes[offset] & 0x7f) << shift
          (offset, shift) = (offset + 1, shift + 7)
        } while bytes[offset - 1] >= 0x80
      }
      content = offset..<offset + count
    }
  }

  /// The columns of a row in order.
  package struct Fields: Sequence, IteratorProtocol {
    fileprivate let bytes: [UInt8]
    fileprivate var offset = 2

    package mutating func next() -> Field? {
      guard offset < bytes.count else { return nil }
      let field = Field(at: offset, in: bytes)
      offset = field.end
      return field
    }
  }

  /// The columns.
  package var fields: Fields { Fields(bytes: encoded) }

  /// The number of columns. O(columns).
  package var columnCount: Int { fields.count { _ in true } }

  /// The column at an index. O(index).
  package func field(_ index: Int) -> Field {
    var field = Field(at: 2, in: encoded)
    for _ in 0..<index { field = Field(at: field.end, in: encoded) }
    return field
  }

  /// Whether another row has the same table and first column.
  package func hasFirstColumn(of other: Row) -> Bool {
    let end = Field(at: 2, in: other.encoded).end
    return encoded.count >= end && (0..<end).allSatisfy { encoded[$0] == other.encoded[$0] }
  }

  /// Whether this row's columns have the same types and sizes as `fields`, the columns of `other`.
  package func hasLayout(_ fields: [Field], of other: Row) -> Bool {
    guard encoded.count == other.encoded.count else { return false }
    let bytes = encoded.span
    let otherBytes = other.encoded.span
    for field in fields {
      // The type, and the length if there is one.
      for offset in field.start..<field.content.lowerBound where bytes[offset] != otherBytes[offset]
      {
        return false
      }
    }
    return true
  }

  /// The value of the column at an index. O(index).
  package subscript(index: Int) -> ColumnValue { value(of: field(index)) }

  /// Reads an integer column.
  package func integer(in field: Field) -> Int64 {
    Int64(
      littleEndian: encoded.span.bytes.unsafeLoadUnaligned(
        fromByteOffset: field.content.lowerBound, as: Int64.self))
  }

  /// Returns the row with a range of text columns emptied, keeping its digest.
  package func abridged(emptying columns: ClosedRange<Int>) -> Row {
    let (start, end) = (field(columns.lowerBound).start, field(columns.upperBound).end)
    var bytes: [UInt8] = []
    bytes.reserveCapacity(encoded.count - (end - start) + 2 * columns.count)
    bytes += encoded[..<start]
    for _ in columns { bytes += [2, 0] }
    bytes += encoded[end...]
    return Row(abridged: bytes, digest: digest)
  }

  /// Reads the big-endian 64-bit word at `index` of a column, which must be long enough.
  package func word(_ index: Int, in field: Field) -> UInt64 {
    UInt64(
      bigEndian: encoded.span.bytes.unsafeLoadUnaligned(
        fromByteOffset: field.content.lowerBound + 8 * index, as: UInt64.self))
  }

  /// Decodes a column.
  package func value(of field: Field) -> ColumnValue {
    switch field.type {
    case nil: .null
    case .integer?: .integer(integer(in: field))
    case .text?:
      .text(
        encoded.withUnsafeBufferPointer {
          String(decoding: UnsafeBufferPointer(rebasing: $0[field.content]), as: UTF8.self)
        })
    case .bytes?: .bytes(Array(encoded[field.content]))
    }
  }
}
