package import ProgramKit
internal import ScenarioLanguage

/// The cluster that `simulate failures` examines: its layout, its distances, and the failures to
/// try.
package struct FailureModel: Sendable {
  /// The round trip between two groups of nodes.
  package struct Distance: Hashable, Sendable {
    package let one: [Int]
    package let other: [Int]
    package let roundTripMicroseconds: Int64
  }

  /// The loss of a node or a region.
  package struct Failure: Sendable {
    /// A name that is safe for a file.
    package let name: String
    /// The nodes in the user's terms, such as `region eu`.
    package let label: String
    /// Their indices in the layout.
    package let nodes: [Int]
  }

  /// The sizes of a cluster that can lose a node, and that the whole-node simulator runs.
  package static let sizes = 2...16
  /// The default round trip between regions: that of Virginia and Ireland.
  package static let defaultRoundTripMilliseconds = 70
  /// The longest round trip, which bounds the duration of a run.
  static let roundTripMillisecondsMax = 1_000
  /// The round trip within a region.
  static let nearMicroseconds: Int64 = 2_000
  /// The default of the setting `votersMax`, which a scenario cannot change.
  static let votersMax = 5
  /// The longest name of a region in `node.json`.
  private static let regionBytesMax = 32

  package let layout: ClusterLayout
  /// The distances of all pairs of nodes that are not `nearMicroseconds` apart.
  package private(set) var distances: [Distance] = []
  /// The assumptions that the user should know of.
  package private(set) var notes: [String] = []

  /// Models `count` nodes at one site.
  package init(nodes count: Int) throws {
    try Self.checkSize(count)
    self.init(planning: (1...count).map { (name: "node-\($0)", region: "") })
  }

  /// Models a layout such as `eu=2,us=2,asia=1`.
  package init(regions text: String, roundTripMilliseconds: Int) throws {
    let regions = try Self.parse(text)
    try Self.checkSize(regions.map(\.count).reduce(0, +))
    self.init(
      planning: regions.flatMap { region in
        (1...region.count).map { (name: "\(region.name)-\($0)", region: region.name) }
      })
    let groups = layout.regions.map(\.nodes)
    distances = Self.pairs(below: groups.count).map {
      Distance(
        one: groups[$0], other: groups[$1],
        roundTripMicroseconds: Int64(roundTripMilliseconds) * 1_000)
    }
    guard groups.count > 1 else { return }
    notes.append(
      "round trips take \(roundTripMilliseconds) ms between regions (see --round-trip), and "
        + "\(Self.nearMicroseconds / 1_000) ms within one")
  }

  /// Models a running cluster. `roundTripMilliseconds` applies between regions where nothing was
  /// measured.
  package init(measured layout: ClusterLayout, roundTripMilliseconds: Int) throws {
    try Self.checkSize(layout.nodes.count)
    self.layout = layout
    let silent = layout.nodes.filter { $0.roundTrips == nil }.map(\.name)
    if !silent.isEmpty {
      notes.append(
        "no response from \(silent.joined(separator: ", ")): simulated as healthy, with the role "
          + "and region that the other members report")
    }
    let pairs = Self.pairs(below: layout.nodes.count)
    for (one, other) in pairs {
      let time =
        measuredRoundTrip(one, other)
        ?? assumeRoundTrip(one, other, betweenRegions: Int64(roundTripMilliseconds) * 1_000)
      distances.append(Distance(one: [one], other: [other], roundTripMicroseconds: time))
    }
    if longestRoundTripMilliseconds == Self.roundTripMillisecondsMax {
      notes.append("round trips are limited to \(Self.roundTripMillisecondsMax) ms")
    }
    let unplaced = layout.nodes.filter(\.region.isEmpty).map(\.name)
    if !unplaced.isEmpty, !layout.regions.isEmpty {
      notes.append("no region is set for \(unplaced.joined(separator: ", ")): each fails alone")
    }
    let voterCount = layout.members(of: .voters).count
    guard voterCount > Self.votersMax else { return }
    notes.append(
      "each run has \(Self.votersMax) of the \(voterCount) voters, chosen so that a majority "
        + "survives exactly if yours does; the times of quorum and ordered are approximate")
  }

  /// Assigns as many voters and validators as a new cluster has, to the regions in turn.
  private init(planning hosts: [(name: String, region: String)]) {
    let ranks = hosts.indices.map { index in
      hosts[..<index].count { $0.region == hosts[index].region }
    }
    let order = hosts.indices.sorted { (ranks[$0], $0) < (ranks[$1], $1) }
    let voters = order.prefix(Self.votersMax)
    let validators = order.prefix(ClusterBootstrap.validators(of: hosts.count).count)
    layout = ClusterLayout(
      hosts.enumerated().map { index, host in
        ClusterLayout.Node(
          name: host.name, region: host.region, role: voters.contains(index) ? .voter : .learner,
          isValidator: validators.contains(index))
      })
    guard hosts.count > Self.votersMax, layout.regions.count > 1 else { return }
    notes.append(
      "the roles are spread over the regions, which a new cluster does not do by itself; assign "
        + "them with '\(ThisProgram.name) member role'")
  }

  /// The loss of each node, and then of each region that is more than a node and less than all.
  package var failures: [Failure] {
    let regions = layout.regions
    let ofNodes = layout.nodes.enumerated().map { index, node in
      let isWholeRegion = regions.contains { $0.nodes == [index] }
      return Failure(
        name: "node-\(index + 1)",
        label: isWholeRegion ? "\(node.name) (region \(node.region))" : node.name, nodes: [index])
    }
    let ofRegions = zip(1..., regions).map { number, region in
      Failure(
        name: "region-" + (Self.isWord(region.name) ? region.name : "\(number)"),
        label: "region \(region.name)", nodes: region.nodes)
    }
    return ofNodes + ofRegions.filter { (2..<layout.nodes.count).contains($0.nodes.count) }
  }

  /// The longest round trip, rounded up.
  var longestRoundTripMilliseconds: Int {
    let longest = distances.map(\.roundTripMicroseconds).max() ?? Self.nearMicroseconds
    return Int((longest + 999) / 1_000)
  }

  /// Whether a region's name can stand in a scenario and in the name of a file.
  static func isWord(_ name: String) -> Bool {
    let isPlain = name.allSatisfy { $0.isLetter || $0.isNumber || "-_.".contains($0) }
    // The parser knows its keywords; why it refuses a name does not matter.
    return isPlain && (try? Scenario(name: name, parsing: "region \(name) 1")) != nil
  }

  /// Returns the lower of the two nodes' measurements, which includes less queueing.
  private func measuredRoundTrip(_ one: Int, _ other: Int) -> Int64? {
    let times = [layout.nodes[one].roundTrips?[other], layout.nodes[other].roundTrips?[one]]
    return times.compactMap(\.self).min().map {
      min(max($0, 0), Int64(Self.roundTripMillisecondsMax) * 1_000)
    }
  }

  /// Returns the longest round trip measured between the regions of two nodes, or else a default,
  /// and adds a note.
  private mutating func assumeRoundTrip(
    _ one: Int, _ other: Int, betweenRegions fallback: Int64
  ) -> Int64 {
    let nodes = layout.nodes
    let regions: Set = [nodes[one].region, nodes[other].region]
    let comparable = Self.pairs(below: nodes.count)
      .filter { [nodes[$0].region, nodes[$1].region] == regions }.compactMap(measuredRoundTrip)
    let time = comparable.max() ?? (regions.count == 1 ? Self.nearMicroseconds : fallback)
    notes.append(
      "no round trip was measured between \(nodes[one].name) and \(nodes[other].name): assumed "
        + "\((time + 999) / 1_000) ms")
    return time
  }

  private static func pairs(below count: Int) -> [(Int, Int)] {
    (0..<count).flatMap { one in (one + 1..<count).map { (one, $0) } }
  }

  private static func checkSize(_ count: Int) throws {
    guard count <= sizes.upperBound else {
      throw UsageError(
        "\(count) nodes are too many: at most \(sizes.upperBound) can be simulated; describe the "
          + "voters and validators alone with --regions or --nodes")
    }
    guard count >= sizes.lowerBound else {
      throw UsageError("a cluster needs at least \(sizes.lowerBound) nodes to survive a failure")
    }
  }

  private static func parse(_ text: String) throws -> [(name: String, count: Int)] {
    var regions: [(name: String, count: Int)] = []
    for entry in ScreenText.sanitized(text).split(separator: ",", omittingEmptySubsequences: false)
    {
      let parts = entry.split(separator: "=", omittingEmptySubsequences: false).map {
        $0.split(whereSeparator: \.isWhitespace).joined(separator: " ")
      }
      // With 16 bits to a count, their sum cannot overflow.
      guard parts.count == 2, !parts[0].isEmpty, let count = UInt16(parts[1]), count > 0 else {
        throw UsageError(
          "--regions has '\(entry)': expected a name and 1 to \(sizes.upperBound) nodes for each "
            + "region, as in eu=2,us=2,asia=1")
      }
      let name = parts[0]
      guard name.utf8.count <= regionBytesMax else {
        throw UsageError("--regions has '\(name)': expected at most \(regionBytesMax) bytes")
      }
      guard !regions.contains(where: { $0.name == name }) else {
        throw UsageError("--regions has '\(name)' twice")
      }
      regions.append((name, Int(count)))
    }
    return regions
  }
}
