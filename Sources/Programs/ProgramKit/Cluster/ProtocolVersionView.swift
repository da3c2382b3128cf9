internal import Configuration
package import JSONText
internal import Records

/// A node's view of the active protocol version, and of the members that block a higher one.
package struct ProtocolVersionView: Hashable, Sendable {
  /// The protocol version at which the queried node may write.
  package let active: UInt16
  /// The highest version that the node's binary supports.
  package let supported: UInt16
  /// The versions of members with older binaries, by id; 0 if a member's version is unknown.
  package let outdatedMembers: [String: UInt16]

  /// Parses the response to `GET /v1/control`; `nil` if the node reports no protocol version.
  package init?(_ control: JSONValue) {
    guard let active = control["rules"]?["inForce"]?.integer.flatMap({ UInt16(exactly: $0) }),
      let supported = control["rules"]?["known"]?.integer.flatMap({ UInt16(exactly: $0) })
    else { return nil }
    self.active = active
    self.supported = supported
    var outdatedMembers: [String: UInt16] = [:]
    for member in control["view"]?.array ?? [] where member["state"]?.string != "removed" {
      guard let node = member["node"]?.string, let version = member["rules"]?.integer,
        version < Int64(supported)
      else { continue }
      outdatedMembers[node] = UInt16(clamping: version)
    }
    self.outdatedMembers = outdatedMembers
  }

  /// Whether the node's highest supported version is active.
  package var isCurrent: Bool { active >= supported }

  /// Describes for operators what blocks a higher version, or returns `nil` if nothing does.
  /// `names` maps node ids to names.
  package func blocker(_ names: [String: String]) -> String? {
    guard !isCurrent, !outdatedMembers.isEmpty else { return nil }
    let list = outdatedMembers.map { id, version in
      let name = names[id] ?? "node \(id.prefix(8))"
      return version == 0
        ? "\(name) (version unknown)"
        : "\(name) (\(ProtocolVersion.firstRelease(supporting: version)))"
    }
    let release = ProtocolVersion.firstRelease(supporting: supported)
    return "the features of protocol version \(release) are waiting for "
      + "\(list.sorted().joined(separator: ", ")): upgrade, start or remove these nodes"
  }
}

extension LocalCluster {
  /// The time to wait for a cluster to activate its protocol version.
  static let activationMilliseconds = 5_000

  /// Waits briefly until the highest version that all nodes support is active. Until then, only
  /// that version's new features are unavailable.
  package func waitForProtocolVersion() {
    var backoff = Backoff(milliseconds: LocalCluster.activationMilliseconds)
    repeat {
      let views = file.nodes.filter { running.contains($0.index) }.map { node in
        // Do not wait for an unresponsive node: other checks report it.
        (try? credentials.client(polling: node.api).get("/v1/control")).flatMap {
          ProtocolVersionView($0)
        }
      }
      let isPending = views.contains { $0.map { !$0.isCurrent } ?? false }
      let isBlocked = views.contains {
        $0.map { $0.outdatedMembers.contains { $0.value > 0 } } ?? false
      }
      guard isPending, !isBlocked else { return }
    } while backoff.wait()
  }
}
