internal import ProgramKit

/// A log-log line chart with one panel per axis.
struct CurveChart {
  private static let colors = ["#1f77b4", "#d62728", "#2ca02c", "#9467bd", "#ff7f0e"]
  private static let panelWidth = 460.0
  private static let panelHeight = 320.0
  private static let margin = 56.0

  /// A named series of (count, value) points.
  typealias Curve = (name: String, slots: [(x: Double, y: Double)])

  /// The curves over one axis.
  typealias Panel = (title: String, curves: [Curve])

  let panels: [Panel]
  private var caption = ""

  init(caption: String, panels: [Panel]) {
    self.caption = caption
    self.panels = panels
  }

  /// Plots the report fields named by `keys` for all points.
  init(_ points: [ScalePoint], keys: [String]) {
    let fields = ScalePoint.fields.filter { keys.contains($0.key) }
    panels = ScaleAxis.allCases.compactMap { axis -> Panel? in
      let axisPoints = points.filter { $0.axis == axis }
      guard !axisPoints.isEmpty else { return nil }
      let curves = fields.map { field -> Curve in
        (
          field.label ?? field.key,
          axisPoints.compactMap { point in
            Double(field.read(point).text).map { (Double(point.count), max($0, 1)) }
          }
        )
      }
      return (axis.title, curves)
    }
  }

  /// The chart as SVG.
  var text: String {
    let height = CurveChart.panelHeight * Double(panels.count) + 24
    let width = CurveChart.panelWidth + 170
    var text = """
      <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 \(width) \(height)" \
      font-family="sans-serif" font-size="11">
      <rect width="100%" height="100%" fill="white"/>

      """
    if !caption.isEmpty { text += label(width / 2, 18, caption, "middle") }
    for (number, panel) in panels.enumerated() {
      text += draw(panel, top: CurveChart.panelHeight * Double(number) + 24)
    }
    return text + "</svg>\n"
  }

  private func draw(_ panel: Panel, top: Double) -> String {
    let points = panel.curves.flatMap(\.slots)
    let xScale = Scale(
      points.map(\.x), from: CurveChart.margin, to: CurveChart.panelWidth - 12)
    let yScale = Scale(
      points.map(\.y), from: top + CurveChart.panelHeight - CurveChart.margin, to: top + 12)
    var text = ""
    for tick in xScale.ticks {
      let x = xScale.position(tick)
      text +=
        line(x, yScale.start, x, yScale.end, "#ddd")
        + label(x, yScale.start + 16, Scale.name(tick), "middle")
    }
    for tick in yScale.ticks {
      let y = yScale.position(tick)
      text +=
        line(xScale.start, y, xScale.end, y, "#ddd")
        + label(xScale.start - 6, y + 4, Scale.name(tick), "end")
    }
    text += label((xScale.start + xScale.end) / 2, yScale.start + 34, panel.title, "middle")
    for (number, curve) in panel.curves.enumerated() {
      let color = CurveChart.colors[number % CurveChart.colors.count]
      let coordinates = curve.slots.map {
        "\(round(xScale.position($0.x))),\(round(yScale.position($0.y)))"
      }
      text +=
        "<polyline fill=\"none\" stroke=\"\(color)\" stroke-width=\"2\" "
        + "points=\"\(coordinates.joined(separator: " "))\"/>\n"
      for point in curve.slots {
        text +=
          "<circle cx=\"\(round(xScale.position(point.x)))\" "
          + "cy=\"\(round(yScale.position(point.y)))\" r=\"3\" fill=\"\(color)\"/>\n"
      }
      let y = top + 24 + Double(number) * 18
      text +=
        line(xScale.end + 14, y - 4, xScale.end + 34, y - 4, color)
        + label(xScale.end + 40, y, curve.name.lowercased(), "start")
    }
    return text
  }

  private func round(_ number: Double) -> Double { (number * 10).rounded() / 10 }

  private func line(
    _ x: Double, _ y: Double, _ toX: Double, _ toY: Double, _ color: String
  ) -> String {
    "<line x1=\"\(round(x))\" y1=\"\(round(y))\" x2=\"\(round(toX))\" y2=\"\(round(toY))\" "
      + "stroke=\"\(color)\"/>\n"
  }

  private func label(_ x: Double, _ y: Double, _ text: String, _ anchor: String) -> String {
    "<text x=\"\(round(x))\" y=\"\(round(y))\" text-anchor=\"\(anchor)\">\(text)</text>\n"
  }
}

/// A logarithmic scale with a tick at every power of ten.
private struct Scale {
  let start: Double
  let end: Double
  let ticks: [Double]

  init(_ numbers: [Double], from start: Double, to end: Double) {
    self.start = start
    self.end = end
    let smallest = numbers.min() ?? 1
    let largest = numbers.max() ?? 1
    var ticks = [0.1]
    while let last = ticks.last, last < largest { ticks.append(last * 10) }
    while ticks.count > 2, ticks[1] <= smallest { ticks.removeFirst() }
    self.ticks = ticks.count > 1 ? ticks : [1, 10]
  }

  /// Maps a value to its coordinate on the scale.
  func position(_ number: Double) -> Double {
    start + (end - start) * Scale.exponent(number / ticks[0]) / Double(ticks.count - 1)
  }

  private static func exponent(_ number: Double) -> Double {
    var mantissa = max(number, 1)
    var exponent = 0.0
    var step = 1.0
    while mantissa >= 10 {
      mantissa /= 10
      exponent += 1
    }
    // Computes the binary digits of the logarithm's fraction by repeated squaring.
    for _ in 0..<12 {
      step /= 2
      mantissa *= mantissa
      if mantissa >= 10 {
        mantissa /= 10
        exponent += step
      }
    }
    return exponent
  }

  static func name(_ tick: Double) -> String {
    switch tick {
    case 1_000_000...: "\(Int(tick / 1_000_000))M"
    case 1_000...: "\(Int(tick / 1_000))k"
    case ..<1: "\(tick)"
    // open set: smaller numbers need no suffix
    default: "\(Int(tick))"
    }
  }
}
