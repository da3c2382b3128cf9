internal import ProgramKit

/// The text of a row's question, with `{column}` for each cell. `{{` and `}}` are braces.
struct RowTemplate {
  private enum Part {
    case text(String)
    case column(String)
  }

  private var parts: [Part] = []

  init(_ template: String) throws {
    var rest = template[...]
    while let match = rest.firstMatch(of: /\{\{|\}\}|\{([^{}]+)\}/) {
      parts.append(.text(String(rest[..<match.range.lowerBound])))
      parts.append(match.1.map { .column(String($0)) } ?? .text(String(match.0.prefix(1))))
      rest = rest[match.range.upperBound...]
    }
    parts.append(.text(String(rest)))
    guard !columns.isEmpty else {
      throw UsageError("--question names no column: expected a text such as 'Is {text} spam?'")
    }
  }

  var columns: [String] {
    parts.compactMap { if case .column(let name) = $0 { name } else { nil } }
  }

  /// Returns the position of a column among titles, ignoring case and spaces if none is equal.
  static func index(of column: String, among titles: [String]) -> Int? {
    let folded = { (name: String) in name.lowercased().filter { !$0.isWhitespace } }
    return titles.firstIndex(of: column) ?? titles.firstIndex { folded($0) == folded(column) }
  }

  /// Returns the question for a row. The cells are inserted as they are, and never expanded.
  func text(for row: LabelTable.Row) throws(LabelTable.RowFault) -> String {
    var hasContent = false
    let text = try parts.map { part throws(LabelTable.RowFault) -> String in
      switch part {
      case .text(let text): return text
      case .column(let name):
        guard let index = Self.index(of: name, among: row.titles) else {
          throw LabelTable.RowFault(line: row.line, reason: "it has no \(name)")
        }
        let cell = row.text(at: index)
        hasContent = hasContent || !cell.allSatisfy(\.isWhitespace)
        return cell
      }
    }.joined()
    guard hasContent else {
      throw LabelTable.RowFault(line: row.line, reason: "its \(columns[0]) is empty")
    }
    return Self.withoutControls(text)
  }

  /// A question may have no control characters, which texts from PDF files and logs do.
  private static func withoutControls(_ text: String) -> String {
    let scalars = text.replacing("\r\n", with: "\n").unicodeScalars.map {
      scalar -> Unicode.Scalar in
      switch scalar.value {
      case 0x09, 0x0a: scalar
      case 0x0d: "\n"
      case ..<0x20, 0x7f...0x9f: " "
      default: scalar
      }
    }
    return String(String.UnicodeScalarView(scalars))
  }
}
