package import JSONText

/// An invitation or another membership change (`GET /v1/member-changes`).
package struct MemberChangeView: ResponseDecodable, Sendable {
  /// The purpose of a change; `ticket` is a join token.
  package enum Kind: CaseIterable, ResponseDecodable, Sendable {
    case add, replace, drain, validators, ticket
  }

  /// The progress of a change.
  package enum Phase: CaseIterable, ResponseDecodable, Sendable {
    case invited, joined, running, standby, done, cancelled, expired

    /// Whether the change has steps left that do not depend on a later need.
    package var isInProgress: Bool {
      switch self {
      case .invited, .joined, .running: true
      case .standby, .done, .cancelled, .expired: false
      }
    }

    /// Whether the change has ended without its result.
    package var isAbandoned: Bool { self == .cancelled || self == .expired }
  }

  /// The response, for output.
  package let json: JSONValue
  package let id: String
  package let kind: Kind
  package let phase: Phase
  /// The current step, or why the change waits.
  package let step: String
  /// The invited node's name; empty if the change invites none.
  package let name: String
  /// The invited node's peer address; empty if the change invites none.
  package let address: String
  /// The id of the node that has joined, or is promoted.
  package let node: String?
  /// The id of the node that is drained or demoted.
  package let leaver: String?
  /// Whether the leaver is evicted while it is down.
  package let isLeaverLost: Bool
  /// The ids of the chains that the signature covers.
  package let chains: [String]
  package let expiresAt: String
  /// The most nodes that a group invitation has; `nil` for any other change.
  package let count: Int64?

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    json = decoder.json
    id = try decoder.field("id")
    kind = try decoder.field("kind")
    phase = try decoder.field("phase")
    step = try decoder.field("step")
    name = try decoder.field("name")
    address = try decoder.field("address")
    node = try decoder.field("node")
    leaver = try decoder.field("leaver")
    isLeaverLost = try decoder.field("leaverLost")
    chains = try decoder.field("chains")
    expiresAt = try decoder.field("expiresAt")
    count = try decoder.field(ifPresent: "count")
  }

  package var isInProgress: Bool { phase.isInProgress }
}
