/// The SVG renderer of a timeline: header, statistics, time axis with faults, a swimlane per node,
/// a strip per consistency level, and the legend. Lengths are in tenths of a pixel along the time
/// axis, and in pixels elsewhere.
struct TimelineChart {
  static let width = 1200
  static let left = 124
  static let plotWidth = 1044
  static let laneHeight = 38
  static let stripHeight = 58
  static let stripGap = 14
  static let reportLineHeight = 20

  let timeline: Timeline
  var markup = Markup()
  let lanesTop: Int
  let stripsTop: Int
  let plotBottom: Int
  let height: Int

  init(_ timeline: Timeline) {
    self.timeline = timeline
    let hasStatistics = timeline.verdict != nil
    lanesTop = (hasStatistics ? 138 : 76) + 50
    stripsTop = lanesTop + timeline.nodes.count * Self.laneHeight + 20
    let stripCount = timeline.strips.count + (timeline.questions.isEmpty ? 0 : 1)
    plotBottom = stripsTop + stripCount * (Self.stripHeight + Self.stripGap)
    let reportLines = Self.reportRows(of: timeline.verdict).count
    height = plotBottom + 74 + (reportLines > 0 ? (reportLines + 1) * Self.reportLineHeight : 0)
  }

  /// Renders a complete SVG document.
  static func svg(of timeline: Timeline) -> String {
    var chart = TimelineChart(timeline)
    chart.draw()
    return chart.markup.text
  }

  private mutating func draw() {
    let (width, height) = (Self.width, height)
    markup.raw(
      """
      <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 \(width) \(height)" width="\(width)" \
      height="\(height)" role="img" aria-labelledby="title description">

      """)
    markup.element("title", ["id": "title"], timeline.title)
    markup.element("desc", ["id": "description"], timeline.verdict?.text ?? timeline.subtitle)
    markup.raw("<style>\n\(TimelineStyle.chart)\n</style>\n")
    markup.raw(Self.patterns)
    markup.empty("rect", ["class": "page", "width": "\(width)", "height": "\(height)", "rx": "10"])
    drawHeader()
    drawStatistics()
    drawGrid()
    drawPartitions()
    drawFaultLines()
    drawLanes()
    drawStrips()
    drawQuestions()
    drawFaults()
    drawConvergence()
    drawLegend()
    drawReport()
    markup.raw("</svg>\n")
  }

  private static let patterns = """
    <defs>
    <pattern id="hatch" width="6" height="6" patternUnits="userSpaceOnUse" \
    patternTransform="rotate(45)"><line class="hatch" y2="6" stroke-width="2.4"/></pattern>
    <pattern id="stripes" width="5" height="5" patternUnits="userSpaceOnUse">\
    <line class="stripe" x1="1" x2="1" y2="5" stroke-width="1.6"/></pattern>
    </defs>

    """

  // MARK: Coordinates

  /// Returns the x coordinate of an instant, in tenths of a pixel.
  func xPosition(_ instant: UInt64) -> Int {
    Self.left * 10 + Int(timeline.scaled(instant, to: UInt64(Self.plotWidth * 10)))
  }

  /// Formats tenths of a pixel as an SVG number.
  static func number(_ tenths: Int) -> String {
    tenths % 10 == 0 ? "\(tenths / 10)" : "\(tenths / 10).\(tenths % 10)"
  }

  /// Returns an upper estimate of a string's width in pixels.
  static func textWidth(_ text: String, size: Int) -> Int {
    text.isEmpty ? 0 : text.count * size * 6 / 10 + 4
  }

  /// Truncates a string to `count` characters.
  static func shortened(_ text: String, to count: Int) -> String {
    text.count <= count ? text : text.prefix(count - 1) + "…"
  }

  mutating func text(_ content: String, x: Int, y: Int, _ style: String) {
    markup.element("text", ["class": style, "x": Self.number(x), "y": "\(y)"], content)
  }

  mutating func box(
    _ style: String, from start: Int, to end: Int, y: Int, height: Int, radius: Int = 0,
    tooltip: String? = nil
  ) {
    markup.element(
      "rect",
      [
        "class": style, "x": Self.number(start), "y": "\(y)",
        "width": Self.number(max(10, end - start)), "height": "\(height)", "rx": "\(radius)",
      ], "", tooltip: tooltip)
  }

  mutating func line(_ style: String, x: Int, from top: Int, to bottom: Int) {
    let x = Self.number(x)
    markup.empty(
      "line", ["class": style, "x1": x, "x2": x, "y1": "\(top)", "y2": "\(bottom)"])
  }

  // MARK: Header

  private mutating func drawHeader() {
    text(Self.shortened(timeline.title, to: 60), x: 240, y: 38, "title")
    let subtitle = timeline.subtitle.isEmpty ? (timeline.verdict?.command ?? "") : timeline.subtitle
    text(Self.shortened(subtitle, to: 140), x: 240, y: 59, "muted")
    guard let outcome = timeline.verdict?.outcome else { return }
    let style =
      switch outcome {
      case .pass: "pass"
      case .fail: "fail"
      case .undecided: "undecided"
      }
    let width = Self.textWidth(outcome.rawValue, size: 15) + 36
    let left = (Self.width - 24 - width) * 10
    box(style, from: left, to: left + width * 10, y: 18, height: 32, radius: 16)
    text(outcome.rawValue, x: left + width * 5, y: 39, "onbadge middle")
  }

  private mutating func drawStatistics() {
    guard let verdict = timeline.verdict else { return }
    let statistics = verdict.statistics
    let gap = 8
    // Each box gets the width of its text, plus an equal share of the remainder.
    let minWidths = statistics.map { statistic in
      let (value, detail) = Self.split(statistic.value)
      let content = Self.textWidth(value, size: 15) + Self.textWidth(detail, size: 11)
      return max(Self.textWidth(statistic.name, size: 11), content) + 20
    }
    let available = Self.width - 48 - gap * (statistics.count - 1)
    let spare = max(0, available - minWidths.reduce(0, +)) / max(1, statistics.count)
    var x = 24
    for (statistic, minWidth) in zip(statistics, minWidths) {
      let width = minWidth + spare
      box("card", from: x * 10, to: (x + width) * 10, y: 74, height: 48, radius: 7)
      text(statistic.name, x: (x + 10) * 10, y: 92, "muted small")
      let (value, detail) = Self.split(statistic.value)
      text(value, x: (x + 10) * 10, y: 112, statistic.isFailure ? "figure bad" : "figure")
      let start = x + 10 + Self.textWidth(value, size: 15)
      if !detail.isEmpty { text(detail, x: start * 10, y: 112, "muted small") }
      x += width + gap
    }
  }

  /// Splits a value from its parenthesized suffix.
  private static func split(_ value: String) -> (String, detail: String) {
    guard let bracket = value.firstIndex(of: "("), value.last == ")" else { return (value, "") }
    let head = value[..<bracket].dropLast()
    return (String(head), String(value[value.index(after: bracket)...].dropLast()))
  }
}
