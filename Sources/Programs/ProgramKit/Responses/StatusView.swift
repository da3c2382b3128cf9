package import JSONText

/// A node's response to `GET /v1/status`.
package struct StatusView: ResponseDecodable, Sendable {
  /// The node's link to another member.
  package struct Peer: ResponseDecodable, Sendable {
    package let id: String
    package let address: String
    package let isConnected: Bool
    /// The number of bundles that the peer was last known to lack.
    package let behindBundles: Int64
    /// `nil` until it is measured.
    package let roundTripMicroseconds: Int64?

    package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      id = try decoder.field("node")
      address = try decoder.field("address")
      isConnected = try decoder.field("connected")
      behindBundles = try decoder.field("behindBundles")
      roundTripMicroseconds = try decoder.field("roundTripMicroseconds")
    }
  }

  /// The response, for output.
  package let json: JSONValue
  /// The node's id in hexadecimal.
  package let id: String
  package let name: String
  /// The cluster's id in hexadecimal.
  package let cluster: String
  package let version: String
  /// The cluster time, as in RFC 3339.
  package let now: String
  /// The offset of its host's clock from cluster time; positive if ahead.
  package let clockOffsetMilliseconds: Int64
  package let state: NodeState
  package let peers: [Peer]
  package let conditions: [ConditionView]
  /// The protection of each swarm.
  package let protection: [ProtectionView]

  /// Whether the node knows that it was removed from its cluster. It then reaches no peer, which
  /// says nothing about the peers or their swarms.
  package var isRemoved: Bool { conditions.contains(where: \.isRemoval) }

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    json = decoder.json
    id = try decoder.field("node")
    name = try decoder.field("name")
    cluster = try decoder.field("cluster")
    version = try decoder.field("version")
    now = try decoder.field("now")
    clockOffsetMilliseconds = try decoder.field("clockOffsetMilliseconds")
    state = try NodeState(from: decoder)
    peers = try decoder.field("peers")
    conditions = try ConditionView.all(in: decoder)
    protection = try ProtectionView.all(in: decoder)
  }

  /// Decodes the response from an address that another server may have taken over; `nil` if it
  /// names no node.
  package init?(ifFromNode response: ResponseDecoder) throws(MalformedResponse) {
    guard response.json["node"]?.string != nil else { return nil }
    try self.init(from: response)
  }
}

/// A health condition of a node.
package struct ConditionView: ResponseDecodable, Sendable {
  package let name: String
  package let reason: String
  package let remedy: String

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    name = try decoder.field("name")
    reason = try decoder.field("reason")
    remedy = try decoder.field("remedy")
  }

  /// Returns the conditions in a status or readiness response.
  package static func all(in response: ResponseDecoder) throws(MalformedResponse) -> [Self] {
    try response.field("troubles")
  }

  /// Whether it says that the node was removed from its cluster.
  package var isRemoval: Bool { name == "removed" }

  /// The name, reason and remedy in one line.
  package var text: String { "\(name): \(reason); \(remedy)" }
}
