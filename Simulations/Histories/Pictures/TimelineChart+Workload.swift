extension TimelineChart {
  private static let questionRows = 8

  /// Draws a bar for each question, from its deadline to its settlement.
  mutating func drawQuestions() {
    guard !timeline.questions.isEmpty else { return }
    let top = plotBottom - Self.stripHeight - Self.stripGap
    text("questions", x: (Self.left - 12) * 10, y: top + 32, "strong end")
    for (number, question) in timeline.questions.prefix(Timeline.intervalsMax).enumerated() {
      let isBad = question.settlement == nil || question.refused.contains(where: \.isTimely)
      let isClean = !question.hasChanged && question.refused.isEmpty
      let delay = question.delay.map { "settled after \(Milliseconds.brief($0))" } ?? "not settled"
      let style = if isBad { "fail" } else if isClean { "pass" } else { "undecided" }
      box(
        style, from: xPosition(question.deadline),
        to: xPosition(question.settlement?.at ?? timeline.end),
        y: top + number % Self.questionRows * 7,
        height: 5, radius: 2, tooltip: "\(delay); \(question.refused.count) answers refused")
    }
  }

  /// Returns the rows below the legend: the outages or the availability by side, and the questions.
  static func reportRows(of verdict: ControlVerdict?) -> [[String]] {
    guard let report = verdict?.workload else { return [] }
    let availability = verdict?.phases.map { $0.notes.map { [$0] } } ?? report.availabilityRows
    return availability + report.summaryLines.map { [$0] }
  }

  /// Draws the rows below the legend.
  mutating func drawReport() {
    for (number, row) in Self.reportRows(of: timeline.verdict).enumerated() {
      let y = plotBottom + 74 + (number + 1) * Self.reportLineHeight
      let isHeader = number == 0 && row.count > 1
      for (column, cell) in row.enumerated() {
        let x = Self.left + (column == 0 ? 0 : 150 + 130 * column)
        let style = (isHeader ? "strong" : "muted") + (column == 0 ? "" : " end")
        text(row.count > 1 ? Self.shortened(cell, to: 28) : cell, x: x * 10, y: y, style)
      }
    }
  }
}
