package import Primitives

/// A frequently written key, pre-encoded with its quotes and colon.
package struct JSONKey: Sendable {
  let quoted: [UInt8]

  package init(_ name: String) {
    var writer = JSONWriter(capacity: name.utf8.count + 8)
    writer.string(name)
    quoted = writer.bytes + [UInt8(ascii: ":")]
  }
}

/// Identifiers and timestamps, written without an intermediate `String`.
extension JSONWriter {
  /// Writes a digest as a string of 64 hexadecimal digits.
  package mutating func digest(_ digest: Digest) {
    var text = InlineArray<66, UInt8>(repeating: UInt8(ascii: "\""))
    let words = digest.words
    Self.write(words.0, to: &text, at: 1)
    Self.write(words.1, to: &text, at: 17)
    Self.write(words.2, to: &text, at: 33)
    Self.write(words.3, to: &text, at: 49)
    prepare()
    append(text.span)
  }

  /// Writes sixteen bytes, as two big-endian words, as a string in the form of a UUID.
  package mutating func identifier(high: UInt64, low: UInt64) {
    var digits = InlineArray<32, UInt8>(repeating: 0)
    Self.write(high, to: &digits, at: 0)
    Self.write(low, to: &digits, at: 16)
    var text = InlineArray<38, UInt8>(repeating: UInt8(ascii: "\""))
    var offset = 1
    for index in digits.indices {
      if index == 8 || index == 12 || index == 16 || index == 20 {
        text[offset] = UInt8(ascii: "-")
        offset += 1
      }
      text[offset] = digits[index]
      offset += 1
    }
    prepare()
    append(text.span)
  }

  /// Writes milliseconds since 1970 as an RFC 3339 string.
  package mutating func timestamp(_ milliseconds: UInt64) {
    let characters = CalendarTime.characters(milliseconds: milliseconds)
    prepare()
    buffer.append(UInt8(ascii: "\""))
    append(characters.span)
    buffer.append(UInt8(ascii: "\""))
  }

  private static func write<let count: Int>(
    _ word: UInt64, to text: inout InlineArray<count, UInt8>, at start: Int
  ) {
    for index in 0..<16 {
      let nibble = UInt8(truncatingIfNeeded: word >> UInt64(60 - 4 * index)) & 15
      text[start + index] = hexadecimalDigit(nibble)
    }
  }
}
