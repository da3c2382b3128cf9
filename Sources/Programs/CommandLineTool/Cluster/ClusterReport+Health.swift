internal import Configuration
internal import Platform
internal import ProgramKit

/// The health conditions of a cluster's nodes.
extension ClusterReport {
  /// The condition of waiting for members that run an older version. It is reported once for the
  /// whole cluster, with node names.
  private static let oldMembers = "old-members"

  /// One line per condition: the affected nodes, its name, the reason and the remedy.
  package var conditions: [String] {
    var groups: [(text: String, nodes: [String])] = []
    for node in nodes {
      for text in conditions(of: node) {
        let index = groups.firstIndex { $0.text == text } ?? groups.count
        if index == groups.count { groups.append((text, [])) }
        groups[index].nodes.append(node.name)
      }
    }
    let versionLines = upgradeBlocker.map { ["\(ClusterReport.oldMembers): \($0)"] } ?? []
    return versionLines + groups.map { "\($0.nodes.joined(separator: ", ")): \($0.text)" }
  }

  private func conditions(of entry: Node) -> [String] {
    guard let status = entry.status else {
      if let fault = entry.tlsFault {
        return ["its API certificate is not accepted: \(fault); see 'swarmoracle doctor' there"]
      }
      guard entry.isAlive else { return [] }
      if isRemoved(entry) { return ["was removed from the cluster; stop it"] }
      let log = Files.resolve(LocalCluster.logName, in: entry.node.dir)
      return ["is running but does not respond; see the end of \(log)"]
    }
    return status.conditions
      .filter { $0.name != ClusterReport.oldMembers || upgradeBlocker == nil }
      .map(\.text)
  }
}
