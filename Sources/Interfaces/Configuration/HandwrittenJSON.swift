internal import JSONText

/// JSON as people edit it: with `//`, `#` and `/* */` comments, trailing commas, and `True`.
package enum HandwrittenJSON {
  /// Blanks out comments and trailing commas, so that an error keeps its line and column.
  package static func strict(_ text: [UInt8]) -> [UInt8] {
    var result = text
    var index = 0
    // The last two significant bytes: a comma is trailing only after a value.
    var last: Int?
    var beforeLast: Int?
    while index < text.count {
      if let end = commentEnd(text[index...]) {
        for offset in index..<end where !"\r\n".utf8.contains(text[offset]) {
          result[offset] = 0x20
        }
        index = end
        continue
      }
      if "]}".utf8.contains(text[index]), let last, text[last] == 0x2c, let beforeLast,
        !"[{,".utf8.contains(text[beforeLast])
      {
        result[last] = 0x20
      }
      for word in ["true", "false"]
      where text[index...].prefix(word.count).map({ $0 | 0x20 }).elementsEqual(word.utf8) {
        result.replaceSubrange(index..<index + word.count, with: word.utf8)
      }
      if text[index] > 0x20 {
        beforeLast = last
        last = index
      }
      index = tokenEnd(text[index...])
    }
    return result
  }

  /// Sets a string field of a valid, non-empty object, and keeps its comments and layout.
  package static func setting(_ key: String, to value: String, in text: [UInt8]) -> [UInt8] {
    let plain = strict(text)
    let name = JSONValue.string(key).compact
    let literal = JSONValue.string(value).compact
    var index = 0
    var depth = 0
    while index < plain.count {
      let end = tokenEnd(plain[index...])
      if plain[index] == UInt8(ascii: "{") { depth += 1 }
      if plain[index] == UInt8(ascii: "}") { depth -= 1 }
      if depth == 1, plain[index..<end].elementsEqual(name),
        plain[end...].first(where: { $0 > 0x20 }) == 0x3a,
        let start = plain[end...].firstIndex(of: 0x22)
      {
        return text[..<start] + literal + text[tokenEnd(plain[start...])...]
      }
      index = end
    }
    let start = plain.prefix { $0 != 0x7b }.count + 1
    return Array(
      [
        Array(text[..<start]), Array("\n  ".utf8), name, Array(": ".utf8), literal, [0x2c],
        Array(text[start...]),
      ].joined())
  }

  /// Returns the end of a leading string, or else of the first byte.
  private static func tokenEnd(_ text: ArraySlice<UInt8>) -> Int {
    var index = text.startIndex + 1
    guard text.first == 0x22 else { return index }
    while index < text.endIndex, text[index] != 0x22 { index += text[index] == 0x5c ? 2 : 1 }
    return min(index + 1, text.endIndex)
  }

  private static func commentEnd(_ text: ArraySlice<UInt8>) -> Int? {
    if text.first == 0x23 || text.starts(with: "//".utf8) {
      return text.prefix { !"\r\n".utf8.contains($0) }.endIndex
    }
    guard text.starts(with: "/*".utf8) else { return nil }
    return text.indices.dropFirst(3).first { text[$0 - 1] == 0x2a && text[$0] == 0x2f }.map {
      $0 + 1
    } ?? text.endIndex
  }
}
