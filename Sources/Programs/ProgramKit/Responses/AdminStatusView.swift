package import JSONText

/// A node's response to the admin command `status`.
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

  package let swarms: Swarms
  package let members: [NodeNames.Entry]
  /// `nil` if the node knows of no such change.
  package let change: OwnChange?

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    swarms = Swarms(
      known: try decoder.field("swarms"), hosted: try decoder.field("hosted"),
      isOpening: try decoder.field("opening"))
    members = try decoder.field("members")
    change = try decoder.field("change")
  }
}
