package import JSONText

/// A node's response to the admin command `status`. Releases before 0.9 lack all of these fields.
package struct AdminStatusView: ResponseDecodable, Sendable {
  /// The swarms other than `main`.
  package struct Swarms: Sendable {
    /// The names of all swarms in the node's control state.
    package let known: [String]
    /// The names of those that the node serves.
    package let hosted: [String]
    /// Whether `hosted` is incomplete because the node is still opening a swarm.
    package let isOpening: Bool
  }

  /// The progress of the change that invited the node.
  package struct OwnChange: ResponseDecodable, Sendable {
    /// The response, for output.
    package let json: JSONValue
    package let phase: MemberChangeView.Phase
    package let step: String
    package let isRemoved: Bool
    package let votes: Bool
    package let validates: Bool

    package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      json = decoder.json
      phase = try decoder.field("phase")
      step = try decoder.field("step")
      isRemoved = try decoder.field("removed")
      votes = try decoder.field("votes")
      validates = try decoder.field("validates")
    }
  }

  package let swarms: Swarms?
  package let members: [NodeNames.Entry]?
  /// Also `nil` if the node knows of no such change.
  package let change: OwnChange?

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    if let known: [String] = try decoder.field(ifPresent: "swarms") {
      swarms = Swarms(
        known: known, hosted: try decoder.field("hosted"), isOpening: try decoder.field("opening"))
    } else {
      swarms = nil
    }
    members = try decoder.field(ifPresent: "members")
    change = try decoder.field(ifPresent: "change")
  }
}
