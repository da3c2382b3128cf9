package import Primitives

/// The encoder of the canonical binary format: little-endian, into a growing buffer.
package struct WireWriter: Sendable {
  /// The encoded output.
  package private(set) var bytes: [UInt8] = []

  /// Creates an empty writer that reserves `capacity` bytes.
  package init(capacity: Int = 0) {
    bytes.reserveCapacity(capacity)
  }

  /// Clears the output, keeping the capacity.
  package mutating func removeAll() {
    bytes.removeAll(keepingCapacity: true)
  }

  /// Appends one byte.
  package mutating func write(_ value: UInt8) {
    bytes.append(value)
  }

  /// Appends two bytes, little-endian.
  package mutating func write(_ value: UInt16) {
    withUnsafeBytes(of: value.littleEndian) { bytes.append(contentsOf: $0) }
  }

  /// Appends four bytes, little-endian.
  package mutating func write(_ value: UInt32) {
    withUnsafeBytes(of: value.littleEndian) { bytes.append(contentsOf: $0) }
  }

  /// Appends eight bytes, little-endian.
  package mutating func write(_ value: UInt64) {
    withUnsafeBytes(of: value.littleEndian) { bytes.append(contentsOf: $0) }
  }

  /// Appends a LEB128 varint in its shortest form.
  package mutating func writeVariable(_ value: UInt64) {
    var rest = value
    while rest >= 0x80 {
      bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    bytes.append(UInt8(rest))
  }

  /// Returns the size that `writeVariable` produces: one byte per seven bits, rounded up.
  package static func byteCount(ofVariable value: UInt64) -> Int {
    max(1, (UInt64.bitWidth - value.leadingZeroBitCount + 6) / 7)
  }

  /// Returns the size that `writeBytes` produces for `count` bytes, including the length.
  package static func byteCount(ofBytes count: Int) -> Int {
    byteCount(ofVariable: UInt64(count)) + count
  }

  /// Appends raw bytes without a length.
  package mutating func writeRaw(_ value: some Collection<UInt8>) {
    bytes.append(contentsOf: value)
  }

  /// Appends raw bytes without a length; specialized for arrays, like `writeBytes`.
  package mutating func writeRaw(_ value: [UInt8]) {
    bytes.append(contentsOf: value)
  }

  /// Appends the bytes of a digest.
  package mutating func write(_ value: Digest) {
    value.append(to: &bytes)
  }

  /// Appends the bytes of an identifier.
  package mutating func write<Kind>(_ value: Identifier<Kind>) {
    value.append(to: &bytes)
  }

  /// Appends a length and the bytes.
  package mutating func writeBytes(_ value: some Collection<UInt8>) {
    writeVariable(UInt64(value.count))
    bytes.append(contentsOf: value)
  }

  /// Appends a length and the bytes. Specialized for arrays, the most common case, because a
  /// generic function of another module would copy them through a witness table.
  package mutating func writeBytes(_ value: [UInt8]) {
    writeVariable(UInt64(value.count))
    bytes.append(contentsOf: value)
  }

  /// Appends a length and borrowed bytes.
  package mutating func writeBytes(_ value: UnsafeRawBufferPointer) {
    writeVariable(UInt64(value.count))
    bytes.append(contentsOf: value)
  }

  /// Appends a length and the text in UTF-8.
  package mutating func writeText(_ value: String) {
    writeBytes(value.utf8)
  }
}
