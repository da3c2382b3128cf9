/// Columns of text: the first aligned left, the others right.
enum TextTable {
  static func lines(_ rows: [[String]]) -> [String] {
    rows.map { row in
      let cells = row.indices.map { column in
        let width = rows.compactMap { $0.dropFirst(column).first?.count }.max() ?? 0
        let padding = String(repeating: " ", count: width - row[column].count)
        return column == 0 ? row[column] + padding : padding + row[column]
      }
      return cells.joined(separator: "  ")
    }
  }
}
