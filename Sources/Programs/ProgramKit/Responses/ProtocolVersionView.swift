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
      guard member.protocolVersion < Int64(supported) else { continue }
      outdatedMembers[member.id] = UInt16(clamping: member.protocolVersion)
    }
    self.outdatedMembers = outdatedMembers
  }

  /// Describes for operators what blocks a higher version, or returns `nil` if nothing does.
  /// Members below the floor are refused, which the nodes report with the remedy. `names` maps node
  /// ids to names.
  package func blocker(_ names: [String: String]) -> String? {
    let hasRefused = outdatedMembers.values.contains { (1..<ProtocolVersion.floor).contains($0) }
    guard active < supported, !outdatedMembers.isEmpty, !hasRefused else { return nil }
    let list = outdatedMembers.map { id, version in
      "\(names[id] ?? "node \(id.prefix(8))") (\(Self.release(supporting: version)))"
    }
    return "the features of protocol version \(supported) are waiting for "
      + "\(list.sorted().joined(separator: ", ")): upgrade, start or remove these nodes"
  }

  private static func release(supporting version: UInt16) -> String {
    switch version {
    case 0: "version unknown"
    case ProtocolVersion.floor: "release \(ProtocolVersion.floorRelease)"
    case ProtocolVersion.latest: "release \(ProtocolVersion.latestRelease)"
    // open set: versions whose releases this binary does not know
    default: "protocol version \(version)"
    }
  }
}
