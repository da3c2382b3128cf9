internal import Configuration
internal import JSONText

/// A field of a JSON object written by an LLM.
struct LooseField: Hashable {
  /// The lowercased name.
  let key: String
  /// The value; `nil` if it is `null`, an array, an object, or truncated.
  let text: String?
}

/// A lenient parser for JSON objects in LLM output. It tolerates extra or missing commas, unquoted
/// keys, unescaped quotes and newlines in strings, and a missing closing brace.
///
/// A valid object is parsed as standard JSON. A truncated string has no value.
struct LooseObjectReader {
  /// The maximum number of opening braces to try, which bounds the cost of pathological input.
  private static let objectsMax = 100
  private static let keyCharactersMax = 40
  private static let quotes: [Unicode.Scalar: Unicode.Scalar] = [
    "\"": "\"", "'": "'", "`": "`", "“": "”", "‘": "’",
  ]

  private enum Value {
    case text(String)
    case absent
    case truncated
  }

  private let text: [Unicode.Scalar]
  private var index = 0
  private var objectCount = 0

  init(_ text: some StringProtocol) { self.text = Array(text.unicodeScalars) }

  /// Returns the fields of the next object that has one of `keys`, or `nil` if there is none.
  mutating func next(with keys: [String]) -> [LooseField]? {
    while objectCount < LooseObjectReader.objectsMax, let start = text[index...].firstIndex(of: "{")
    {
      objectCount += 1
      index = start + 1
      let fields = fields()
      if fields.contains(where: { keys.contains($0.key) }) { return fields }
      // A nested object may still match.
      index = start + 1
    }
    return nil
  }

  /// Parses fields from `index` to the end of the object, or to the first unparsable one.
  private mutating func fields() -> [LooseField] {
    var fields: [LooseField] = []
    while true {
      index = text[index...].firstIndex { $0 != "," && !$0.properties.isWhitespace } ?? text.count
      if index < text.count, text[index] == "}" {
        index += 1
        return fields
      }
      guard let key = key() else { return fields }
      switch value() {
      case .text(let text): fields.append(LooseField(key: key, text: text))
      case .absent: fields.append(LooseField(key: key, text: nil))
      case .truncated: return fields + [LooseField(key: key, text: nil)]
      }
    }
  }

  private mutating func key() -> String? {
    guard index < text.count else { return nil }
    let quote = LooseObjectReader.quotes[text[index]]
    if quote != nil { index += 1 }
    let letters = text[index...].prefix(LooseObjectReader.keyCharactersMax).prefix {
      quote == nil ? isWordPart($0) : $0 != quote
    }
    let colon = skipWhitespace(letters.endIndex + (quote == nil ? 0 : 1))
    guard !letters.isEmpty, colon < text.count, text[colon] == ":" else { return nil }
    index = colon + 1
    return string(letters).lowercased()
  }

  private mutating func value() -> Value {
    index = skipWhitespace(index)
    guard index < text.count else { return .truncated }
    if let quote = LooseObjectReader.quotes[text[index]] { return quoted(until: quote) }
    if text[index] == "{" || text[index] == "[" { return skipContainer() ? .absent : .truncated }
    let bare = text[index...].prefix { $0 != "," && $0 != "}" && $0 != "\n" }
    index = bare.endIndex
    guard index < text.count else { return .truncated }
    let word = string(bare).trimmed
    return word.isEmpty || word == "null" ? .absent : .text(String(word))
  }

  /// Parses a quoted string. A quote ends it only if the next field or the end of the object
  /// follows, because models forget to escape inner quotes.
  private mutating func quoted(until quote: Unicode.Scalar) -> Value {
    index += 1
    var json = "\""
    while index < text.count {
      let scalar = text[index]
      index += 1
      if scalar == "\\", index < text.count {
        // JSON has no escape for an apostrophe, so drop the backslash.
        if text[index] != "'" { json.unicodeScalars.append(scalar) }
        json.unicodeScalars.append(text[index])
        index += 1
      } else if scalar == quote, isEnd(index) {
        json += "\""
        // A string with invalid JSON escapes is used verbatim.
        let parsed = try? JSONValue.parse(Array(json.utf8))
        return .text(parsed?.string ?? String(json.dropFirst().dropLast()))
      } else if scalar == "\"" {
        json += "\\\""
      } else if scalar == "\n" {
        json += "\\n"
      } else {
        json.unicodeScalars.append(scalar.value < 0x20 ? " " : scalar)
      }
    }
    return .truncated
  }

  /// Whether a value can end before `offset`.
  private func isEnd(_ offset: Int) -> Bool {
    let next = skipWhitespace(offset)
    guard next < text.count, text[next] != "}" else { return true }
    guard text[next] == "," else {
      // A missing comma at the end of a line.
      return LooseObjectReader.quotes[text[next]] != nil && text[offset..<next].contains("\n")
    }
    let key = skipWhitespace(next + 1)
    guard key < text.count, text[key] != "}" else { return true }
    if LooseObjectReader.quotes[text[key]] != nil { return true }
    let word = text[key...].prefix(LooseObjectReader.keyCharactersMax).prefix(while: isWordPart)
    let colon = skipWhitespace(word.endIndex)
    return !word.isEmpty && colon < text.count && text[colon] == ":"
  }

  /// Skips an object or array. Returns false if it is unterminated.
  private mutating func skipContainer() -> Bool {
    var depth = 0
    var isInString = false
    while index < text.count {
      let scalar = text[index]
      index += 1
      if isInString && scalar == "\\" {
        index = min(index + 1, text.count)
      } else if scalar == "\"" {
        isInString.toggle()
      } else if !isInString && (scalar == "{" || scalar == "[") {
        depth += 1
      } else if !isInString && (scalar == "}" || scalar == "]") {
        depth -= 1
        if depth == 0 { return true }
      }
    }
    return false
  }

  private func skipWhitespace(_ offset: Int) -> Int {
    guard offset < text.count else { return text.count }
    return text[offset...].firstIndex { !$0.properties.isWhitespace } ?? text.count
  }

  private func isWordPart(_ scalar: Unicode.Scalar) -> Bool {
    scalar.properties.isAlphabetic || scalar == "_" || scalar == "-"
  }

  private func string(_ scalars: ArraySlice<Unicode.Scalar>) -> String {
    var text = ""
    text.unicodeScalars.append(contentsOf: scalars)
    return text
  }
}
