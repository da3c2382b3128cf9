/// Recognizes JSON as `JSONWriter` writes it, without building a value: stored JSON can then be
/// copied into a response. Valid JSON in any other form is not recognized, and has to be parsed.
struct CompactJSON {
  private static let limits = JSONLimits()
  private var offset = 0

  /// Whether valid UTF-8 is one value without white space and without escaped surrogates.
  static func matches(_ bytes: Span<UInt8>) -> Bool {
    var scanner = CompactJSON()
    return scanner.value(bytes, depth: limits.depth) && scanner.offset == bytes.count
  }

  private mutating func value(_ bytes: Span<UInt8>, depth: Int) -> Bool {
    let isObject = accept("{", bytes)
    guard isObject || accept("[", bytes) else { return string(bytes) || scalar(bytes) }
    guard depth > 0 else { return false }
    let end: Unicode.Scalar = isObject ? "}" : "]"
    if accept(end, bytes) { return true }
    repeat {
      if isObject {
        guard string(bytes), accept(":", bytes) else { return false }
      }
      guard value(bytes, depth: depth - 1) else { return false }
    } while accept(",", bytes)
    return accept(end, bytes)
  }

  /// Consumes a string. Leaves the offset unchanged on failure.
  private mutating func string(_ bytes: Span<UInt8>) -> Bool {
    guard offset < bytes.count, bytes[offset] == 0x22 else { return false }
    var next = offset + 1
    while next < bytes.count, bytes[next] >= 0x20 {
      if bytes[next] == 0x22 {
        offset = next + 1
        return true
      }
      guard let count = bytes[next] == 0x5c ? Self.escapeCount(bytes, at: next) : 1 else { break }
      next += count
    }
    return false
  }

  private static func escapeCount(_ bytes: Span<UInt8>, at start: Int) -> Int? {
    guard start + 1 < bytes.count else { return nil }
    if #""\/bfnrt"#.utf8.contains(bytes[start + 1]) { return 2 }
    guard bytes[start + 1] == UInt8(ascii: "u"), start + 6 <= bytes.count,
      bytes[start + 2] | 0x20 != UInt8(ascii: "d")
    else { return nil }
    for offset in start + 2..<start + 6
    where !(0x30...0x39).contains(bytes[offset]) && !(0x61...0x66).contains(bytes[offset] | 0x20) {
      return nil
    }
    return 6
  }

  private mutating func scalar(_ bytes: Span<UInt8>) -> Bool {
    if accept("t", bytes) { return accept(all: "rue", bytes) }
    if accept("f", bytes) { return accept(all: "alse", bytes) }
    if accept("n", bytes) { return accept(all: "ull", bytes) }
    let start = offset
    _ = accept("-", bytes)
    guard accept("0", bytes) || digits(bytes), !accept(".", bytes) || digits(bytes) else {
      return false
    }
    if accept("e", bytes) || accept("E", bytes) {
      _ = accept("+", bytes) || accept("-", bytes)
      guard digits(bytes) else { return false }
    }
    return offset - start <= Self.limits.numberBytesMax
  }

  private mutating func digits(_ bytes: Span<UInt8>) -> Bool {
    let start = offset
    while offset < bytes.count, (0x30...0x39).contains(bytes[offset]) { offset += 1 }
    return offset > start
  }

  private mutating func accept(all literal: String, _ bytes: Span<UInt8>) -> Bool {
    for scalar in literal.unicodeScalars where !accept(scalar, bytes) { return false }
    return true
  }

  private mutating func accept(_ scalar: Unicode.Scalar, _ bytes: Span<UInt8>) -> Bool {
    guard offset < bytes.count, UInt32(bytes[offset]) == scalar.value else { return false }
    offset += 1
    return true
  }
}
