/// The version of the formats and semantics that all nodes of a cluster must agree on.
///
/// It covers operations, their rows and execution results; control commands and their snapshot;
/// ledger snapshots; and peer messages. A cluster starts at `initial` and upgrades once every
/// member supports a higher version. Until then, no node writes or sends that version. A node
/// always reads every version that it supports, since its peers may see the upgrade first.
package enum ProtocolVersion {
  /// The version at which every cluster starts.
  package static let initial: UInt16 = 1
  /// The highest version that this binary supports and advertises as its `protocolVersion`.
  package static let latest: UInt16 = 9

  /// Returns the first release that supports a protocol version.
  package static func firstRelease(supporting protocolVersion: UInt16) -> String {
    switch protocolVersion {
    case ...initial: "0.1.0"
    case 2: "0.2.0"
    case 3: "0.3.0"
    case 4: "0.4.0"
    case 5: "0.5.0"
    case 6: "0.7.0"
    case 7: "0.8.0"
    case 8: "0.9.0"
    case latest: "0.10.0"
    // open set: protocol versions of future releases
    default: "a newer version"
    }
  }
}
