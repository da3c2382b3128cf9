extension UInt8 {
  /// Whether the byte is an ASCII digit.
  @inlinable public var isASCIIDigit: Bool { (0x30...0x39).contains(self) }

  /// Whether the byte is an ASCII letter or digit.
  @inlinable public var isASCIIAlphanumeric: Bool {
    isASCIIDigit || (0x61...0x7a).contains(self | 0x20)
  }

  /// Whether the byte is in POSIX's portable filename set: a letter, a digit, `-`, `.` or `_`.
  package var isPortableNameByte: Bool { isASCIIAlphanumeric || "-._".utf8.contains(self) }
}

extension String {
  /// Whether all bytes are ASCII and none is a control character. Branch-free, so that it is
  /// vectorized.
  package var isPrintableASCII: Bool {
    let bytes = utf8.span
    var highest: UInt8 = 0
    // Wraps control characters around to the top.
    for index in bytes.indices { highest = Swift.max(highest, bytes[unchecked: index] &- 0x20) }
    return highest < 0x5f
  }

  /// The text with leading zeros, at least `width` bytes long.
  package func zeroPadded(to width: Int) -> String {
    String(repeating: "0", count: Swift.max(0, width - utf8.count)) + self
  }
}
