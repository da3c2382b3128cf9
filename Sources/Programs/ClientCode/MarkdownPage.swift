/// Builds a Markdown document whose lines, outside tables, fit 120 columns.
struct MarkdownPage {
  /// A list item with its nested list.
  struct Item {
    var text: String
    var children: [Item] = []
  }

  private static let columns = 120
  private var blocks: [String] = []

  var text: String { blocks.joined(separator: "\n\n") + "\n" }

  /// A link to a heading of the same page.
  static func link(_ heading: String, text: String? = nil) -> String {
    let anchor = heading.lowercased().filter { $0.isLetter || $0.isNumber || " -_".contains($0) }
    return "[\(text ?? heading)](#\(anchor.replacing(" ", with: "-")))"
  }

  /// Escapes characters outside code spans that Markdown would read as a tag or as emphasis.
  static func escaped(_ text: String) -> String {
    text.split(separator: "`", omittingEmptySubsequences: false).enumerated().map { index, part in
      let isCode = !index.isMultiple(of: 2)
      return String(isCode ? part : part.replacing("<", with: "\\<").replacing("*", with: "\\*"))
    }.joined(separator: "`")
  }

  mutating func heading(_ text: String, level: Int) {
    blocks.append(String(repeating: "#", count: level) + " " + text)
  }

  mutating func paragraph(_ text: String) {
    blocks.append(MarkdownPage.wrapped(text, prefix: "", indent: ""))
  }

  mutating func list(_ items: [Item]) {
    if !items.isEmpty { blocks.append(MarkdownPage.lines(of: items, indent: "")) }
  }

  mutating func table(_ header: [String], _ rows: [[String]]) {
    let lines = ([header] + rows).map { row in
      "| \(row.map { $0.replacing("|", with: "\\|") }.joined(separator: " | ")) |"
    }
    let rule = String(repeating: "|---", count: header.count) + "|"
    blocks.append(([lines[0], rule] + lines.dropFirst()).joined(separator: "\n"))
  }

  private static func lines(of items: [Item], indent: String) -> String {
    items.map { item in
      let itemText = wrapped(item.text, prefix: indent + "- ", indent: indent + "  ")
      if item.children.isEmpty { return itemText }
      return itemText + "\n" + lines(of: item.children, indent: indent + "  ")
    }.joined(separator: "\n")
  }

  private static func wrapped(_ text: String, prefix: String, indent: String) -> String {
    var words: [String] = []
    for word in text.split(whereSeparator: \.isWhitespace) {
      // At the start of a line, these would begin a list, a heading or a quotation.
      let isMarker = ["-", "+", "#", "1.", "1)"].contains(word) || word.hasPrefix(">")
      if isMarker, !words.isEmpty {
        words[words.count - 1] += " " + word
      } else {
        words.append(String(word))
      }
    }
    var lines = [prefix + (words.first ?? "")]
    for word in words.dropFirst() {
      if lines[lines.count - 1].count + 1 + word.count <= columns {
        lines[lines.count - 1] += " " + word
      } else {
        lines.append(indent + word)
      }
    }
    return lines.joined(separator: "\n")
  }
}
