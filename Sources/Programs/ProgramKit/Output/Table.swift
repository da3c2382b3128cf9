/// Rows of text in columns as wide as their widest cell.
package struct Table: Sendable {
  /// The alignment of a column.
  package enum Alignment: Sendable {
    /// Text.
    case left
    /// Numbers.
    case right
  }

  private let titles: [String]
  private let alignments: [Alignment]
  private var rows: [[Cell]] = []

  /// A cell with an optional color.
  package struct Cell: Sendable, ExpressibleByStringLiteral {
    let text: String
    let color: Console.Color?

    package init(_ text: String, _ color: Console.Color? = nil) {
      // Escape here, before the column widths are measured.
      self.text = BidirectionalControls.escaped(text)
      self.color = color
    }

    package init(stringLiteral value: String) { self.init(value) }
  }

  /// Makes a table without rows.
  package init(_ columns: [(title: String, alignment: Alignment)]) {
    titles = columns.map(\.title)
    alignments = columns.map(\.alignment)
  }

  /// Adds a row, which has one cell per column.
  package mutating func append(_ cells: [Cell]) {
    precondition(cells.count == titles.count, "\(cells.count) cells, \(titles.count) columns")
    rows.append(cells)
  }

  /// Renders the table, titles first.
  package func text(_ console: Console) -> String {
    let allRows = [titles.map { Cell($0, .bold) }] + rows
    let widths = titles.indices.map { column in allRows.map { $0[column].text.count }.max() ?? 0 }
    var result = ""
    for row in allRows {
      var line = ""
      for (column, cell) in row.enumerated() {
        let isLast = column == row.count - 1
        let spaces = String(repeating: " ", count: widths[column] - cell.text.count)
        let content = cell.color.map { console.colored(cell.text, $0) } ?? cell.text
        switch alignments[column] {
        case .left: line += content + (isLast ? "" : spaces)
        case .right: line += spaces + content
        }
        if !isLast { line += "  " }
      }
      result += line + "\n"
    }
    return result
  }
}

extension String {
  /// Returns the string padded with trailing spaces to `width` characters.
  package func padded(to width: Int) -> String {
    count >= width ? self : self + String(repeating: " ", count: width - count)
  }
}
