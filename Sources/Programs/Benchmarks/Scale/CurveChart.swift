internal import ProgramKit

/// Curves as a picture: one panel for each axis, both scales logarithmic.
struct CurveChart {
  private static let colors = ["#1f77b4", "#d62728", "#2ca02c", "#9467bd", "#ff7f0e"]
  private static let panelWidth = 460.0
  private static let panelHeight = 320.0
  private static let margin = 56.0

  /// A curve: at which counts it has which values.
  typealias Curve = (name: String, slots: [(x: Double, y: Double)])

  /// The curves over one axis.
  typealias Panel = (title: String, curves: [Curve])

  let panels: [Panel]

  /// The curves of all points, with the figures named `keys`.
  init(_ points: [ScalePoint], keys: [String]) {
    let figures = ScalePoint.figures.filter { keys.contains($0.key) }
    panels = ScaleAxis.allCases.compactMap { axis -> Panel? in
      let places = points.filter { $0.axis == axis }
      guard !places.isEmpty else { return nil }
      let curves = figures.map { figure -> Curve in
        (
          figure.label ?? figure.key,
          places.compactMap { point in
            Double(figure.read(point).text).map { (Double(point.count), max($0, 1)) }
          }
        )
      }
      return (axis.title, curves)
    }
  }

  /// The picture as SVG.
  var text: String {
    let height = CurveChart.panelHeight * Double(panels.count) + 24
    let width = CurveChart.panelWidth + 170
    var text = """
      <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 \(width) \(height)" \
      font-family="sans-serif" font-size="11">
      <rect width="100%" height="100%" fill="white"/>

      """
    for (number, panel) in panels.enumerated() {
      text += draw(panel, top: CurveChart.panelHeight * Double(number) + 24)
    }
    return text + "</svg>\n"
  }

  private func draw(_ panel: Panel, top: Double) -> String {
    let places = panel.curves.flatMap(\.slots)
    let across = Scale(
      places.map(\.x), from: CurveChart.margin, to: CurveChart.panelWidth - 12)
    let up = Scale(
      places.map(\.y), from: top + CurveChart.panelHeight - CurveChart.margin, to: top + 12)
    var text = ""
    for mark in across.marks {
      let x = across.place(mark)
      text +=
        line(x, up.start, x, up.end, "#ddd")
        + label(x, up.start + 16, Scale.name(mark), "middle")
    }
    for mark in up.marks {
      let y = up.place(mark)
      text +=
        line(across.start, y, across.end, y, "#ddd")
        + label(across.start - 6, y + 4, Scale.name(mark), "end")
    }
    text += label((across.start + across.end) / 2, up.start + 34, panel.title, "middle")
    for (number, curve) in panel.curves.enumerated() {
      let color = CurveChart.colors[number % CurveChart.colors.count]
      let spots = curve.slots.map { "\(round(across.place($0.x))),\(round(up.place($0.y)))" }
      text +=
        "<polyline fill=\"none\" stroke=\"\(color)\" stroke-width=\"2\" "
        + "points=\"\(spots.joined(separator: " "))\"/>\n"
      for place in curve.slots {
        text +=
          "<circle cx=\"\(round(across.place(place.x)))\" "
          + "cy=\"\(round(up.place(place.y)))\" r=\"3\" fill=\"\(color)\"/>\n"
      }
      let y = top + 24 + Double(number) * 18
      text +=
        line(across.end + 14, y - 4, across.end + 34, y - 4, color)
        + label(across.end + 40, y, curve.name.lowercased(), "start")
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

/// A logarithmic scale with a mark for every power of ten.
private struct Scale {
  let start: Double
  let end: Double
  let marks: [Double]

  init(_ numbers: [Double], from start: Double, to end: Double) {
    self.start = start
    self.end = end
    var marks = [1.0]
    while let last = marks.last, last < numbers.max() ?? 1 { marks.append(last * 10) }
    while marks.count > 2, marks[1] <= numbers.min() ?? 1 { marks.removeFirst() }
    self.marks = marks.count > 1 ? marks : [1, 10]
  }

  /// Counts powers of ten, a part of one in between by its logarithm.
  func place(_ number: Double) -> Double {
    start + (end - start) * Scale.exponent(number / marks[0]) / Double(marks.count - 1)
  }

  private static func exponent(_ number: Double) -> Double {
    var rest = max(number, 1)
    var exponent = 0.0
    var step = 1.0
    while rest >= 10 {
      rest /= 10
      exponent += 1
    }
    // The digits of the logarithm in base two, from the rest's tenth power on.
    for _ in 0..<12 {
      step /= 2
      rest *= rest
      if rest >= 10 {
        rest /= 10
        exponent += step
      }
    }
    return exponent
  }

  static func name(_ mark: Double) -> String {
    switch mark {
    case 1_000_000...: "\(Int(mark / 1_000_000))M"
    case 1_000...: "\(Int(mark / 1_000))k"
    // open set: what is small is written as it is
    default: "\(Int(mark))"
    }
  }
}
