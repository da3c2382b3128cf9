/// Columns of text: the first aligned left, the others right.
enum TextTable {
  static func lines(_ rows: [[String]]) -> [String] {
    rows.map { row in
      // A row of one cell is a remark, and sets no width.
      guard row.count > 1 else { return row.joined() }
      let cells = row.indices.map { column in
        let width =
          rows.filter { $0.count > 1 }.compactMap { $0.dropFirst(column).first?.count }.max() ?? 0
        let padding = String(repeating: " ", count: width - row[column].count)
        return column == 0 ? row[column] + padding : padding + row[column]
      }
      return cells.joined(separator: "  ")
    }
  }
}
