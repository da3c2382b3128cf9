/// A picture of the consistency levels that survive each failure, in the style of a timeline.
package struct FailureMatrix {
  /// The service of one level during one failure.
  package enum Cell {
    /// The level is served, after this outage and with this p50 and p99.
    case available(outage: String, latency: String)
    case unavailable
    /// The run ended before it measured the level.
    case unknown
  }

  /// A failure, with a cell for each level.
  package struct Row {
    let label: String
    let cells: [Cell]

    package init(_ label: String, _ cells: [Cell]) {
      self.label = label
      self.cells = cells
    }
  }

  /// A heading and its paragraphs, below the matrix. One without paragraphs is left out.
  package typealias Section = (heading: String, lines: [String])

  private static let title = "What the cluster survives"
  private static let margin = 24
  private static let labelWidth = 300
  private static let labelCharactersMax = 36
  private static let subtitleCharactersMax = 150
  private static let columnWidth = 210
  private static let headerHeight = 104
  private static let rowHeight = 52
  private static let gap = 6

  private let subtitle: String
  private let levels: [String]
  private let rows: [Row]
  private let sections: [Section]

  package init(subtitle: String, levels: [String], rows: [Row], sections: [Section]) {
    self.subtitle = subtitle
    self.levels = levels
    self.rows = rows
    self.sections = sections
  }

  /// A page that needs no other file.
  package var html: String {
    var page = Markup()
    page.raw("<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n")
    page.raw("<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n")
    page.element("title", Self.title)
    page.raw("<style>\n\(TimelineStyle.page)\n</style>\n</head>\n<body>\n")
    page.group("figure") { drawChart(&$0) }
    page.element(
      "p", ["class": "muted"],
      "Times are those of the slowest surviving node that serves the level. The outage is the "
        + "longest wait for an acknowledgement, or 0 if no probe was much slower than usual.")
    for section in sections where !section.lines.isEmpty {
      page.element("h2", section.heading)
      for line in section.lines { page.element("p", line) }
    }
    page.raw("</body>\n</html>\n")
    return page.text
  }

  private func drawChart(_ page: inout Markup) {
    let width = Self.left(ofColumn: levels.count) + Self.margin
    let height = Self.headerHeight + rows.count * Self.rowHeight + Self.gap
    page.group(
      "svg", ["xmlns": "http://www.w3.org/2000/svg", "viewBox": "0 0 \(width) \(height)"]
    ) { chart in
      chart.raw("<style>\n\(TimelineStyle.chart)\n</style>\n")
      chart.element("text", ["class": "title", "x": "\(Self.margin)", "y": "38"], Self.title)
      chart.element(
        "text", ["class": "muted", "x": "\(Self.margin)", "y": "60"],
        Self.shortened(subtitle, to: Self.subtitleCharactersMax), tooltip: subtitle)
      for (column, level) in levels.enumerated() {
        Self.write(level, "figure \(level)", column: column, y: Self.headerHeight - 12, &chart)
      }
      for (index, row) in rows.enumerated() {
        Self.draw(row, top: Self.headerHeight + index * Self.rowHeight, &chart)
      }
    }
  }

  private static func draw(_ row: Row, top: Int, _ chart: inout Markup) {
    let middle = top + rowHeight / 2 + 2
    chart.element(
      "text", ["class": "strong", "x": "\(margin)", "y": "\(middle)"],
      shortened(row.label, to: labelCharactersMax), tooltip: row.label)
    for (column, cell) in row.cells.enumerated() {
      func fill(_ style: String) {
        chart.empty(
          "rect",
          [
            "class": style, "x": "\(left(ofColumn: column))", "y": "\(top)", "rx": "6",
            "width": "\(columnWidth - gap)", "height": "\(rowHeight - gap)",
          ])
      }
      switch cell {
      case .available(let outage, let latency):
        fill("g2")
        write("available, outage \(outage)", "strong", column: column, y: middle - 8, &chart)
        write("p50/p99 \(latency)", "muted small", column: column, y: middle + 8, &chart)
      case .unavailable:
        fill("down")
        write("unavailable", "bad strong", column: column, y: middle, &chart)
      case .unknown:
        fill("card")
        write("not measured", "muted", column: column, y: middle, &chart)
      }
    }
  }

  private static func write(
    _ text: String, _ style: String, column: Int, y: Int, _ chart: inout Markup
  ) {
    let x = left(ofColumn: column) + (columnWidth - gap) / 2
    chart.element("text", ["class": "middle \(style)", "x": "\(x)", "y": "\(y)"], text)
  }

  private static func left(ofColumn column: Int) -> Int {
    margin + labelWidth + column * columnWidth
  }

  private static func shortened(_ text: String, to count: Int) -> String {
    text.count <= count ? text : text.prefix(count - 1) + "…"
  }
}
