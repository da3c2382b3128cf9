internal import Platform
internal import Configuration
internal import JSONText
internal import ProgramKit

/// What keeps the nodes of a cluster from serving as they should.
extension ClusterReport {
  /// The name under which nodes say that they wait for older programs, which is told here for the
  /// whole cluster, by the nodes' names.
  private static let oldMembers = "old-members"

  /// A line for each trouble: the nodes that have it, its name, the reason and the remedy.
  package var troubles: [String] {
    var said: [(text: String, nodes: [String])] = []
    for node in nodes {
      for text in troubles(of: node) {
        let place = said.firstIndex { $0.text == text } ?? said.count
        if place == said.count { said.append((text, [])) }
        said[place].nodes.append(node.name)
      }
    }
    let rules = rulesHindrance.map { ["\(ClusterReport.oldMembers): \($0)"] } ?? []
    return rules + said.map { "\($0.nodes.joined(separator: ", ")): \($0.text)" }
  }

  private func troubles(of entry: Node) -> [String] {
    guard let status = entry.status else {
      guard entry.isAlive else { return [] }
      let log = Files.resolve(LocalCluster.logName, in: entry.node.dir)
      return ["is running but does not respond; see the end of \(log)"]
    }
    // An older program gives them no names.
    guard let troubles = status["troubles"]?.array else {
      return ["notReady", "warnings"].flatMap { status[$0]?.array?.compactMap(\.string) ?? [] }
    }
    return troubles.compactMap { trouble in
      guard let name = trouble["name"]?.string, let reason = trouble["reason"]?.string,
        let remedy = trouble["remedy"]?.string,
        name != ClusterReport.oldMembers || rulesHindrance == nil
      else { return nil }
      return "\(name): \(reason); \(remedy)"
    }
  }
}
