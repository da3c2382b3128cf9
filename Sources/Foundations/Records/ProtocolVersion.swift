/// The version of the formats and semantics that all nodes of a cluster must agree on.
///
/// It covers operations, their rows and execution results; control commands and their snapshot;
/// ledger snapshots; and peer messages. A new chain starts at `latest`, and an existing one rises
/// to it once every member supports it. Until then, no node writes or sends that version.
///
/// A node serves under `floor` and `latest`, and replays any version. The rules that only replay
/// needs are in the folder `Earlier` of each module.
package enum ProtocolVersion {
  /// The highest version that this binary supports and advertises as its `protocolVersion`.
  package static let latest: UInt16 = 10
  /// The lowest version under which a node accepts writes, and that a peer must support.
  package static let floor: UInt16 = latest - 1

  /// The first release that supports `latest`.
  package static let latestRelease = "0.11"
  /// The first release that supports `floor`.
  package static let floorRelease = "0.10"

  /// Returns the release that a node needs for a cluster whose active version is `version`.
  package static func requiredRelease(under version: UInt16) -> String {
    version > floor ? latestRelease : floorRelease
  }
}
