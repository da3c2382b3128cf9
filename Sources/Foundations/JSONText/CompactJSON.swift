/// Recognizes JSON as `JSONWriter` writes it, without building a value: stored texts can then be
/// copied into a response. Valid JSON in any other form is not recognized, and has to be parsed.
struct CompactJSON {
  private static let limits = JSONLimits()
  private var place = 0

  /// Whether valid UTF-8 is one value without white space and without escaped surrogates.
  static func matches(_ bytes: Span<UInt8>) -> Bool {
    var scanner = CompactJSON()
    return scanner.value(bytes, depth: limits.depth) && scanner.place == bytes.count
  }

  private mutating func value(_ bytes: Span<UInt8>, depth: Int) -> Bool {
    let isObject = take("{", bytes)
    guard isObject || take("[", bytes) else { return string(bytes) || scalar(bytes) }
    guard depth > 0 else { return false }
    let end: Unicode.Scalar = isObject ? "}" : "]"
    if take(end, bytes) { return true }
    repeat {
      guard !isObject || string(bytes) && take(":", bytes), value(bytes, depth: depth - 1) else {
        return false
      }
    } while take(",", bytes)
    return take(end, bytes)
  }

  /// Leaves the place unchanged unless there is a string.
  private mutating func string(_ bytes: Span<UInt8>) -> Bool {
    guard place < bytes.count, bytes[place] == 0x22 else { return false }
    var next = place + 1
    while next < bytes.count, bytes[next] >= 0x20 {
      if bytes[next] == 0x22 {
        place = next + 1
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
    for place in start + 2..<start + 6
    where !(0x30...0x39).contains(bytes[place]) && !(0x61...0x66).contains(bytes[place] | 0x20) {
      return nil
    }
    return 6
  }

  private mutating func scalar(_ bytes: Span<UInt8>) -> Bool {
    if take("t", bytes) { return take(all: "rue", bytes) }
    if take("f", bytes) { return take(all: "alse", bytes) }
    if take("n", bytes) { return take(all: "ull", bytes) }
    let start = place
    _ = take("-", bytes)
    guard take("0", bytes) || digits(bytes), !take(".", bytes) || digits(bytes) else {
      return false
    }
    if take("e", bytes) || take("E", bytes) {
      _ = take("+", bytes) || take("-", bytes)
      guard digits(bytes) else { return false }
    }
    return place - start <= Self.limits.numberBytesMax
  }

  private mutating func digits(_ bytes: Span<UInt8>) -> Bool {
    let start = place
    while place < bytes.count, (0x30...0x39).contains(bytes[place]) { place += 1 }
    return place > start
  }

  private mutating func take(all word: String, _ bytes: Span<UInt8>) -> Bool {
    for scalar in word.unicodeScalars where !take(scalar, bytes) { return false }
    return true
  }

  private mutating func take(_ scalar: Unicode.Scalar, _ bytes: Span<UInt8>) -> Bool {
    guard place < bytes.count, UInt32(bytes[place]) == scalar.value else { return false }
    place += 1
    return true
  }
}
