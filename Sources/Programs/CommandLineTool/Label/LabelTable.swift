internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit

/// The rows of a CSV or JSON Lines file, and their copy with more columns in the same format.
struct LabelTable {
  struct Row {
    let line: Int
    let titles: [String]
    let cells: [JSONValue]

    func text(at index: Int) -> String { LabelTable.text(of: cells[index]) }
  }

  struct RowFault: Error {
    let line: Int
    let reason: String
  }

  private enum Source {
    case separated(TableReader, titles: [String])
    case lines(rest: ArraySlice<UInt8>, line: Int)
    case list(rest: ArraySlice<JSONValue>)
  }

  private static let bytesMax = 1 << 30
  private static let byteOrderMark: [UInt8] = [0xef, 0xbb, 0xbf]

  private var source: Source
  private var separator = ","
  /// The titles of the added columns, made distinct from those of the file.
  private var addedTitles: [String]
  private(set) var output: [UInt8] = []

  var isJSON: Bool { if case .separated = source { false } else { true } }

  /// Opens a file that has the `columns`.
  init(_ path: String, columns: [String], adding titles: [String]) throws {
    let raw = try Files.read(path, limit: Self.bytesMax)
    let text = TextDecoder.text(raw)
    addedTitles = titles
    guard !TableReader.isJSON(text) else {
      let isList = text.first { $0 > 0x20 } == UInt8(ascii: "[")
      source =
        isList ? .list(rest: try Self.list(text, path)[...]) : .lines(rest: text[...], line: 0)
      addedTitles = Self.distinct(titles, from: allTitles)
      return
    }
    try Self.checkEncoding(of: text, path)
    var reader = try TableReader(source: path, text: text)
    let header = try Self.header(of: &reader, in: text, with: columns, path)
    separator = String(UnicodeScalar(reader.separator))
    if header.count == 1 { reader.ignoreSeparators() }
    reader.isVerbatim = true
    if separator == "\t", header.count > 1 { try Self.checkQuotes(in: reader, width: header.count) }
    source = .separated(reader, titles: header)
    addedTitles = Self.distinct(titles, from: header)
    // A file in any other encoding came from a spreadsheet, which needs the mark to read UTF-8.
    let isPlainUTF8 =
      !raw.starts(with: Self.byteOrderMark) && String(validating: raw, as: UTF8.self) != nil
    if !isPlainUTF8 { output = Self.byteOrderMark }
    writeLine(header + addedTitles)
  }

  /// Returns the next row. After a fault it continues with the row that follows.
  mutating func next() throws(RowFault) -> Row? {
    switch source {
    case .separated(var reader, let titles):
      defer { source = .separated(reader, titles: titles) }
      return try Self.next(in: &reader, titles: titles)
    case .lines(var rest, var line):
      defer { source = .lines(rest: rest, line: line) }
      while !rest.isEmpty {
        let bytes = rest.prefix { $0 != 0x0a }
        rest = rest.dropFirst(bytes.count + 1)
        line += 1
        guard bytes.contains(where: { $0 > 0x20 }) else { continue }
        let value: JSONValue
        do { value = try JSONValue.parse(Self.withoutNaN(bytes), limits: .document) } catch {
          throw RowFault(line: line, reason: "it is not valid JSON: \(error)")
        }
        return try Self.row(value, line: line)
      }
      return nil
    case .list(var rest):
      guard let value = rest.popFirst() else { return nil }
      source = .list(rest: rest)
      return try Self.row(value, line: rest.startIndex)
    }
  }

  /// Appends a row to `output`. `added` has a value for each added column, or is empty.
  mutating func write(_ row: Row, adding added: [JSONValue]) {
    let cells = row.cells + (added.isEmpty ? addedTitles.map { _ in .null } : added)
    guard isJSON else { return writeLine(cells.map(Self.text)) }
    let titles = row.titles + addedTitles
    output += JSONValue.object(zip(titles, cells).map(JSONMember.init)).compact + [0x0a]
  }

  /// The keys of all rows of a JSON file.
  private var allTitles: [String] {
    var table = self
    var titles: Set<String> = []
    while true {
      // The pass that labels the rows reports their faults.
      do {
        guard let row = try table.next() else { return Array(titles) }
        titles.formUnion(row.titles)
      } catch { continue }
    }
  }

  /// Replaces the `NaN` that Python writes for a missing number by `null`.
  private static func withoutNaN(_ line: ArraySlice<UInt8>) -> [UInt8] {
    guard line.firstRange(of: "NaN".utf8) != nil, let text = String(validating: line, as: UTF8.self)
    else { return Array(line) }
    let token = #/"(?:[^"\\]|\\.)*+"|NaN/#.matchingSemantics(.unicodeScalar)
    return Array(text.replacing(token) { $0.0 == "NaN" ? "null" : $0.0 }.utf8)
  }

  /// Refuses a text that is neither UTF-8 nor Windows-1252, which has few accents in a row.
  private static func checkEncoding(of text: [UInt8], _ path: String) throws {
    guard String(validating: text, as: UTF8.self) == nil else { return }
    let runs = text.split { $0 < 0x80 }
    guard runs.contains(where: { $0.count >= 4 && String(validating: $0, as: UTF8.self) == nil })
    else { return }
    throw ConfigurationError(source: path, reason: "its encoding is unknown; save it as CSV UTF-8")
  }

