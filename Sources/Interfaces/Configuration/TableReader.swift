internal import Platform
internal import JSONText

/// Reads a table as people save it: fields separated by commas, semicolons or tabs, the names of
/// the columns above them.
///
/// Fields may stand in double quotes (RFC 4180); blanks around them are no part of them. Which
/// separator it is, and which line has the names, is what makes the names known ones: titles above
/// them are passed over, and so are rows without a text. Text that is no UTF-8 is read as
/// Windows-1252, which spreadsheets write.
///
/// JSON Lines and a JSON list of objects are tables, too: each key is a column. The members of a
/// nested object are columns of their own, and the elements of a list are numbered ones.
package struct TableReader: Sendable {
  /// One row of a table.
  package struct Row: Hashable, Sendable {
    /// The line that it begins in, from 1.
    package let line: Int
    /// Its texts without the blanks around them.
    package let fields: [String]
  }

  private static let separators = [UInt8(ascii: ","), UInt8(ascii: ";"), UInt8(ascii: "\t")]
  private static let quote = UInt8(ascii: "\"")
  private static let lineFeed = UInt8(ascii: "\n")
  /// Lines in which the names of the columns are looked for.
  private static let titleLinesMax = 100
  /// Bytes of the longest field in quotes; a longer one is a quote that nothing closes.
  private static let fieldBytesMax = 1 << 16

  private let source: String
  private let bytes: [UInt8]
  private var separator = separators[0]
  private var place = 0
  private var line = 1
  /// The rows that are left of a table in JSON, the names first.
  private var objects: ArraySlice<Row>?

  /// Opens a file of at most `limit` bytes.
  package init(_ path: String, limit: Int) throws {
    try self.init(source: path, text: Files.readText(path, limit: limit))
  }

  /// Takes the text of a table, as `Files.readText` gives it; refusals name its `source`.
  package init(source: String, text: [UInt8]) throws(ConfigurationError) {
    (self.source, bytes) = (source, text)
    if text.isEmpty { throw ConfigurationError(source: source, reason: "the file is empty") }
    if text.contains(0) {
      throw ConfigurationError(
        source: source, reason: "not a text file; export a spreadsheet as CSV")
    }
    let start = text.lazy.filter { $0 > 0x20 }.prefix(3)
    if start.starts(with: "{\"".utf8) || start.starts(with: "[{\"".utf8) {
      objects = try rows(of: try jsonObjects())[...]
    }
  }

  /// The first row that `isHeader` accepts; the rows behind it follow with `next`.
  package mutating func header(where isHeader: (Row) -> Bool) -> Row? {
    if objects != nil { return objects?.popFirst().flatMap { isHeader($0) ? $0 : nil } }
    while line <= TableReader.titleLinesMax, place < bytes.count {
      let start = (place, line)
      for separator in TableReader.separators {
        self.separator = separator
        (place, line) = start
        // A title may hold a quote that nothing closes: then it is no header.
        if let fields = try? fields() {
          let row = Row(line: start.1, fields: fields)
          if isHeader(row) { return row }
        }
      }
      place = (bytes[start.0...].firstIndex(of: TableReader.lineFeed) ?? bytes.count - 1) + 1
      line = start.1 + 1
    }
    return nil
  }

  /// The next row that has any text.
  package mutating func next() throws(ConfigurationError) -> Row? {
    if objects != nil { return objects?.popFirst() }
    while place < bytes.count {
      let row = Row(line: line, fields: try fields())
      if row.fields.contains(where: { !$0.isEmpty }) { return row }
    }
    return nil
  }

  /// The refusal of what stands in a line.
  package func refusal(line: Int, _ reason: String) -> ConfigurationError {
    ConfigurationError(source: source, key: "line \(line)", reason: reason)
  }

  private mutating func fields() throws(ConfigurationError) -> [String] {
    var fields: [String] = []
    while true {
      skipBlanks()
      let isQuoted = place < bytes.count && bytes[place] == TableReader.quote
      fields.append(isQuoted ? try quotedField() : plainField())
      guard place < bytes.count else { return fields }
      place += 1
      if bytes[place - 1] == TableReader.lineFeed {
        line += 1
        return fields
      }
    }
  }

  private mutating func skipBlanks() {
    while place < bytes.count, bytes[place] == UInt8(ascii: " ") { place += 1 }
  }

  private var isAtEndOfField: Bool {
    place == bytes.count || bytes[place] == separator || bytes[place] == TableReader.lineFeed
  }

  private mutating func plainField() -> String {
    let start = place
    while !isAtEndOfField { place += 1 }
    return TableReader.text(bytes[start..<place])
  }

  private mutating func quotedField() throws(ConfigurationError) -> String {
    let opened = line
    var content: [UInt8] = []
    place += 1
    while place < bytes.count, content.count < TableReader.fieldBytesMax {
      let byte = bytes[place]
      place += 1
      if byte == TableReader.quote {
        // Two quotes stand for one.
        guard place < bytes.count, bytes[place] == TableReader.quote else {
          skipBlanks()
          guard isAtEndOfField else {
            throw refusal(line: line, "unexpected text after a closing quote")
          }
          return TableReader.text(content[...])
        }
        place += 1
      }
      if byte == TableReader.lineFeed { line += 1 }
      content.append(byte)
    }
    throw refusal(line: opened, "unterminated quote")
  }

  private static func text(_ bytes: ArraySlice<UInt8>) -> String {
    let text =
      String(validating: bytes, as: UTF8.self)
      ?? String(String.UnicodeScalarView(bytes.map(windowsCharacter)))
    // Pages and spreadsheets put blanks into names that look like others and are none.
    return String(text.replacing("\u{A0}", with: " ").trimmed)
  }

  /// What Windows-1252 has in place of the control characters 0x80 to 0x9F; the blanks are unused.
  private static let windowsCharacters = Array("€ ‚ƒ„…†‡ˆ‰Š‹Œ Ž  ‘’“”•–—˜™š›œ žŸ".unicodeScalars)

  private static func windowsCharacter(_ byte: UInt8) -> Unicode.Scalar {
    (0x80...0x9F).contains(byte) ? windowsCharacters[Int(byte) - 0x80] : Unicode.Scalar(byte)
  }
}

