internal import Configuration
internal import JSONText
package import ProgramKit

/// The roles and regions of a cluster's nodes.
extension ClusterReport {
  /// The members in the order of their names, as a drill numbers them.
  package var layout: ClusterLayout {
    let members = members.sorted { NodeNames.precedes($0.name, $1.name) }
    // The leader has the newest roles.
    let views = ([leader].compactMap(\.self) + members).compactMap(\.control)
    let voters = views.first?.voters.filter(\.votes).map(\.id) ?? []
    return ClusterLayout(
      members.map { member in
        let id = member.node.id
        let entries = views.flatMap(\.states).filter { $0.id == id }
        // A node knows the region only of the peers that it has heard of since its start.
        let region = entries.map(\.region).first { !$0.isEmpty } ?? ""
        let otherRole: MemberView.Role = entries.first?.role == .edge ? .edge : .learner
        var node = ClusterLayout.Node(
          name: member.name, region: ScreenText.sanitized(region),
          role: voters.contains(id) ? .voter : otherRole, isValidator: validators.contains(id))
        node.roundTrips = member.status.map { Self.roundTrips(in: $0, to: members) }
        return node
      })
  }

  /// Whether some members are outside a region, and so may outlive its loss.
  var spansRegions: Bool {
    let layout = layout
    return layout.regions.contains { $0.nodes.count < layout.nodes.count }
  }

  /// One line for each region and quorum that are lost together.
  package var regionNotes: [String] {
    regionRisks.map { "note: " + $0.shortfall.text(losing: "region \($0.region)") }
  }

  /// The same as objects.
  var regionRisksJSON: JSONValue {
    .array(regionRisks.map { $0.shortfall.json.merging(["region": .string($0.region)]) })
  }

  private var regionRisks: [(region: String, shortfall: ClusterLayout.Shortfall)] {
    guard spansRegions else { return [] }
    let layout = layout
    return layout.regions.flatMap { region in
      layout.shortfalls(without: region.nodes).map { (region.name, $0) }
    }
  }

  private static func roundTrips(in status: StatusView, to members: [Node]) -> [Int: Int64] {
    var roundTrips: [Int: Int64] = [:]
    for (index, member) in members.enumerated() {
      roundTrips[index] = status.peers.first { $0.id == member.node.id }?.roundTripMicroseconds
    }
    return roundTrips
  }
}

extension ReportSource {
  /// Reads the layout of a running cluster, with `GET` requests only.
  static func layout(_ arguments: ArgumentList) throws -> ClusterLayout {
    let source = try ReportSource(arguments)
    var report = try source.query()
    if let refusal = report.refusal { throw refusal }
    guard !report.layout.members(of: .voters).isEmpty else {
      throw WorkFailure("no member reports the voters; see '\(ThisProgram.name) cluster status'")
    }
    report.validators = try source.validators()
    return report.layout
  }
}
