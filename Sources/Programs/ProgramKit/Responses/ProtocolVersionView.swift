internal import Configuration
internal import Records

/// A node's view of the active protocol version, and of the members that block a higher one.
package struct ProtocolVersionView: Hashable, Sendable {
  /// The protocol version at which the queried node may write.
  package let active: UInt16
  /// The highest version that the node's binary supports.
  package let supported: UInt16
  /// The versions of members with older binaries, by id; 0 if a member's version is unknown.
  package let outdatedMembers: [String: UInt16]

  /// Decodes the field `rules` of `GET /v1/control`.
  init(rules: ResponseDecoder, members: [ControlView.Liveness]) throws(MalformedResponse) {
    active = UInt16(clamping: try rules.field("inForce", as: Int64.self))
    supported = UInt16(clamping: try rules.field("known", as: Int64.self))
    var outdatedMembers: [String: UInt16] = [:]
    for member in members where member.state != "removed" {
      guard let version = member.protocolVersion, version < Int64(supported) else { continue }
      outdatedMembers[member.id] = UInt16(clamping: version)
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
      let views = file.nodes.filter { running.contains($0.index) }.compactMap { node in
        // Do not wait for an unresponsive node: other checks report it.
        ControlView(querying: credentials.client(polling: node.api))?.protocolVersion
      }
      let isPending = views.contains { !$0.isCurrent }
      let isBlocked = views.contains { $0.outdatedMembers.values.contains { $0 > 0 } }
      guard isPending, !isBlocked else { return }
    } while backoff.wait()
  }
}
