package import JSONText
internal import Platform

/// A lenient reader of tables with a header row and fields separated by commas, semicolons or tabs.
///
/// Fields may be double-quoted (RFC 4180), and are trimmed. The separator and the header line are
/// detected by searching for known column names. Title lines above the header and empty rows are
/// skipped. Invalid UTF-8 is decoded as Windows-1252, which spreadsheets write.
///
/// It also reads JSON Lines and JSON arrays of objects, with one column per key. Nested objects are
/// flattened, and array elements become numbered columns.
package struct TableReader: Sendable {
  /// Whether a JSON value under a key stays in one cell, as JSON text.
  package typealias WholeValueRule = @Sendable (_ key: String, _ value: JSONValue) -> Bool

  /// One row of a table.
  package struct Row: Hashable, Sendable {
    /// The 1-based line on which the row starts.
    package let line: Int
    /// The trimmed fields.
    package let fields: [String]
  }

  private static let separators = [UInt8(ascii: ","), UInt8(ascii: ";"), UInt8(ascii: "\t")]
  private static let quote = UInt8(ascii: "\"")
  private static let lineFeed = UInt8(ascii: "\n")
  /// The maximum number of lines searched for the header.
  private static let titleLinesMax = 100
  /// The maximum size of a quoted field; a longer one is reported as an unterminated quote.
  private static let fieldBytesMax = 1 << 20

  private let source: String
  private let bytes: [UInt8]
  /// Whether fields keep their surrounding and non-breaking spaces, to be written back.
  package var isVerbatim = false
  package private(set) var separator = separators[0]
  private var offset = 0
  /// The line on which reading continues.
  package private(set) var line = 1
  /// The remaining rows of a JSON table, header first.
  private var objects: ArraySlice<Row>?

  /// Opens a file of at most `limit` bytes.
  package init(_ path: String, limit: Int, keepsWhole: WholeValueRule = { _, _ in false }) throws {
    try self.init(source: path, text: Files.readText(path, limit: limit), keepsWhole: keepsWhole)
  }

  /// Creates a reader for text as returned by `Files.readText`. `source` names the input in errors.
  package init(
    source: String, text: [UInt8], keepsWhole: WholeValueRule = { _, _ in false }
  ) throws(ConfigurationError) {
    self.source = source
    bytes = text
    if text.isEmpty { throw ConfigurationError(source: source, reason: "the file is empty") }
    if text.contains(0) {
      throw ConfigurationError(
        source: source, reason: "not a text file; export a spreadsheet as CSV")
    }
    if TableReader.isJSON(text) { objects = try rows(of: try jsonObjects(), keepsWhole)[...] }
  }

  /// Whether a text starts like JSON Lines or a JSON array of objects.
  package static func isJSON(_ text: [UInt8]) -> Bool {
    let start = text.lazy.filter { $0 > 0x20 }.prefix(3)
    return start.starts(with: "{\"".utf8) || start.starts(with: "[{\"".utf8)
  }

  /// Returns the first row that `isHeader` accepts; `next` returns the rows after it.
  package mutating func header(where isHeader: (Row) -> Bool) -> Row? {
    if objects != nil { return objects?.popFirst().flatMap { isHeader($0) ? $0 : nil } }
    while line <= TableReader.titleLinesMax, offset < bytes.count {
      let start = (offset, line)
      for separator in TableReader.separators {
        self.separator = separator
        (offset, line) = start
        // A title line may have an unterminated quote, in which case it is not the header.
        if let fields = try? fields() {
          let row = Row(line: start.1, fields: fields)
          if isHeader(row) { return row }
        }
      }
      skipLine(at: start)
    }
    return nil
  }

  /// Makes each line one field, as in a table of one column, where a writer may quote no comma.
  package mutating func ignoreSeparators() { separator = TableReader.lineFeed }

  /// Returns the next non-empty row. After an error it continues with the row's second line.
  package mutating func next() throws(ConfigurationError) -> Row? {
    if objects != nil { return objects?.popFirst() }
    while offset < bytes.count {
      let start = (offset: offset, line: line)
      do {
        let row = Row(line: line, fields: try fields())
        if row.fields.contains(where: { !$0.allSatisfy(\.isWhitespace) }) { return row }
      } catch {
        skipLine(at: start)
        throw error
      }
    }
    return nil
  }

  /// Returns the error for an invalid line.
  package func refusal(line: Int, _ reason: String) -> ConfigurationError {
    ConfigurationError(source: source, key: "line \(line)", reason: reason)
  }

  private mutating func skipLine(at start: (offset: Int, line: Int)) {
    offset = (bytes[start.offset...].firstIndex(of: TableReader.lineFeed) ?? bytes.count - 1) + 1
    line = start.line + 1
  }

  private mutating func fields() throws(ConfigurationError) -> [String] {
    var fields: [String] = []
    while true {
      let start = offset
      skipSpaces()
      let isQuoted = offset < bytes.count && bytes[offset] == TableReader.quote
      if !isQuoted { offset = start }
      fields.append(isQuoted ? try quotedField() : plainField())
      guard offset < bytes.count else { return fields }
      offset += 1
      if bytes[offset - 1] == TableReader.lineFeed {
        line += 1
        return fields
      }
    }
  }

  private mutating func skipSpaces() {
    while offset < bytes.count, bytes[offset] == UInt8(ascii: " ") { offset += 1 }
  }

  private var isAtEndOfField: Bool {
    offset == bytes.count || bytes[offset] == separator || bytes[offset] == TableReader.lineFeed
  }

  private mutating func plainField() -> String {
    let start = offset
    while !isAtEndOfField { offset += 1 }
    return text(bytes[start..<offset])
  }

  private mutating func quotedField() throws(ConfigurationError) -> String {
    let startLine = line
    var content: [UInt8] = []
    offset += 1
    while offset < bytes.count, content.count < TableReader.fieldBytesMax {
      let byte = bytes[offset]
      offset += 1
      if byte == TableReader.quote {
        // A doubled quote is an escaped quote.
        guard offset < bytes.count, bytes[offset] == TableReader.quote else {
          skipSpaces()
          guard isAtEndOfField else {
            throw refusal(line: line, "unexpected text after a closing quote")
          }
          return text(content[...])
        }
        offset += 1
      }
      if byte == TableReader.lineFeed { line += 1 }
      content.append(byte)
    }
    throw refusal(line: startLine, "unterminated quote")
  }

  private func text(_ bytes: ArraySlice<UInt8>) -> String {
    let text =
      String(validating: bytes, as: UTF8.self)
      ?? String(String.UnicodeScalarView(bytes.map(TableReader.windowsCharacter)))
    if isVerbatim { return text }
    // Web pages and spreadsheets put non-breaking spaces into names.
    return String(text.replacing("\u{A0}", with: " ").trimmed)
  }

  /// The Windows-1252 characters for 0x80 to 0x9F; spaces mark unassigned codes.
  private static let windowsCharacters = Array("€ ‚ƒ„…†‡ˆ‰Š‹Œ Ž  ‘’“”•–—˜™š›œ žŸ".unicodeScalars)

  private static func windowsCharacter(_ byte: UInt8) -> Unicode.Scalar {
    (0x80...0x9F).contains(byte) ? windowsCharacters[Int(byte) - 0x80] : Unicode.Scalar(byte)
  }
}

