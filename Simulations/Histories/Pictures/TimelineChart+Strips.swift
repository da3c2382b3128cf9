extension TimelineChart {
  /// The width of the narrowest gap that is drawn, in tenths of a pixel.
  private static let gapWidthMin = 8

  /// Draws each level's histogram of successful writes, and its gaps.
  mutating func drawStrips() {
    for (number, strip) in timeline.strips.enumerated() {
      let top = stripsTop + number * (Self.stripHeight + Self.stripGap)
      let base = top + Self.stripHeight - 8
      let total = strip.successes.reduce(0, +)
      let failed = strip.failures.reduce(0, +)
      let label = Self.left - 12
      markup.element(
        "text", ["class": "strong end", "x": "\(label)", "y": "\(base - 14)"], strip.tier.rawValue)
      markup.element(
        "text", ["class": "muted tiny end", "x": "\(label)", "y": "\(base - 1)"],
        "\(Grouped.text(total)) done")
      let marked = markedGaps(of: strip.tier)
      for gap in marked { drawGap(gap, top: top, base: base) }
      drawColumns(strip.successes, style: strip.tier.rawValue, base: base, height: base - top - 14)
      if failed > 0 { drawFailures(strip.failures, base: base) }
      let start = xPosition(timeline.start)
      let end = xPosition(timeline.end)
      markup.empty(
        "line",
        [
          "class": "base", "x1": Self.number(start), "x2": Self.number(end), "y1": "\(base)",
          "y2": "\(base)",
        ])
      labelGaps(marked, y: top + 9)
    }
  }

  /// Returns the intervals in which a level was unavailable, longest first.
  private func markedGaps(of tier: WriteTier) -> [WriteGaps.Gap] {
    let gaps = timeline.verdict?.tiers.first { $0.tier == tier }?.unavailable ?? []
    return gaps.filter { xPosition($0.end) - xPosition($0.start) >= Self.gapWidthMin }
      .sorted { ($1.nanoseconds, $0.start) < ($0.nanoseconds, $1.start) }
  }

  private mutating func drawGap(_ gap: WriteGaps.Gap, top: Int, base: Int) {
    let since = Milliseconds.brief(gap.start - min(gap.start, timeline.start))
    box(
      "gap", from: xPosition(gap.start), to: xPosition(gap.end), y: top, height: base - top,
      tooltip: "unavailable for \(Milliseconds.brief(gap.nanoseconds)) from \(since)")
  }

  /// Labels gaps with their durations, longest first, skipping labels that would overlap.
  private mutating func labelGaps(_ gaps: [WriteGaps.Gap], y: Int) {
    var occupied: [ClosedRange<Int>] = []
    for gap in gaps {
      let label = Milliseconds.brief(gap.nanoseconds)
      let half = Self.textWidth(label, size: 10) * 5
      let middle = (xPosition(gap.start) + xPosition(gap.end)) / 2
      let centre = min(
        max(middle, Self.left * 10 + half), (Self.left + Self.plotWidth) * 10 - half)
      let range = (centre - half - 30)...(centre + half + 30)
      guard !occupied.contains(where: { $0.overlaps(range) }) else { continue }
      occupied.append(range)
      text(label, x: centre, y: y, "gaptext tiny middle")
    }
  }

  /// Draws the bars as one path, scaled so that the tallest fills the strip.
  private mutating func drawColumns(_ counts: [Int], style: String, base: Int, height: Int) {
    let peak = counts.max() ?? 0
    guard peak > 0 else { return }
    var path = ""
    for (bin, count) in counts.enumerated() where count > 0 {
      let barHeight = max(10, count * height * 10 / peak)
      path += column(bin, from: base * 10 - barHeight, barHeight)
    }
    markup.empty("path", ["class": style, "d": path])
  }

  /// Draws a fixed-size mark below the baseline for each bin with failures.
  private mutating func drawFailures(_ counts: [Int], base: Int) {
    var path = ""
    for (bin, count) in counts.enumerated() where count > 0 {
      path += column(bin, from: base * 10 + 10, 50)
    }
    markup.empty("path", ["class": "failed", "d": path])
  }

  private func column(_ bin: Int, from top: Int, _ barHeight: Int) -> String {
    let unit = Self.plotWidth * 10 / Timeline.binCount
    let x = Self.number(Self.left * 10 + bin * unit)
    let barWidth = Self.number(unit - 5)
    return "M\(x) \(Self.number(top))h\(barWidth)v\(Self.number(barHeight))h-\(barWidth)z"
  }
}
