extension Timeline {
  /// The chart: one SVG document without scripts, fonts or links, 1200 pixels wide.
  package var svg: String { TimelineChart.svg(of: self) }

  /// A self-contained page with the chart and its statistics.
  package var html: String { TimelinePage.html(of: self) }
}