  /// Refuses a tab-separated file in which a quoted cell spans lines that are complete rows. Many
  /// writers of such files do not escape quotes, so two stray ones would merge the rows between.
  private static func checkQuotes(in reader: TableReader, width: Int) throws {
    var reader = reader
    while true {
      let row: TableReader.Row?
      // The pass that labels the rows reports their faults.
      do { row = try reader.next() } catch { continue }
      guard let row else { return }
      let lines = row.fields.joined(separator: "\t").utf8.split(separator: UInt8(ascii: "\n"))
      let tabCounts = lines.map { line in line.count { $0 == UInt8(ascii: "\t") } }
      guard lines.count > 1, tabCounts.allSatisfy({ $0 == width - 1 }) else { continue }
      throw reader.refusal(
        line: row.line,
        "a quote starts a cell that would swallow the next rows; save the file as CSV or JSON Lines"
      )
    }
  }

  private static func text(of cell: JSONValue) -> String {
    cell.isNull ? "" : cell.string ?? cell.compactText
  }

  private mutating func writeLine(_ cells: [String]) {
    output += cells.map(Self.escaped).joined(separator: separator).utf8
    output += "\r\n".utf8
  }

  /// Quotes a cell, and keeps a spreadsheet from running it as a formula.
  private static func escaped(_ cell: String) -> String {
    let first = cell.utf8.first { $0 > 0x20 } ?? 0
    let isFormula =
      "=+-@".utf8.contains(first) && cell.wholeMatch(of: /\s*[-+]?[\d.,]+([eE][-+]?\d+)?%?/) == nil
    let text = isFormula ? "'" + cell : cell
    guard text.utf8.contains(where: "\",;\t\r\n".utf8.contains) else { return text }
    let doubled = text.utf8.flatMap { $0 == UInt8(ascii: "\"") ? [$0, $0] : [$0] }
    return "\"" + String(decoding: doubled, as: UTF8.self) + "\""
  }

  private static func distinct(_ titles: [String], from existing: [String]) -> [String] {
    var taken = Set(existing.map { $0.lowercased() })
    return titles.map { title in
      var name = title
      while !taken.insert(name.lowercased()).inserted { name = "swarm_" + name }
      return name
    }
  }

  private static func header(
    of reader: inout TableReader, in text: [UInt8], with columns: [String], _ path: String
  ) throws -> [String] {
    var first: TableReader.Row?
    let header = reader.header { row in
      if row.line == 1, row.fields.count > first?.fields.count ?? 0 { first = row }
      return columns.allSatisfy { RowTemplate.index(of: $0, among: row.fields) != nil }
    }
    if let header, !followsRows(header, in: text, separator: reader.separator) {
      for column in columns where header.fields.count(where: { $0 == column }) > 1 {
        throw ConfigurationError(source: path, reason: "it has several columns \(column)")
      }
      return header.fields
    }
    let found = (first?.fields ?? []).prefix(20).map { $0.prefix(30) }.joined(separator: ", ")
    throw ConfigurationError(
      source: path,
      reason: "--question needs the columns \(columns.joined(separator: ", ")), and the first line"
        + " has: \(ScreenText.sanitized(found)); write {{ and }} for literal braces")
  }

  /// Whether a line above is as wide, so that this is a row with a cell that looks like a title.
  private static func followsRows(_ header: TableReader.Row, in text: [UInt8], separator: UInt8)
    -> Bool
  {
    let lines = text.split(
      separator: 0x0a, maxSplits: header.line - 1, omittingEmptySubsequences: false)
    return lines.dropLast().contains {
      !$0.starts(with: "sep=".utf8) && $0.split(separator: separator).count >= header.fields.count
    }
  }

  private static func next(in reader: inout TableReader, titles: [String]) throws(RowFault) -> Row?
  {
    let row: TableReader.Row?
    let line = reader.line
    do { row = try reader.next() } catch { throw RowFault(line: line, reason: error.reason) }
    guard let row else { return nil }
    guard row.fields.dropFirst(titles.count).allSatisfy(\.isEmpty) else {
      throw RowFault(line: row.line, reason: "it has more fields than the header")
    }
    let fields = row.fields + Array(repeating: "", count: max(0, titles.count - row.fields.count))
    return Row(
      line: row.line, titles: titles, cells: fields.prefix(titles.count).map { .string($0) })
  }

  private static func list(_ text: [UInt8], _ path: String) throws -> [JSONValue] {
    do { return try JSONValue.parse(text, limits: .document).array ?? [] } catch {
      throw ConfigurationError(source: path, reason: "not valid JSON: \(error); use JSON Lines")
    }
  }

  private static func row(_ value: JSONValue, line: Int) throws(RowFault) -> Row {
    guard let members = value.object else {
      throw RowFault(line: line, reason: "it is not a JSON object")
    }
    return Row(line: line, titles: members.map(\.key), cells: members.map(\.value))
  }
}