// MARK: - JSON

extension TableReader {
  /// The most columns of a table in JSON: every row has a field for each.
  private static let columnsMax = 1_000

  /// The objects of the text with their lines; those of a list are counted instead.
  private func jsonObjects() throws(ConfigurationError) -> [(line: Int, value: JSONValue)] {
    let isList = bytes.first { $0 > 0x20 } == UInt8(ascii: "[")
    let texts =
      isList
      ? [bytes[...]]
      : bytes.split(separator: TableReader.lineFeed, omittingEmptySubsequences: false)
    var objects: [(line: Int, value: JSONValue)] = []
    for (index, text) in texts.enumerated() where text.contains(where: { $0 > 0x20 }) {
      let value: JSONValue
      do { value = try JSONValue.parse(Array(text)) } catch {
        throw refusal(line: index + 1, "not valid JSON: \(error)")
      }
      objects +=
        isList ? (value.array ?? []).enumerated().map { ($0 + 1, $1) } : [(index + 1, value)]
    }
    if let other = objects.first(where: { $0.value.object == nil }) {
      throw refusal(line: other.line, "not a JSON object")
    }
    return objects
  }

  private func rows(of objects: [(line: Int, value: JSONValue)]) throws(ConfigurationError) -> [Row]
  {
    var (names, columns): ([String], [String: Int]) = ([], [:])
    var rows: [(line: Int, fields: [String])] = []
    for (line, object) in objects {
      var fields: [String] = []
      for (name, text) in TableReader.cells(of: object, named: "") {
        let column = columns[name] ?? names.count
        if column == names.count { names.append(name) }
        guard column < TableReader.columnsMax else {
          throw refusal(line: line, "there are more than \(TableReader.columnsMax) different keys")
        }
        columns[name] = column
        fields += Array(repeating: "", count: max(column + 1 - fields.count, 0))
        fields[column] = text
      }
      rows.append((line, fields))
    }
    return [Row(line: 1, fields: names)]
      + rows.map {
        Row(
          line: $0.line,
          fields: $0.fields + Array(repeating: "", count: names.count - $0.fields.count))
      }
  }

  private static func cells(of value: JSONValue, named name: String) -> [(String, String)] {
    switch value {
    case .object(let members): members.flatMap { cells(of: $0.value, named: $0.key) }
    case .array(let elements):
      elements.enumerated().flatMap { cells(of: $1, named: "\(name)\($0 + 1)") }
    case .string(let text): [(name, String(text.trimmed))]
    case .null: [(name, "")]
    case .bool, .integer, .decimal: [(name, String(decoding: value.compact, as: UTF8.self))]
    }
  }
}
