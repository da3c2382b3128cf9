package import ControlCore
internal import Primitives
package import Records

/// The restrictions in a node's own configuration. They accompany each request that it forwards,
/// because only the host learns what a GraphQL or MCP message asks for.
///
/// They can only restrict, so a client gains nothing by sending the header itself.
package struct EntryPolicy: Sendable {
  package static let header = "X-Entry-Policy"
  private static let foreignHostValue = "foreign-host"

  /// The node, if it rejects writes.
  package var readOnlyNode: NodeID?
  /// The access settings that are on at the forwarding node, regardless of the swarm's.
  package var forcedSettings: Set<ControlSetting>
  /// Whether the request's `Host` is a name that the node does not know as its own.
  package var hasForeignHost = false

  package init(readOnlyNode: NodeID? = nil, forcedSettings: Set<ControlSetting> = []) {
    self.readOnlyNode = readOnlyNode
    self.forcedSettings = forcedSettings
  }

  /// Reads the values of all instances of the header.
  package init(values: [String]) {
    readOnlyNode = values.lazy.compactMap { Digest(hexadecimal: $0) }.first.map { NodeID(key: $0) }
    forcedSettings = Set(ControlSetting.perSwarm.filter { values.contains("\($0)") })
    hasForeignHost = values.contains(Self.foreignHostValue)
  }

  /// One header value for each restriction.
  package var values: [String] {
    forcedSettings.map { "\($0)" } + (readOnlyNode.map { [$0.key.hexadecimal] } ?? [])
      + (hasForeignHost ? [Self.foreignHostValue] : [])
  }
}
