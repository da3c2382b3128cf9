internal import Configuration
package import JSONText
internal import Records

/// Which rules all nodes follow, and who keeps them from following higher ones.
package struct RulesView: Hashable, Sendable {
  /// The rules by which the node asked may write.
  package let inForce: UInt16
  /// The highest rules that its program knows.
  package let known: UInt16
  /// The ids of members whose programs know less; 0 of those that were not heard of.
  package let behind: [String: UInt16]

  /// Reads what `GET /v1/control` says; `nil` when the node's program says nothing of it.
  package init?(_ control: JSONValue) {
    guard let inForce = control["rules"]?["inForce"]?.integer.flatMap({ UInt16(exactly: $0) }),
      let known = control["rules"]?["known"]?.integer.flatMap({ UInt16(exactly: $0) })
    else { return nil }
    self.inForce = inForce
    self.known = known
    var behind: [String: UInt16] = [:]
    for member in control["view"]?.array ?? [] where member["state"]?.string != "removed" {
      guard let node = member["node"]?.string, let rules = member["rules"]?.integer,
        rules < Int64(known)
      else { continue }
      behind[node] = UInt16(clamping: rules)
    }
    self.behind = behind
  }

  /// Whether all rules are in force that the node knows.
  package var isSettled: Bool { inForce >= known }

  /// What keeps higher rules from coming into force, for operators; `nil` when nothing does.
  /// `names` are what the nodes are called.
  package func hindrance(_ names: [String: String]) -> String? {
    guard !isSettled, !behind.isEmpty else { return nil }
    let list = behind.map { id, rules in
      let name = names[id] ?? "node \(id.prefix(8))"
      return rules == 0
        ? "\(name) (version unknown)" : "\(name) (\(ProtocolVersion.firstRelease(supporting: rules)))"
    }
    let needed = ProtocolVersion.firstRelease(supporting: known)
    return "the features of protocol version \(needed) are waiting for "
      + "\(list.sorted().joined(separator: ", ")): upgrade, start or remove these nodes"
  }
}

extension LocalCluster {
  /// How long a cluster is given to settle on its rules.
  static let rulesMilliseconds = 5_000

  /// Waits a little until the nodes follow the highest rules that all of them know. Without that
  /// everything works but what came with them.
  package func waitForRules() {
    var backoff = Backoff(milliseconds: LocalCluster.rulesMilliseconds)
    repeat {
      let views = file.nodes.filter { running.contains($0.index) }.map { node in
        // A node that cannot answer is not waited for: others watch over it.
        (try? credentials.client(lookingAt: node.api).get("/v1/control")).flatMap { RulesView($0) }
      }
      let isLate = views.contains { $0.map { !$0.isSettled } ?? false }
      let isHeldUp = views.contains { $0.map { $0.behind.contains { $0.value > 0 } } ?? false }
      guard isLate, !isHeldUp else { return }
    } while backoff.wait()
  }
}
