/// The geographic regions of simulated nodes.
enum Regions {
  /// One-way delays in milliseconds between Virginia, Oregon, Ireland, Frankfurt, Tokyo, Singapore
  /// and São Paulo: half of the usual round trips between data centres there.
  static let milliseconds: [[UInt64]] = [
    [],
    [33],
    [35, 62],
    [45, 72, 13],
    [74, 49, 101, 112],
    [108, 82, 87, 80, 35],
    [57, 87, 89, 101, 128, 163],
  ]

  /// The delay between nodes of one region.
  static let withinMilliseconds: UInt64 = 1

  /// Returns the one-way delay between two nodes, which are assigned to regions round-robin.
  static func delay(_ one: Int, _ other: Int) -> UInt64 {
    let high = max(one % milliseconds.count, other % milliseconds.count)
    let low = min(one % milliseconds.count, other % milliseconds.count)
    return high == low ? withinMilliseconds : milliseconds[high][low]
  }
}
