/// A swarm and its hosts (`GET /v1/swarms/{swarm}`, and the responses to its changes).
package struct SwarmView: ResponseDecodable, Sendable {
  /// The stage of a swarm's lifecycle.
  package enum State: CaseIterable, ResponseDecodable, Sendable {
    case starting, active, draining, terminated
  }

  /// A node that hosts a swarm.
  package struct Host: ResponseDecodable, Sendable {
    /// The progress of a host's addition or removal.
    package enum State: CaseIterable, ResponseDecodable, Sendable {
      case joining, active, leaving
    }

    /// The node's id in hexadecimal.
    package let id: String
    package let state: State
    /// `nil` unless the response is a health check, which asks the hosts.
    package let isReady: Bool?

    package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      id = try decoder.field("node")
      state = try decoder.field("state")
      isReady = try decoder.field(ifPresent: "ready")
    }
  }

  /// Differs between swarms that had the same name.
  package let id: String
  package let name: String
  package let state: State
  package let hosts: [Host]

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    id = try decoder.field("id")
    name = try decoder.field("name")
    state = try decoder.field("state")
    hosts = try decoder.field("hosts")
  }
}

/// A swarm's health (`GET /v1/swarms/{swarm}/health`).
package struct SwarmHealthView: ResponseDecodable, Sendable {
  /// The verdict of a health check.
  package enum Status: CaseIterable, ResponseDecodable, Sendable {
    case healthy, degraded, unhealthy
  }

  package let status: Status
  /// The reasons why the swarm is not healthy.
  package let reasons: [String]
  package let hosts: [SwarmView.Host]
  /// `nil` if the responding node has not assessed the swarm yet.
  package let protection: ProtectionView?

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    status = try decoder.field("status")
    reasons = try decoder.field("reasons")
    hosts = try decoder.field("hosts")
    protection = try decoder.field(ifPresent: "protection")
  }

  /// Whether every host has reported that it is ready.
  package var areHostsReady: Bool { hosts.allSatisfy { $0.isReady ?? false } }
}