// MARK: - JSON

extension TableReader {
  /// The maximum number of columns in a JSON table, since every row has a field for each.
  private static let columnsMax = 1_000

  /// Returns the objects with their line numbers, or with their 1-based indices in an array.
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

  private func rows(
    of objects: [(line: Int, value: JSONValue)], _ keepsWhole: WholeValueRule
  ) throws(ConfigurationError) -> [Row] {
    var names: [String] = []
    var columns: [String: Int] = [:]
    var rows: [(line: Int, fields: [String])] = []
    for (line, object) in objects {
      var fields: [String] = []
      for (name, text) in TableReader.cells(of: object, named: "", keepsWhole) {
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

  private static func cells(
    of value: JSONValue, named name: String, _ keepsWhole: WholeValueRule
  ) -> [(String, String)] {
    switch value {
    case .object where keepsWhole(name, value), .array where keepsWhole(name, value):
      [(name, value.compactText)]
    case .object(let fields): fields.flatMap { cells(of: $0.value, named: $0.key, keepsWhole) }
    case .array(let elements):
      elements.enumerated().flatMap { cells(of: $1, named: "\(name)\($0 + 1)", keepsWhole) }
    case .string(let text): [(name, String(text.trimmed))]
    case .null: [(name, "")]
    case .bool, .integer, .decimal: [(name, String(decoding: value.compact, as: UTF8.self))]
    }
  }
}
